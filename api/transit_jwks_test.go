package api_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

// jwksKIDs returns the kids of a JWKS in their order.
func jwksKIDs(resp *resttest.Response) (kids []string) {
	resp.T.Helper()
	var jwks struct{ Keys []struct{ KID string } }
	if err := json.Unmarshal(resp.WantOK().Body.Bytes(), &jwks); err != nil {
		resp.T.Fatalf("decode the JWKS: %v", err)
	}

	for _, key := range jwks.Keys {
		kids = append(kids, key.KID)
	}
	return kids
}

func setVersionState(root *resttest.Client, version int, states ...string) {
	root.T.Helper()
	for _, state := range states {
		root.Post("transit/keys/k/state", resttest.Fields{"version": version, "state": state}).WantOK()
	}
}

func newPublicKeyPEM(t *testing.T) string {
	t.Helper()
	public, _, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	spki, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: spki}))
}

func TestEveryListOfPublicKeysHasTheSameVersions(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.Post("transit/keys/k", `{"type":"ecdsa-p256"}`).WantOK()
	for range 5 {
		root.Post("transit/keys/k/rotate", nil).WantOK()
	}
	root.Post("transit/keys/k/config", `{"rotation_lead_time":"1h","public_jwks":true}`).WantOK()
	key := root.Post("transit/keys/k/rotate", nil).WantOK().WantValue("data.keys.7.state", "pending")
	resttest.WantEqual(t, "the versions at first", len(jwksKIDs(root.Get("transit/keys/k/jwks.json"))), 7)

	root.Post("transit/keys/k/config", `{"min_decryption_version":2}`).WantOK()
	setVersionState(root, 2, "retired")
	setVersionState(root, 3, "suspended")
	setVersionState(root, 4, "compromised")
	setVersionState(root, 5, "retired", "destroyed")

	want := []string{key.Value("data.keys.7.kid"), key.Value("data.keys.6.kid"), key.Value("data.keys.2.kid")}
	resttest.WantEqual(t, "the JWKS", jwksKIDs(root.Get("transit/keys/k/jwks")), want)
	resttest.WantEqual(t, "the public JWKS", jwksKIDs(root.Anonymous().Get("transit/keys/k/jwks.json")), want)

	exported := resttest.Decode[wire.KeyExport](root.Get("transit/export/public-key/k")).Keys
	resttest.WantEqual(t, "the export", slices.Sorted(maps.Keys(exported)), []string{"2", "6", "7"})

	plain := resttest.Decode[wire.KeyData](root.Get("transit/keys/k")).Keys
	maps.DeleteFunc(plain, func(_ string, v wire.KeyVersion) bool { return v.PublicKey == "" })
	resttest.WantEqual(t, "the plain read", slices.Sorted(maps.Keys(plain)), []string{"2", "6", "7"})
}

func TestReadOfADerivedKeyWithholdsUnpublishedVersions(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.Post("transit/keys/k", `{"type":"ed25519","derived":true}`).WantOK()
	setVersionState(root, 1, "compromised")

	root.Get("transit/keys/k?context=YQ==").WantOK().WantValue("data.keys.1.public_key", "")
}

func TestJWKSFollowsThePolicyForReadingTheKey(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t).RecordAudit()
	root.Post("sys/mounts/team/eu", `{"type":"transit"}`).WantOK()
	root.Post("team/eu/keys/k", `{"type":"ecdsa-p256"}`).WantOK()
	root.Post("team/eu/keys/jwks", `{"type":"ecdsa-p256"}`).WantOK()

	reader := root.As(root.TokenWithPolicy("reader", `path "team/eu/keys/k" { capabilities = ["read"] }`))
	record := reader.Get("team/eu/keys/k/jwks").WantOK().Record()
	resttest.WantEqual(t, "the audited operation", record.Operation, "transit/keys/jwks")
	reader.Get("team/eu/keys/jwks/jwks").WantError(403, wire.PermissionDenied, "")

	denied := root.As(root.TokenWithPolicy("denied", `
		path "team/eu/keys/*" { capabilities = ["read"] }
		path "team/eu/keys/k" { capabilities = ["deny"] }`))
	denied.Get("team/eu/keys/k/jwks").WantError(403, wire.PermissionDenied, "")
	denied.Get("team/eu/keys/jwks/jwks").WantOK()
	denied.Get("team/eu/keys/missing/jwks").WantError(404, wire.NotFound, "")

	root.Anonymous().Get("team/eu/keys/k/jwks").WantError(403, wire.InvalidToken, "")

	const ownRule = `path "team/eu/keys/k/jwks" { capabilities = ["read"] }`
	root.Post("sys/policies/check", resttest.Fields{"policy": ownRule}).WantWarning("remove /jwks")
}

