package api_test

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdsa"
	"crypto/elliptic"
	stdhmac "crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

// BenchmarkSign measures a complete sign request without the network.
func BenchmarkSign(b *testing.B) {
	root := resttest.Start(b)

	root.Post("transit/keys/web", `{"type":"ecdsa-p256"}`)
	body := `{"input":"` + strings.Repeat("AAAA", 85) + `","marshaling_algorithm":"jws"}`
	b.ReportAllocs()

	for b.Loop() {
		if resp := root.Post("transit/sign/web", body); resp.Code != 200 {
			b.Fatal(resp.Body)
		}
	}
}

// benchItems is the size of a batch.
const benchItems = 100

// BenchmarkVerbs measures single and batch requests without the network. The baseline is a bare
// handler that does the same cryptography with encoding/json, but no authentication, policy or
// audit.
func BenchmarkVerbs(b *testing.B) {
	root := resttest.Start(b)

	for name, typ := range map[string]string{
		"ec":   "ecdsa-p256",
		"aes":  "aes256-gcm96",
		"xcha": "xchacha20-poly1305",
		"mac":  "hmac",
	} {
		root.Post("transit/keys/"+name, `{"type":"`+typ+`"}`)
	}

	input := base64.StdEncoding.EncodeToString(bytes.Repeat([]byte("0123456789abcdef"), 16))
	ciphertexts := map[string]string{}
	for _, key := range []string{"aes", "xcha"} {
		var out struct{ Data wire.EncryptData }
		resp := root.Post("transit/encrypt/"+key, `{"plaintext":"`+input+`"}`)
		if err := json.Unmarshal(resp.Body.Bytes(), &out); err != nil {
			b.Fatal(err)
		}
		ciphertexts[key] = out.Data.Ciphertext
	}

	for _, c := range []struct{ verb, key, field, value string }{
		{"sign", "ec", "input", input},
		{"hmac", "mac", "input", input},
		{"encrypt", "aes", "plaintext", input},
		{"encrypt", "xcha", "plaintext", input},
		{"decrypt", "aes", "ciphertext", ciphertexts["aes"]}, {"rewrap", "aes", "ciphertext", ciphertexts["aes"]},
	} {
		item := fmt.Sprintf(`{%q:%q}`, c.field, c.value)
		batch := `{"batch_input":[` + strings.Repeat(item+",", benchItems-1) + item + `]}`
		for size, body := range map[string]string{"single": item, "batch": batch} {
			b.Run(c.verb+"/"+c.key+"/"+size, func(b *testing.B) {
				serve(b, root.Server, "/v1/transit/"+c.verb+"/"+c.key, body)
			})
			if bare := bareVerb(b, c.verb); bare != nil {
				b.Run("bare/"+c.verb+"/"+c.key+"/"+size, func(b *testing.B) {
					serve(b, bareHandler(c.field, bare), "/", body)
				})
			}
		}
	}
}

// BenchmarkRewrapColumn measures full batches of short values, each with its own context and associated data.
func BenchmarkRewrapColumn(b *testing.B) {
	root := resttest.Start(b)
	root.Post("transit/keys/column", `{"derived":true}`).WantOK()

	items := make([]resttest.Fields, 1000)
	for i := range items {
		items[i] = resttest.Fields{
			"plaintext":       fmt.Appendf(nil, "customer-%d@example.com", i),
			"context":         fmt.Appendf(nil, "tenant-%d", i%200),
			"associated_data": fmt.Appendf(nil, "customers/%d", i),
		}
	}
	body := resttest.Fields{"batch_input": items}
	encrypted := resttest.Decode[wire.BatchData[wire.EncryptResult]](root.Post("transit/encrypt/column", body).WantOK())
	for i, result := range encrypted.BatchResults {
		delete(items[i], "plaintext")
		items[i]["ciphertext"] = result.Ciphertext
	}

	root.Post("transit/keys/column/rotate", nil).WantOK()
	body["partial_failure_response_code"] = 400
	serve(b, root.Server, "/v1/transit/rewrap/column", string(resttest.Marshal(b, body)))
}

