package audit

import (
	"os"
	"strings"
	"testing"
)

func TestNoRecordHasTheCredentialsOfAURL(t *testing.T) {
	t.Parallel()
	const url = "https://ann:swordfish@idp.example/keys?api_key=swordfish"
	l, _ := flooded(t)
	claims := []Claim{{Name: url, Value: url}}
	r := &Record{
		Type: TypeRequest, Operation: "test", Path: url, DisplayName: url, Application: url, Policies: []string{url},
		Key: url, KID: url, Issuer: url, Profile: url, JTI: url, Detail: url, Claims: claims,
		Hashes: []ItemHash{{JTI: url, Claims: claims}},
		Fields: map[string]string{"detail": url, url: "a"},
		Trace:  &Trace{CorrelationID: url},
	}
	tooLong := "https://ann:swordfish" + strings.Repeat("x", MaxRecord) + "@idp.example"

	mustAppend(t, l, r, &Record{Operation: "long", Detail: tooLong})
	must(t, l.AppendFrom(r, "source"))
	l.AppendLate(r)
	l.Refuse(r, "source")
	l.drain()

	text, err := os.ReadFile(logPath(l))
	must(t, err)
	if strings.Contains(string(text), "swordfish") {
		t.Errorf("the log contains a credential:\n%.4000s", text)
	}

	written := find(readLog(t, logPath(l)), "test")
	if len(written) != 4 {
		t.Fatalf("got %d records, want 4", len(written))
	}
	if got, want := written[0].Detail, "https://[redacted]@idp.example/keys?[redacted]"; got != want {
		t.Errorf("the detail is %q, want %q", got, want)
	}
	if r.Fields["detail"] != url {
		t.Errorf("the caller's record was changed: %v", r.Fields)
	}
}
