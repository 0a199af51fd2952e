package main

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/signet-kms/signet/cmd/internal/deviceserver"
)

const arnPrefix = "arn:aws:kms:eu-west-1:111122223333:"

// A fakeKMS follows AWS's API reference where moto doesn't: it signs digests, uses a PSS salt as long as the hash,
// and accepts one algorithm for each curve.
type fakeKMS struct {
	*httptest.Server

	mu      sync.Mutex
	keys    map[string]*fakeKey // name → key
	aliases []string
	faults  map[string][]fault // action → the responses to its next calls
	calls   map[string]int     // action → number of calls
}

type fakeKey struct {
	signer crypto.Signer

	KeyID       string `json:"KeyId"`
	KeySpec     string
	KeyUsage    string
	Origin      string
	MultiRegion bool
}

type fault struct {
	status        int
	code, message string
}

type fakeRequest struct {
	KeyID            string `json:"KeyId"`
	Message          []byte
	MessageType      string
	SigningAlgorithm string
	Limit            int
	Marker           string
}

// startFakeKMS points the SDK at a new fakeKMS, and away from all real credentials.
func startFakeKMS(t *testing.T) *fakeKMS {
	f := &fakeKMS{keys: map[string]*fakeKey{}, faults: map[string][]fault{}, calls: map[string]int{}}
	f.Server = httptest.NewServer(f)
	t.Cleanup(f.Close)

	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	t.Setenv("AWS_ENDPOINT_URL", f.URL)
	t.Setenv("AWS_ACCESS_KEY_ID", "test")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "test")
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_CONFIG_FILE", "/nonexistent")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", "/nonexistent")
	return f
}

// create gives name to a new key.
func (f *fakeKMS) create(t *testing.T, name, spec string) *fakeKey {
	curves := map[string]elliptic.Curve{
		"ECC_NIST_P256": elliptic.P256(), "ECC_NIST_P384": elliptic.P384(), "ECC_NIST_P521": elliptic.P521(),
	}
	key := &fakeKey{KeyID: rand.Text(), KeySpec: spec, KeyUsage: "SIGN_VERIFY", Origin: "AWS_KMS"}

	var err error
	if curve := curves[spec]; curve != nil {
		key.signer, err = ecdsa.GenerateKey(curve, rand.Reader)
	} else if spec == "RSA_2048" {
		key.signer, err = rsa.GenerateKey(rand.Reader, 2048)
	}
	must(t, err)

	f.name(name, key)
	return key
}

func (f *fakeKMS) name(name string, key *fakeKey) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.keys[name] = key
}

// fail replaces the responses to the next calls of an action, and resets its count.
func (f *fakeKMS) fail(action string, times int, response fault) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.calls[action] = 0
	f.faults[action] = nil
	for range times {
		f.faults[action] = append(f.faults[action], response)
	}
}

func (f *fakeKMS) count(action string) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.calls[action]
}

func (f *fakeKMS) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	defer f.mu.Unlock()

	var q fakeRequest
	_ = json.NewDecoder(r.Body).Decode(&q) // an empty request names no key
	action := strings.TrimPrefix(r.Header.Get("X-Amz-Target"), "TrentService.")
	f.calls[action]++

	response := f.respond(action, q)
	if failed, ok := response.(fault); ok {
		w.WriteHeader(failed.status)
		response = map[string]string{"__type": failed.code, "message": failed.message}
	}
	_ = json.NewEncoder(w).Encode(response)
}

func (f *fakeKMS) respond(action string, q fakeRequest) any {
	if faults := f.faults[action]; len(faults) > 0 {
		f.faults[action] = faults[1:]
		return faults[0]
	}
	if action == "ListAliases" {
		return f.listAliases(q)
	}

	key := f.keys[q.KeyID]
	switch {
	case key == nil:
		return fault{400, "NotFoundException", q.KeyID + " is not found."}
	case action == "DescribeKey":
		return map[string]any{"KeyMetadata": key}
	case action == "GetPublicKey":
		public, _ := x509.MarshalPKIXPublicKey(key.signer.Public()) // these types can be encoded
		return map[string]any{"KeyId": arnPrefix + "key/" + key.KeyID, "PublicKey": public}
	}
	return key.sign(q)
}

func (f *fakeKMS) listAliases(q fakeRequest) any {
	first, _ := strconv.Atoi(q.Marker) // the first page has none
	end := min(first+q.Limit, len(f.aliases))

	var aliases []map[string]string
	for _, name := range f.aliases[first:end] {
		aliases = append(aliases, map[string]string{"AliasName": name, "AliasArn": arnPrefix + name})
	}
	if end == len(f.aliases) {
		return map[string]any{"Aliases": aliases}
	}
	return map[string]any{"Aliases": aliases, "Truncated": true, "NextMarker": fmt.Sprint(end)}
}

func (k *fakeKey) sign(q fakeRequest) any {
	scheme, bits, _ := strings.Cut(q.SigningAlgorithm, "_SHA_")
	hash := map[string]crypto.Hash{"256": crypto.SHA256, "384": crypto.SHA384, "512": crypto.SHA512}[bits]

	offered := strings.HasPrefix(scheme, "RSASSA_") && k.KeySpec == "RSA_2048"
	if scheme == "ECDSA" {
		offered = k.KeySpec == "ECC_NIST_P"+strings.Replace(bits, "512", "521", 1)
	}
	if !offered {
		return fault{400, "InvalidKeyUsageException", "The algorithm is incompatible with the key spec."}
	}
	if q.MessageType != "DIGEST" || len(q.Message) != hash.Size() {
		return fault{400, "ValidationException", "The digest has an invalid length."}
	}

	var options crypto.SignerOpts = hash
	if scheme == "RSASSA_PSS" {
		options = &rsa.PSSOptions{Hash: hash, SaltLength: hash.Size()}
	}
	signature, err := k.signer.Sign(rand.Reader, q.Message, options)
	if err != nil {
		return fault{500, "KMSInternalException", err.Error()}
	}
	return map[string]any{"Signature": signature}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, cause deviceserver.Cause, text string) {
	t.Helper()
	known, ok := errors.AsType[deviceserver.Error](err)
	if !ok {
		t.Fatalf("got %v, want the cause %s", err, cause)
	}
	if known.Cause != cause {
		t.Errorf("%q has the cause %s, want %s", err, known.Cause, cause)
	}
	if !strings.Contains(err.Error(), text) {
		t.Errorf("%q doesn't contain %q", err, text)
	}
	if strings.Contains(err.Error(), "hidden") {
		t.Errorf("%q contains a secret", err)
	}
}
