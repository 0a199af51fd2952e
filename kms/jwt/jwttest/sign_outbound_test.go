package jwttest

import (
	"encoding/base64"
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/jwt"
)

func TestTheRecordNamesWhatAnOutboundTokenOmits(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	if _, err := n.JWT.WriteIssuer(t.Context(), n.RootCall("jwt/issuers/out"), "out", wire.IssuerRequest{Outbound: wire.BoolOf(true)}); err != nil {
		t.Fatal(err)
	}
	n.Profile("out", "p", `{"omit":["client_id","nbf","jti","iat","kid","typ"],"scope_format":"list","scopes":["GET /a"],"audit_claims":["scope"]}`)
	c := n.RootCall("jwt/sign/out/p")
	got, err := n.JWT.Sign(c, "out", "p", []jwt.SignRequest{{ScopeList: []string{"GET /a"}}}, nil, false)
	if err != nil {
		t.Fatal(err)
	}
	parts := strings.Split(string(got[0].Token), ".")
	header, _ := base64.RawURLEncoding.DecodeString(parts[0])
	claims, _ := base64.RawURLEncoding.DecodeString(parts[1])
	if string(header) != `{"alg":"ES256"}` || !regexp.MustCompile(`^\{"scope":\["GET /a"\],"exp":\d+\}$`).Match(claims) {
		t.Errorf("the token is %s %s", header, claims)
	}
	r := n.RecordsOf(c)[0]
	if r.JTI == "" || r.JTI != got[0].JTI || r.KID == "" || r.Output != tokenHash(n, "out", got[0].Token) || !slices.Equal(r.Claims, []audit.Claim{{Name: "scope", Value: `["GET /a"]`}}) {
		t.Errorf("record %+v", r)
	}
}

// Earlier releases refused the whole request with bad_request too.
func TestAScopeListNeedsItsFormat(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{"scopes":["a"]}`)
	listed := kmstest.Subject("user:1")
	listed.ScopeList = []string{"a"}
	_, err := n.JWT.Sign(n.RootCall("jwt/sign/acme/access"), "acme", "access", []jwt.SignRequest{kmstest.Subject("user:1"), listed}, nil, true)
	if !errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), "outbound issuer") {
		t.Error(err)
	}
}
