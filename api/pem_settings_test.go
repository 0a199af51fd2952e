package api_test

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/testca"
)

func commentOut(text string) string {
	return "# " + strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n# ") + "\n"
}

func TestCommentsInStoredPEM(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	for _, method := range []string{"jwt", "kubernetes", "cert"} {
		root.Post("sys/auth/"+method, fields{"type": method}).WantOK()
	}

	oldCA := testca.Root(t, "old")
	old := oldCA.PEM()
	current := testca.Root(t, "new").PEM()
	kubernetes := fields{"kubernetes_host": "https://127.0.0.1:1", "disable_local_ca_jwt": true}

	for _, c := range []struct {
		path, field string
		others      fields
	}{
		{"auth/cert/certs/web", "certificate", fields{}},
		{"auth/jwt/config", "jwt_validation_pubkeys", fields{"bound_issuer": "https://ci.example"}},
		{"auth/kubernetes/config", "kubernetes_ca_cert", kubernetes},
		{"auth/kubernetes/config", "pem_keys", kubernetes},
	} {
		write := func(text string) *resttest.Response { return root.Post(c.path, c.others.With(fields{c.field: text})) }

		write(commentOut(old) + current).WantOK().WantBodyOmits("OpenSSL")
		root.Get(c.path).WantOK().WantBodyOmits("# -----BEGIN")
		repaired := write("; " + old + current).WantOK()
		warnings := fmt.Sprint(repaired.Warnings(), repaired.Header().Values(wire.HeaderWarning))
		if !strings.Contains(warnings, "OpenSSL may skip it") {
			t.Errorf("%s: the warnings don't mention the repaired block: %s", c.field, warnings)
		}

		write(commentOut(old)).WantError(http.StatusBadRequest, wire.BadRequest, c.field)
		write("# old: "+old+current).WantError(http.StatusBadRequest, wire.BadRequest, c.field).WantMessage("comment")
		write(commentOut(oldCA.KeyPEM(t))+current).
			WantError(http.StatusBadRequest, wire.BadRequest, c.field).
			WantMessage("private key")
	}
}

func TestCommentedOutCAIsNotTrusted(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	old := testca.Root(t, "old")
	current := testca.Root(t, "new")
	root.Post("sys/auth/cert", fields{"type": "cert"}).WantOK()
	root.Post("auth/cert/certs/web", fields{"certificate": commentOut(old.PEM()) + current.PEM()}).WantOK()

	for ca, accepted := range map[*testca.Cert]string{old: "false", current: "true"} {
		login := fields{"role": "web", "certificate": ca.Client(t, "web").PEM()}
		root.Post("auth/cert/explain", login).WantOK().WantValue("data.accepted", accepted)
	}
}

func TestCommentsInAnImportedPublicKey(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	newKey := func() string {
		der, err := x509.MarshalPKIXPublicKey(testca.Root(t, "ca").Chain()[0].PublicKey)
		if err != nil {
			t.Fatalf("encode a public key: %v", err)
		}
		return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
	}
	old := newKey()
	current := newKey()

	for name, c := range map[string]struct{ text, warning string }{
		"commented": {commentOut(old) + current, ""},
		"labeled":   {"# old: " + old + current, ""},
		"repaired":  {"key: " + current, "OpenSSL may skip it"},
	} {
		root.Post("transit/keys/"+name+"/import", fields{"type": "ecdsa-p256", "public_key": c.text}).
			WantOK().
			WantWarning(c.warning)
		root.Get("transit/keys/"+name).WantValue("data.keys.1.public_key", current)
	}
}