// discardWriter is an http.ResponseWriter that discards the body.
type discardWriter struct {
	header http.Header
	status int
}

func (w *discardWriter) Header() http.Header { return w.header }

func (w *discardWriter) WriteHeader(status int) { w.status = status }

func (w *discardWriter) Write(b []byte) (int, error) { return len(b), nil }

func serve(b *testing.B, h http.Handler, path, body string) {
	r := httptest.NewRequest("POST", path, nil)
	r.RemoteAddr, r.ContentLength = "127.0.0.1:1234", int64(len(body))
	r.Header.Set(wire.HeaderToken, resttest.RootToken)
	w := &discardWriter{header: http.Header{}}
	b.ReportAllocs()
	before, n := cpuTime(b), 0
	for b.Loop() {
		n++
		w.status = 200
		r.URL.Path = path
		r.Body = io.NopCloser(strings.NewReader(body))
		h.ServeHTTP(w, r)
		if w.status != 200 {
			b.Fatal(w.status)
		}
	}
	// CPU time is much less sensitive to other load on the machine than elapsed time.
	b.ReportMetric(float64(cpuTime(b)-before)/float64(n)/1e3, "cpu-µs/op")
}

// cpuTime returns the process's CPU time in nanoseconds.
func cpuTime(b *testing.B) int64 {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return u.Utime.Nano() + u.Stime.Nano()
}

// bareVerb returns a function that performs only the cryptography of the named operation. It
// returns nil if the operation has no baseline benchmark.
func bareVerb(b *testing.B, verb string) func(in []byte) []byte {
	switch verb {
	case "sign":
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			b.Fatal(err)
		}
		return func(in []byte) []byte {
			d := sha256.Sum256(in)
			sig, err := ecdsa.SignASN1(rand.Reader, key, d[:])
			if err != nil {
				panic(err)
			}
			return sig
		}
	case "hmac":
		return func(in []byte) []byte {
			m := stdhmac.New(sha256.New, make([]byte, 32))
			m.Write(in)
			return m.Sum(nil)
		}
	case "encrypt":
		block, err := aes.NewCipher(make([]byte, 32))
		if err != nil {
			b.Fatal(err)
		}
		gcm, err := cipher.NewGCM(block)
		if err != nil {
			b.Fatal(err)
		}
		return func(in []byte) []byte {
			out := make([]byte, 12, 12+len(in)+16)
			_, _ = rand.Read(out)
			return gcm.Seal(out, out, in, nil)
		}
	}
	return nil
}

func bareHandler(field string, crypto func(in []byte) []byte) http.Handler {
	type result struct {
		Result     string `json:"ciphertext"`
		KeyVersion int    `json:"key_version"`
	}
	one := func(text string) result {
		in, err := base64.StdEncoding.DecodeString(text)
		if err != nil {
			panic(err)
		}
		return result{"vault:v1:" + base64.StdEncoding.EncodeToString(crypto(in)), 1}
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			panic(err)
		}
		type input struct {
			Input     string `json:"input"`
			Plaintext string `json:"plaintext"`
		}
		var req struct {
			input
			BatchInput []input `json:"batch_input"`
		}
		if err := json.Unmarshal(body, &req); err != nil {
			panic(err)
		}
		w.Header().Set("Content-Type", "application/json")
		if req.BatchInput == nil {
			_ = json.NewEncoder(w).Encode(map[string]any{"data": one(req.Input + req.Plaintext)})
			return
		}
		results := make([]result, len(req.BatchInput))
		for i, in := range req.BatchInput {
			results[i] = one(in.Input + in.Plaintext)
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"data": map[string]any{"batch_results": results}})
	})
}

