package apitest_test

import (
	"crypto"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"math/big"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/audit"
)

type object = map[string]any

func b64(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }

// long reports whether tests should use their large iteration counts.
func long() bool { return os.Getenv("SIGNET_TEST_LONG") == "1" }

// Reasons for skipIfShort.
const (
	needsCluster   = "starts a cluster"
	needsBuild     = "builds another variant of the daemon"
	needsRSA       = "generates large RSA keys"
	needsLoad      = "sends many or large requests"
	needsTime      = "waits for timers"
	needsProcesses = "starts many processes"
)

// skipIfShort skips a slow test under -short. That mode runs the quick tests of a single node, one
// failover, one kill under load and one opening of old data.
func skipIfShort(t *testing.T, reason string) {
	t.Helper()
	if testing.Short() {
		t.Skip("-short: " + reason)
	}
}

// wantStatus checks the status and returns r.
func wantStatus(t *testing.T, r apitest.Reply, status int) apitest.Reply {
	t.Helper()
	if r.Status != status {
		t.Fatalf("want status %d, got %s", status, r)
	}
	return r
}

// wantError checks a response's status and error code. It also checks that the body has the
// standard fields "errors", "code" and "request_id". An idempotency_spent error must additionally
// give the accessor of the credential that the first request created.
func wantError(t *testing.T, r apitest.Reply, status int, code string) apitest.Reply {
	t.Helper()
	var body map[string]json.RawMessage
	var form struct {
		Errors    *[]string `json:"errors"`
		Code      string    `json:"code"`
		RequestID string    `json:"request_id"`
	}
	if err := json.Unmarshal(r.Body, &body); err != nil {
		t.Fatalf("want an error of status %d, got %s", status, r)
	}
	members := 3
	if code == "idempotency_spent" {
		members = 4
		if r.Text("accessor") == "" {
			t.Errorf("no accessor of what was made: %s", r)
		}
	}
	if _, oauth := body["error"]; oauth { // an OAuth error adds error and error_description to the usual three fields (RFC 6749, section 5.2)
		members = 5
	}
	if err := json.Unmarshal(r.Body, &form); err != nil || form.Errors == nil || form.RequestID == "" || len(body) != members {
		t.Errorf("an error is {errors, code, request_id}: %s", r)
	}
	if r.Status != status || form.Code != code {
		t.Errorf("want status %d and code %s, got %s", status, code, r)
	}
	if got := r.Header.Get("Content-Type"); got != "application/json" {
		t.Errorf("content type %q of an error", got)
	}
	return r
}

// wantText checks that the error messages contain text.
func wantText(t *testing.T, r apitest.Reply, text string) {
	t.Helper()
	if !strings.Contains(r.Errors(), text) {
		t.Errorf("want %q in the error, got %s", text, r)
	}
}

// number returns the integer at a JSON path. It fails the test if the value is not a JSON number.
func number(t *testing.T, r apitest.Reply, names ...string) int64 {
	t.Helper()
	n, ok := r.At(names...).(json.Number)
	if !ok {
		t.Fatalf("%s is %#v, want a number: %s", strings.Join(names, "."), r.At(names...), r)
	}
	i, err := n.Int64()
	if err != nil {
		t.Fatal(err)
	}
	return i
}

// strs returns the list at a JSON path as strings.
func strs(r apitest.Reply, names ...string) []string {
	list, _ := r.At(names...).([]any)
	var out []string
	for _, v := range list {
		out = append(out, fmt.Sprint(v))
	}
	return out
}

// publicKey parses a version's public key: base64 for ed25519, PEM-encoded SPKI otherwise.
func publicKey(t *testing.T, read apitest.Reply, version int) crypto.PublicKey {
	t.Helper()
	text := read.Text("data", "keys", fmt.Sprint(version), "public_key")
	if read.Text("data", "type") == "ed25519" {
		raw, err := base64.StdEncoding.DecodeString(text)
		if err != nil || len(raw) != ed25519.PublicKeySize {
			t.Fatalf("public key of ed25519: %q", text)
		}
		return ed25519.PublicKey(raw)
	}
	key := parsePEM(text)
	if key == nil {
		t.Fatalf("public key: %q", text)
	}
	return key
}