func TestJWKSIsWithheldIfAVersionIsCompromisedMeanwhile(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.Post("transit/keys/k", `{"type":"ecdsa-p256"}`).WantOK()

	root.DoAfterRecord(audit.TypeRequest, "POST", "transit/keys/k/state", `{"version":1,"state":"compromised"}`)
	root.Get("transit/keys/k/jwks").WantValue("code", string(wire.Overloaded))
}

func TestPublicJWKSRevealsNothingAboutOtherKeys(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.CreateSampleIssuer()
	root.Post("transit/keys/secret", `{"type":"aes256-gcm96"}`).WantOK()
	for _, name := range []string{"private", "withdrawn", "deleted"} {
		root.Post("transit/keys/"+name, `{"type":"ecdsa-p256"}`).WantOK()
	}
	for _, name := range []string{"withdrawn", "deleted"} {
		root.Post("transit/keys/"+name+"/config", `{"public_jwks":true,"deletion_allowed":true}`).WantOK()
		root.Anonymous().Get("transit/keys/" + name + "/jwks.json").WantOK()
	}
	root.Post("transit/keys/withdrawn/config", `{"public_jwks":false}`).WantOK()
	root.Delete("transit/keys/deleted").WantOK()

	want := root.Anonymous().Get("transit/keys/missing/jwks.json").WantError(404, wire.NotFound, "")
	for _, path := range []string{
		"transit/keys/private", "transit/keys/withdrawn", "transit/keys/deleted", "transit/keys/secret",
		"transit/keys/acme", "unmounted/keys/private", "team/eu/keys/private",
	} {
		for _, query := range []string{"", "?alg=RS256"} {
			root.Anonymous().Get(path+"/jwks.json"+query).
				WantError(404, wire.NotFound, "").
				WantValue("errors", want.Value("errors")).
				WantHeader("Cache-Control", "no-store")
		}
	}
}

func TestPublicJWKSIsCachedLikeAnIssuers(t *testing.T) {
	t.Parallel()
	const path = "transit/keys/k/jwks.json"
	root := resttest.Start(t).RecordAudit()
	anyone := root.Anonymous()
	root.Post("transit/keys/k", `{"type":"ecdsa-p256"}`).WantOK()

	root.Post("transit/keys/k/config", `{"public_jwks":true}`).
		WantValue("data.public_jwks", "true").
		WantWarning("no rotation lead time")
	first := anyone.Get(path).
		WantOK().
		WantHeader("Content-Type", "application/jwk-set+json").
		WantHeader("Access-Control-Allow-Origin", "*").
		WantHeader("Cache-Control", "public, max-age=0")
	root.As("expired").Get(path).WantOK()
	anyone.Do(http.MethodOptions, path, nil).WantStatus(204).WantHeader("Access-Control-Allow-Origin", "*")

	for lead, maxAge := range map[string]string{"1m": "30", "1h": "300"} {
		root.Post("transit/keys/k/config", resttest.Fields{"rotation_lead_time": lead}).WantNoWarnings()
		anyone.Get(path).WantHeader("Cache-Control", "public, max-age="+maxAge)
	}

	revalidating := anyone.WithHeaders("If-None-Match", first.Header().Get("Etag"))
	revalidating.Get(path).WantStatus(304)
	root.Post("transit/keys/k/rotate", nil).WantOK()
	resttest.WantEqual(t, "the versions after a rotation", len(jwksKIDs(revalidating.Get(path))), 2)

	if strings.Contains(root.AuditLog(), "jwks.json") {
		t.Error("a read of the public JWKS has its own audit record")
	}

	root.Post("sys/seal", nil).WantStatus(204)
	anyone.Get(path).WantError(503, wire.Sealed, "")
}

