//go:build linux || darwin

package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/signet-kms/signet/test/harness/mockissuer"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// These scripts log in at real daemons. $ISSUER is an issuer of JWTs and an OpenID provider, and $KUBE
// an API server that takes every JWT for that of the service account shop/web.
func TestLoginScript(t *testing.T) {
	testtier.SkipIfQuick(t, "starts daemons")
	issuer := mockissuer.StartPlain(t)
	issuer.SetPerson(mockissuer.Claims{"email": "alice@example.org"}, nil)
	kube := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusCreated)
		_, _ = io.WriteString(w, `{"kind":"TokenReview","apiVersion":"authentication.k8s.io/v1","status":{"authenticated":true,"audiences":["signet"],`+
			`"user":{"username":"system:serviceaccount:shop:web","uid":"u-1"}}}`)
	}))
	t.Cleanup(kube.Close)
	testscript.Run(t, testscript.Params{
		Dir: "testdata/login",
		Setup: func(env *testscript.Env) error {
			env.Setenv("ISSUER", issuer.URL)
			env.Setenv("KUBE", kube.URL)
			for name, text := range map[string]string{"client-secret": mockissuer.ClientSecret + "\n", "issuer.pem": issuer.PublicKey()} {
				if err := os.WriteFile(filepath.Join(env.WorkDir, name), []byte(text), 0o600); err != nil {
					return err
				}
			}
			return bareEnvironment(env)
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"daemon": daemonCommand, "trim": trimCommand, "code": codeCommand,
			"certificates": certificatesCommand, "node": nodeCommand, "until": untilCommand,
			// jwt FILE CLAIMS writes a JWT as GitHub's token service answers, and sets $JWT to it.
			"jwt": func(ts *testscript.TestScript, _ bool, args []string) {
				var claims mockissuer.Claims
				ts.Check(json.Unmarshal([]byte(args[1]), &claims))
				ts.Setenv("JWT", issuer.Token(claims))
				ts.Check(os.WriteFile(ts.MkAbs(args[0]), fmt.Appendf(nil, `{"count":1,"value":%q}`, ts.Getenv("JWT")), 0o600))
			},
		},
	})
}

// browserMain is the program "browser", which follows the redirects of a URL. It appends $REDIRECT_QUERY to each.
func browserMain() {
	browser := &http.Client{CheckRedirect: func(r *http.Request, _ []*http.Request) error {
		r.URL.RawQuery += os.Getenv("REDIRECT_QUERY")
		return nil
	}}
	if resp, err := browser.Get(os.Args[1]); err == nil {
		_ = resp.Body.Close()
	}
}

// certificatesCommand writes ca.crt, and NAME.crt and NAME.key for 127.0.0.1 and spiffe://example.org/NAME.
// ca.crl, in DER, revokes the first NAME.
//
//	certificates NAME...
func certificatesCommand(ts *testscript.TestScript, _ bool, names []string) {
	write := func(name, label string, der []byte, err error) {
		ts.Check(err)
		ts.Check(os.WriteFile(ts.MkAbs(name), pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}), 0o600))
	}
	var ca *x509.Certificate
	var caKey *ecdsa.PrivateKey
	begin, end := time.Now().Add(-time.Hour), time.Now().AddDate(1, 0, 0)
	for i, name := range append([]string{"ca"}, names...) {
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		ts.Check(err)
		cert := &x509.Certificate{SerialNumber: big.NewInt(int64(100 + i)), Subject: pkix.Name{CommonName: name}, NotBefore: begin, NotAfter: end}
		if ca == nil {
			cert.IsCA, cert.BasicConstraintsValid, cert.KeyUsage, cert.SubjectKeyId = true, true, x509.KeyUsageCertSign|x509.KeyUsageCRLSign, []byte{1}
			ca, caKey = cert, key
		} else {
			cert.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth}
			cert.IPAddresses, cert.URIs = []net.IP{net.IPv4(127, 0, 0, 1)}, []*url.URL{{Scheme: "spiffe", Host: "example.org", Path: "/" + name}}
		}
		der, err := x509.CreateCertificate(rand.Reader, cert, ca, key.Public(), caKey)
		write(name+".crt", "CERTIFICATE", der, err)
		der, err = x509.MarshalPKCS8PrivateKey(key)
		write(name+".key", "PRIVATE KEY", der, err)
	}
	crl, err := x509.CreateRevocationList(rand.Reader, &x509.RevocationList{
		Number: big.NewInt(1), ThisUpdate: begin, NextUpdate: end,
		RevokedCertificateEntries: []x509.RevocationListEntry{{SerialNumber: big.NewInt(101), RevocationTime: begin}},
	}, ca, caKey)
	ts.Check(err)
	ts.Check(os.WriteFile(ts.MkAbs("ca.crl"), crl, 0o600))
}
