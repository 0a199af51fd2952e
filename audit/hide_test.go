package audit

import (
	"os"
	"strings"
	"testing"
)

func TestNoRecordHasTheCredentialsOfAURL(t *testing.T) {
	t.Parallel()
	t.Run("sealed", func(t *testing.T) { checkNoCredentials(t, nil) })
	t.Run("unsealed", func(t *testing.T) { checkNoCredentials(t, []byte("audit key")) })
}

func checkNoCredentials(t *testing.T, key []byte) {
	const url = "https://ann:swordfish@idp.example/keys?api_key=swordfish"
	l, _ := flooded(t)
	l.SetHashKey(key)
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

func TestEachFieldHasItsOwnHMACsForURLs(t *testing.T) {
	t.Parallel()
	const url = "https://ci.example/results?build=1"
	l := mustOpen(t, Options{})
	l.SetHashKey([]byte("audit key"))
	mustAppend(t, l, &Record{
		Operation: "test",
		JTI:       url,
		Claims:    []Claim{{Name: "jti", Value: url}},
		Trace:     &Trace{CorrelationID: url},
	})

	r := find(readLog(t, logPath(l)), "test")[0]
	forms := map[string]bool{r.JTI: true, r.Claims[0].Value: true, r.Fields[FieldCorrelationID]: true}
	if len(forms) != 3 {
		t.Errorf("two fields share an HMAC: %v", forms)
	}
	if got := HiddenSize(url); got != len(r.JTI) {
		t.Errorf("HiddenSize is %d, want %d", got, len(r.JTI))
	}
}

func TestHMACsOfURLsNeverTruncateARecord(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{})
	l.SetHashKey([]byte("audit key"))
	mustAppend(t, l, &Record{Operation: "test", JTI: strings.Repeat("a://b?c ", 1000)})

	if find(readLog(t, logPath(l)), "test")[0].Truncated {
		t.Error("the record is truncated")
	}
}