func TestJWKStatesOnlyACertainAlgorithm(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.Post("transit/keys/ec", `{"type":"ecdsa-p384"}`).WantOK()
	root.Get("transit/keys/ec/jwks").WantValue("keys.0.alg", "ES384")

	root.Post("transit/keys/k", `{"type":"ed25519"}`).WantOK()
	root.Post("transit/keys/k/config", `{"public_jwks":true}`).WantOK()
	for _, path := range []string{"transit/keys/k/jwks", "transit/keys/k/jwks.json"} {
		root.Get(path).WantOK().WantValue("keys.0.alg", "")
		root.Get(path+"?alg=EdDSA").WantOK().WantValue("keys.0.alg", "EdDSA")
		root.Get(path+"?alg=RS256").WantError(400, wire.BadRequest, "alg")
	}
}

func TestJWKSUsesTheImportedKID(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.Post("transit/keys/k/import",
		resttest.Fields{"type": "ed25519", "public_key": newPublicKeyPEM(t), "jwt_kid": `2024 "a"`}).WantOK()
	key := root.Post("transit/keys/k/import_version", resttest.Fields{"public_key": newPublicKeyPEM(t)}).WantOK()

	want := []string{key.Value("data.keys.2.kid"), `2024 "a"`}
	resttest.WantEqual(t, "the kids", jwksKIDs(root.Get("transit/keys/k/jwks")), want)
}

func TestCertificateAppearsInTheJWKSAndTheHeader(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	key := root.Post("transit/keys/k", `{"type":"ed25519"}`).WantOK()
	root.Get("transit/keys/k/jwks").WantValue("keys.0.x5c", "")

	public, err := base64.StdEncoding.DecodeString(key.Value("data.keys.1.public_key"))
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour)}
	authority := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	der, err := x509.CreateCertificate(rand.Reader, template, template, ed25519.PublicKey(public), authority)
	if err != nil {
		t.Fatal(err)
	}
	chain := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	root.Post("transit/keys/k/set-certificate", resttest.Fields{"certificate_chain": chain}).WantOK()

	encoded := base64.StdEncoding.EncodeToString(der)
	jwks := root.Get("transit/keys/k/jwks").WantValue("keys.0.x5c.0", encoded)

	body := `{"alg":"EdDSA","claims":{},"header":{"x5t#S256":true,"x5c":true}}`
	token := root.Post("transit/sign/k", body).WantOK().Value("data.token")
	sum := sha256.Sum256(der)
	want := fmt.Sprintf(`"x5t#S256":%q,"x5c":[%q]}`, base64.RawURLEncoding.EncodeToString(sum[:]), encoded)
	if header := jwtSegment(t, token, 0); !strings.HasSuffix(header, want) {
		t.Errorf("the header is %s, want it to end with %s", header, want)
	}
	if err := verifyWithJWKS(jwks, "EdDSA", token); err != nil {
		t.Errorf("verify the token: %v", err)
	}
}

func TestOwnerIsToldHowToShrinkTheJWKS(t *testing.T) {
	t.Parallel()
	const advice = "--min-decryption-version"
	root := resttest.Start(t)
	root.Post("transit/keys/box", `{"type":"aes256-gcm96","auto_rotate_period":"30d"}`).WantNoWarnings()
	root.Post("transit/keys/new", `{"type":"ed25519","auto_rotate_period":"30d"}`).WantWarning(advice)
	root.Post("transit/keys/new/config", `{"auto_rotate_period":"60d"}`).WantNoWarnings()
	root.Post("transit/keys/new/config", `{"public_jwks":true}`).WantWarning(advice)

	root.Post("transit/keys/k", `{"type":"ed25519"}`).WantOK()
	root.Post("transit/keys/k/config", `{"auto_rotate_period":"30d"}`).WantWarning(advice)
	root.Post("transit/keys/k/config", `{"public_jwks":true}`).WantOK()
	for range 9 {
		root.Post("transit/keys/k/rotate", nil).WantNoWarnings()
	}
	root.Post("transit/keys/k/rotate", nil).WantWarning("more than 10 versions")
	root.Get("transit/keys/k").WantWarning(advice)

	root.Post("transit/keys/k/config", `{"public_jwks":false}`).WantNoWarnings()
	root.Get("transit/keys/k/jwks").WantHeaderContains(wire.HeaderWarning, advice)
	root.Post("transit/keys/k/config", `{"min_decryption_version":2}`).WantOK()
	root.Get("transit/keys/k/jwks").WantNoHeader(wire.HeaderWarning)

	root.Post("sys/mounts/other", `{"type":"transit"}`).WantOK()
	root.Post("other/keys/k", `{"type":"ed25519","auto_rotate_period":"30d"}`).WantWarning("--mount other")
}