// BenchmarkRotate measures concurrent rotations without the network. It uses many keys, so that
// each has only a few versions.
func BenchmarkRotate(b *testing.B) {
	const keys = 1024
	root := resttest.Start(b)

	for i := range keys {
		if resp := root.Post(fmt.Sprintf("/v1/transit/keys/rotated-%d", i), `{}`); resp.Code != 200 {
			b.Fatal(resp.Body)
		}
	}

	var turn atomic.Uint64
	benchmarkWrites(b, root.Server, `{}`, func() string {
		return fmt.Sprintf("/v1/transit/keys/rotated-%d/rotate", turn.Add(1)%keys)
	})
}

// BenchmarkCreateToken measures the concurrent creation of child tokens without the network.
func BenchmarkCreateToken(b *testing.B) {
	benchmarkWrites(b, resttest.Start(b).Server, `{"policies":["default"],"ttl":"1h"}`, func() string {
		return "/v1/auth/token/create"
	})
}

// benchmarkWrites posts body from 32 goroutines per processor.
func benchmarkWrites(b *testing.B, handler http.Handler, body string, path func() string) {
	b.ReportAllocs()
	b.SetParallelism(32)
	b.ResetTimer()
	before := cpuTime(b)
	b.RunParallel(func(pb *testing.PB) {
		w := &discardWriter{header: http.Header{}}
		for pb.Next() {
			r, _ := http.NewRequest("POST", path(), strings.NewReader(body)) // httptest's would add a buffer of 4 KiB
			r.RemoteAddr = "127.0.0.1:1234"
			r.Header.Set(wire.HeaderToken, resttest.RootToken)
			w.status = 200
			handler.ServeHTTP(w, r)
			if w.status != 200 {
				b.Error(w.status)
			}
		}
	})
	b.ReportMetric(float64(cpuTime(b)-before)/float64(b.N)/1e3, "cpu-µs/op")
}

// BenchmarkReadKeys reads many keys whose versions are scattered in memory, as on a long-running
// node.
func BenchmarkReadKeys(b *testing.B) {
	const keys, versions = 1024, 16
	root := resttest.Start(b)

	var turn atomic.Int64
	var all sync.WaitGroup
	for range 64 {
		all.Go(func() {
			for i := turn.Add(1); i <= keys*versions; i = turn.Add(1) {
				path := fmt.Sprintf("/v1/transit/keys/read-%d", i%keys)
				if i > keys {
					path += "/rotate"
				}
				if w := root.Post(path, `{}`); w.Code != 200 {
					b.Error(w.Body)
				}
			}
		})
	}

	all.Wait()
	r := httptest.NewRequest("GET", "/", nil)
	r.RemoteAddr = "127.0.0.1:1234"
	r.Header.Set(wire.HeaderToken, resttest.RootToken)
	w := &discardWriter{header: http.Header{}}
	paths := make([]string, keys)

	for i := range paths {
		paths[i] = fmt.Sprintf("/v1/transit/keys/read-%d", i)
	}

	b.ReportAllocs()
	before, n := cpuTime(b), 0

	for b.Loop() {
		w.status, r.URL.Path = 200, paths[n%keys]
		n++
		root.Server.ServeHTTP(w, r)
		if w.status != 200 {
			b.Fatal(w.status)
		}
	}

	b.ReportMetric(float64(cpuTime(b)-before)/float64(n)/1e3, "cpu-µs/op")
}

// BenchmarkTokenTypes measures the cheapest request with each type of token, and their creation.
func BenchmarkTokenTypes(b *testing.B) {
	root := resttest.Start(b)

	root.Post("transit/keys/mac", `{"type":"hmac"}`)
	root.Post("sys/policies/acl/p", `{"policy":"path \"transit/*\" { capabilities = [\"update\"] }"}`)

	for _, typ := range []string{wire.ServiceToken, wire.BatchToken} {
		body := `{"policies":"p","type":"` + typ + `"}`
		token := root.CreateToken(body)
		withToken := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r.Header[wire.HeaderToken][0] = token
			root.Server.ServeHTTP(w, r)
		})
		b.Run("hmac/"+typ, func(b *testing.B) { serve(b, withToken, "/v1/transit/hmac/mac", `{"input":"aGk="}`) })
		b.Run("create/"+typ, func(b *testing.B) { serve(b, root.Server, "/v1/auth/token/create", body) })
	}
}