// parsePEM parses a PEM-encoded SPKI. It returns nil for any other input.
func parsePEM(text string) crypto.PublicKey {
	block, rest := pem.Decode([]byte(text))
	if block == nil || block.Type != "PUBLIC KEY" || len(rest) != 0 {
		return nil
	}
	key, err := x509.ParsePKIXPublicKey(block.Bytes)
	if err != nil {
		return nil
	}
	return key
}

// signatureBytes checks the version in "vault:v<version>:<text>" and decodes the text.
func signatureBytes(t *testing.T, signature string, version int, enc *base64.Encoding) []byte {
	t.Helper()
	text, ok := strings.CutPrefix(signature, fmt.Sprintf("vault:v%d:", version))
	if !ok {
		t.Fatalf("signature %q is not of version %d", signature, version)
	}
	raw, err := enc.Strict().DecodeString(text)
	if err != nil {
		t.Fatalf("signature %q: %v", signature, err)
	}
	return raw
}

// derOf converts an ECDSA signature from the raw form R || S to ASN.1 DER.
func derOf(t *testing.T, raw []byte) []byte {
	t.Helper()
	half := len(raw) / 2
	der, err := asn1.Marshal(struct{ R, S *big.Int }{new(big.Int).SetBytes(raw[:half]), new(big.Int).SetBytes(raw[half:])})
	if err != nil {
		t.Fatal(err)
	}
	return der
}

// tool returns the path of a program, or skips the test if it is not installed.
func tool(t *testing.T, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Skipf("%s is not installed", name)
	}
	return path
}

func writeFile(t *testing.T, path string, content []byte) string {
	t.Helper()
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// records returns the audit records that match pick.
func records(t *testing.T, n *apitest.Node, pick func(audit.Parsed) bool) []audit.Parsed {
	t.Helper()
	all, err := n.Audit()
	if err != nil {
		t.Fatal(err)
	}
	var out []audit.Parsed
	for _, r := range all {
		if pick(r) {
			out = append(out, r)
		}
	}
	return out
}

// ofRequest returns a filter that matches the audit records of one request.
func ofRequest(r apitest.Reply) func(audit.Parsed) bool {
	return func(rec audit.Parsed) bool { return rec.RequestID == r.RequestID() && rec.RequestID != "" }
}

// eventually polls cond for up to a minute and fails the test if it never holds.
func eventually(t *testing.T, what string, cond func() bool) {
	t.Helper()
	for deadline := time.Now().Add(60 * time.Second); !cond(); {
		if time.Now().After(deadline) {
			t.Fatalf("never happened: %s", what)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// storedData returns a response's data without "effective" and "barrier_ms". Those fields are not
// stored; they describe the wait for a change to reach all nodes.
func storedData(r apitest.Reply) any {
	data, _ := r.At("data").(map[string]any)
	data = maps.Clone(data)
	delete(data, "effective")
	delete(data, "barrier_ms")
	return data
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}

func nodeWithKeys(t *testing.T, opts ...apitest.Option) *apitest.Node {
	t.Helper()
	n := apitest.New(t, opts...)
	n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	n.Must("transit/keys/box", nil)
	return n
}

func mustJSON(t *testing.T, v any) []byte {
	t.Helper()
	raw, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

func readFile(t *testing.T, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// wantData checks fields of the response's data object, comparing them as strings.
func wantData(t *testing.T, what string, r apitest.Reply, want map[string]string) {
	t.Helper()
	for member, value := range want {
		if got := fmt.Sprint(r.At("data", member)); got != value {
			t.Errorf("%s: %s is %s, want %s: %s", what, member, got, value, r)
		}
	}
}