func TestJWKSIsBoundedButAlwaysHasTheSigningVersion(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.Post("transit/keys/k", `{"type":"ed25519"}`).WantOK()
	for range 100 {
		root.Post("transit/keys/k/rotate", nil).WantOK()
	}
	resttest.WantEqual(t, "the number of versions", len(jwksKIDs(root.Get("transit/keys/k/jwks"))), 100)

	root.Post("transit/keys/k/config", `{"rotation_lead_time":"1h"}`).WantOK()
	for canceled := 102; canceled < 202; canceled++ {
		root.Post("transit/keys/k/rotate", nil).WantOK()
		setVersionState(root, canceled, "destroyed")
	}
	kid := root.Post("transit/sign/k", `{"alg":"EdDSA","claims":{}}`).WantOK().Value("data.kid")
	resttest.WantEqual(t, "the kids", jwksKIDs(root.Get("transit/keys/k/jwks")), []string{kid})
}

func TestDestroyedVersionCanBeMarkedAsCompromised(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	leaked := resttest.Fields{"type": "ed25519", "public_key": newPublicKeyPEM(t)}
	root.Post("transit/keys/k/import", leaked).WantOK()
	root.Post("transit/keys/copy/import", leaked).WantOK()
	setVersionState(root, 1, "retired", "destroyed")

	const report = `{"version":1,"state":"compromised"}`
	root.Post("transit/keys/k/state", report).WantOK().WantWarning("version 1 of the key copy")
	root.Get("transit/keys/k").
		WantValue("data.version_info.1.state", "destroyed").
		WantValue("data.version_info.1.compromised", "true")
	root.Post("transit/keys/k/state", report).WantValue("code", string(wire.BadTransition)).WantMessage("already")
	root.Post("transit/keys/again/import", leaked).WantMessage("compromised")

	// Anyone can import a public key, so the ban must not reach other teams' mounts.
	root.Post("sys/mounts/other", `{"type":"transit"}`).WantOK()
	root.Post("other/keys/k/import", leaked).WantOK()
}

func TestDestroyedVersionOfAnIssuerCanBeMarkedAsCompromised(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.CreateSampleIssuer()
	signing := jwksKIDs(root.Get("/issuers/acme/jwks.json"))
	root.Post("jwt/rotate/acme", nil).WantOK()
	canceled := jwksKIDs(root.Get("/issuers/acme/jwks.json"))[1]
	root.Post("jwt/rotation/acme/cancel", nil).WantOK()

	root.Post("jwt/issuers/acme", `{"rotation":{"period":"90d"}}`).WantOK()
	schedule := root.Get("jwt/rotation/acme").WantOK().Value("data.next_rotation")
	if schedule == "" {
		t.Fatal("no rotation is scheduled")
	}

	root.Post("jwt/compromise/acme", resttest.Fields{"kid": canceled, "dry_run": true}).WantOK()
	root.Post("jwt/compromise/acme", resttest.Fields{"kid": canceled}).
		WantOK().
		WantValue("data.state", "destroyed").
		WantValue("data.next_kid", signing[0])
	root.Post("jwt/compromise/acme", resttest.Fields{"kid": canceled}).WantValue("code", string(wire.BadTransition))

	root.Get("jwt/rotation/acme").WantValue("data.next_rotation", schedule)
	root.Get("transit/keys/acme").WantValue("data.version_info.2.compromised", "true")
	resttest.WantEqual(t, "the JWKS", jwksKIDs(root.Get("/issuers/acme/jwks.json")), signing)
}
