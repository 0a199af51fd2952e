package api_test

import (
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

// failureCounter counts failures instead of reporting them.
type failureCounter struct {
	testing.TB
	failures int
}

func (c *failureCounter) Errorf(string, ...any) { c.failures++ }
func (c *failureCounter) FailNow()              {}

// Every test of the API relies on these checks. They are tested here, so that package resttest needs no test binary.
func TestEachCheckNoticesAMismatch(t *testing.T) {
	t.Parallel()
	counter := &failureCounter{TB: t}
	root := resttest.Start(t).RecordAudit().For(counter)

	created := root.Post("transit/keys/k", `{"typo":1}`)
	rejected := root.Post("transit/sign/k", `{"key_version":"one"}`)
	warnedInHeader := root.Delete("sys/policy/none")
	unknownClient := root.WithHeaders("Content-Type", resttest.FormContent).Post("/issuers/none/token", "")

	for name, check := range map[string]func(){
		"success":             func() { rejected.WantOK() },
		"status":              func() { created.WantStatus(204) },
		"error status":        func() { rejected.WantError(404, wire.BadRequest, "key_version") },
		"error code":          func() { rejected.WantError(400, wire.NotFound, "key_version") },
		"error field":         func() { rejected.WantError(400, wire.BadRequest, "") },
		"message":             func() { created.WantMessage("typo") },
		"OAuth error":         func() { unknownClient.WantOAuthError(401, "invalid_grant") },
		"challenge":           func() { unknownClient.WantChallenge(401, "DPoP") },
		"warning":             func() { rejected.WantWarning("key_version") },
		"warning in the body": func() { created.WantNoWarnings() },
		"warning in a header": func() { warnedInHeader.WantWarning("") },
		"value":               func() { created.WantValue("data.name", "") },
		"text in a value":     func() { created.WantValueOmits("warnings.0", "typo") },
		"missing text":        func() { rejected.WantBodyContains("typo") },
		"text in the body":    func() { created.WantBodyOmits("typo") },
		"header":              func() { created.WantHeader("Content-Type", "json") },
		"missing header":      func() { created.WantHeaderSet("Retry-After") },
		"audit field":         func() { created.WantAuditField("reason", "revoked") },
		"throttling":          func() { created.WantThrottled(true) },
		"write":               func() { created.WantNoWrite() },
		"token":               func() { created.Token() },
		"deep equality":       func() { resttest.WantEqual(counter, "list", []int{1}, []int{2}) },
	} {
		counter.failures = 0
		check()
		if counter.failures != 1 {
			t.Errorf("%s: got %d failures, want 1", name, counter.failures)
		}
	}
}