// BenchmarkJWT measures issuing and verifying a typical access token, without the network.
func BenchmarkJWT(b *testing.B) {
	root := resttest.Start(b)

	root.Post("jwt/issuers/acme", `{"issuer":"https://acme.example"}`)
	root.Post("jwt/issuers/acme/profiles/access",
		`{"audience":["api://orders"],"subject":"^user:","scopes":["orders:read"],"claims":{"allowed":["role",`+
			`"tenant","groups"]},"audit_claims":["sub"]}`)
	body := `{"sub":"user:1","aud":"api://orders","scope":"orders:read","ttl":"10m","claims":{"role":"clerk",` +
		`"tenant":"t-1","groups":["orders","stock"]}}`
	resp := root.Post("jwt/sign/acme/access", body)
	token := resp.WantStatus(200).Value("data.token")

	b.Run("sign", func(b *testing.B) { serve(b, root.Server, "/v1/jwt/sign/acme/access", body) })
	b.Run("verify", func(b *testing.B) {
		serve(b, root.Server, "/v1/jwt/verify/acme", `{"token":"`+token+`","audience":"api://orders"}`)
	})
}

// BenchmarkJWKS measures a complete JWKS request without the network.
func BenchmarkJWKS(b *testing.B) {
	root := resttest.Start(b)

	root.Put("jwt/issuers/acme", `{"issuer":"https://acme.example"}`)
	if resp := root.Anonymous().Get("/issuers/acme/jwks.json"); resp.Code != http.StatusOK {
		b.Fatal(resp.Code, resp.Body)
	}

	b.ReportAllocs()

	for b.Loop() {
		root.Anonymous().Get("/issuers/acme/jwks.json")
	}
}

// BenchmarkGateway compares the CPU time of a gateway's request, without the network, for a JWT and for an
// opaque token whose JWT the gateway asks for. The two take turns, so that other load affects both alike.
func BenchmarkGateway(b *testing.B) {
	for _, alg := range []string{"ES256", "RS256", "HS256"} {
		b.Run(alg, func(b *testing.B) {
			root := resttest.Start(b)
			root.Post("jwt/issuers/acme", `{"issuer":"https://acme.example","alg":"`+alg+`"}`)
			forms := [...]struct {
				format, query, token string
				used                 time.Duration
			}{{format: "jwt"}, {format: "opaque", query: "&jwt=1"}}
			for n, f := range forms {
				root.Post("jwt/issuers/acme/profiles/"+f.format,
					`{"audience":["api://orders"],"scopes":["orders:read"],"ttl":"1h","format":"`+f.format+`"}`)
				resp := root.Post("jwt/sign/acme/"+f.format,
					`{"sub":"user:1","scope":"orders:read","claims":{"role":"clerk","tenant":"t-1",`+
						`"groups":["orders","stock"]}}`)
				forms[n].token = resp.WantStatus(200).Value("data.token")
				resp.WantEqual("the use of an opaque token", strings.HasPrefix(forms[n].token, "sgo."),
					f.format == "opaque")
			}
			const turn = 50
			for b.Loop() {
				for n, f := range forms {
					before := cpuTime(b)
					for range turn {
						resp := root.WithHeaders("Authorization", "Bearer "+f.token).
							Get("jwt/authorize/acme?audience=api://orders&scope=orders:read" + f.query)
						if resp.Code != 200 {
							b.Fatalf("%d %s", resp.Code, resp.Body)
						}
					}
					forms[n].used += time.Duration(cpuTime(b) - before)
				}
			}
			for _, f := range forms {
				b.ReportMetric(float64(f.used)/float64(turn*b.N), f.format+"-cpu-ns")
			}
			b.ReportMetric(float64(forms[1].used)/float64(forms[0].used), "opaque/jwt")
			b.ReportMetric(0, "ns/op")
		})
	}
}
