package api

import (
	"encoding/json"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// BenchmarkGateway compares the CPU time of a gateway's request, without the network, for a JWT and for an
// opaque token whose JWT the gateway asks for. The two take turns, so that other load affects both alike.
func BenchmarkGateway(b *testing.B) {
	for _, alg := range []string{"ES256", "RS256", "HS256"} {
		b.Run(alg, func(b *testing.B) {
			s := newServer(b)
			do(s, "POST", "/v1/jwt/issuers/acme", rootToken, `{"issuer":"https://acme.example","alg":"`+alg+`"}`)
			forms := [...]struct {
				format, query, token string
				used                 time.Duration
			}{{format: "jwt"}, {format: "opaque", query: "&jwt=1"}}
			for n, f := range forms {
				do(s, "POST", "/v1/jwt/issuers/acme/profiles/"+f.format, rootToken, `{"audience":["api://orders"],"scopes":["orders:read"],"ttl":"1h","format":"`+f.format+`"}`)
				w := do(s, "POST", "/v1/jwt/sign/acme/"+f.format, rootToken, `{"sub":"user:1","scope":"orders:read","claims":{"role":"clerk","tenant":"t-1","groups":["orders","stock"]}}`)
				var raw struct{ Data struct{ Token string } }
				if err := json.Unmarshal(w.Body.Bytes(), &raw); err != nil || strings.HasPrefix(raw.Data.Token, "sgo.") != (f.format == "opaque") {
					b.Fatalf("%v: %s", err, w.Body)
				}
				forms[n].token = raw.Data.Token
			}
			const turn = 50
			for b.Loop() {
				for n, f := range forms {
					before := processCPU(b)
					for range turn {
						w := from(s, loopback, "GET", gatewayPath+"acme?audience=api://orders&scope=orders:read"+f.query, "", wire.HeaderToken, rootToken, "Authorization", "Bearer "+f.token)
						if w.Code != 200 {
							b.Fatalf("%d %s", w.Code, w.Body)
						}
					}
					forms[n].used += processCPU(b) - before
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

func processCPU(b *testing.B) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
