package api

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

const (
	sampleTraceID     = "7d1c09e2b6a84f53a0c4e81f92d7b365"
	sampleTraceparent = "00-" + sampleTraceID + "-51e8a3c07b9d2f46-01"
)

type tracedRecord struct {
	Type   string `json:"type"`
	Fields struct {
		TraceID       string `json:"trace_id"`
		CorrelationID string `json:"correlation_id"`
	} `json:"fields"`
}

// searchTraced returns the records that a query finds, oldest first.
func searchTraced(p *provider, query string) []tracedRecord {
	p.t.Helper()
	response := p.send("GET", "/v1/sys/audit/search?order=oldest&"+query, "", wire.HeaderToken, rootToken).ok()

	var page struct {
		Data struct{ Records []struct{ Line string } }
	}
	if err := json.Unmarshal(response.Body.Bytes(), &page); err != nil {
		p.t.Fatal(err)
	}

	records := make([]tracedRecord, len(page.Data.Records))
	for i, found := range page.Data.Records {
		if err := json.Unmarshal([]byte(found.Line), &records[i]); err != nil {
			p.t.Fatal(err)
		}
	}
	return records
}

func TestEveryRecordOfARequestHasItsTrace(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.must("transit/keys/k", fields{"type": "ed25519"})
	limited := p.must("auth/token/create", fields{"policies": "default", "num_uses": 5}).text("auth.client_token")
	roleID, secretID := p.role("job", nil)
	input := fields{"input": "AAAA"}
	batch := fields{"batch_input": slices.Repeat([]fields{input}, audit.ChunkItems+1)}

	for _, c := range []struct {
		name, path, token string
		body              fields
		records           int
	}{
		{`a "signature" for Zoë`, "transit/sign/k", rootToken, input, 1},
		{"write", "transit/keys/new", rootToken, nil, 2},
		{"batch", "transit/sign/k", rootToken, batch, 3},
		{"batch of JWTs", "jwt/sign/acme/access", rootToken, fields{"batch_input": []fields{{"sub": "a"}}}, 2},
		{"bad body", "transit/sign/k", rootToken, fields{"key_version": "!"}, 1},
		{"denial that counts as a use", "transit/sign/k", limited, input, 3},
		{"login", "auth/approle/login", "", fields{"role_id": roleID, "secret_id": secretID}, 2},
	} {
		response := p.root("POST", c.path, c.body, wire.HeaderToken, c.token,
			wire.HeaderTraceparent, sampleTraceparent, wire.HeaderCorrelationID, c.name)

		records := searchTraced(p, "request_id="+response.text("request_id"))
		if len(records) != c.records {
			t.Errorf("%s has %d records, want %d", c.name, len(records), c.records)
		}
		for _, r := range records {
			if r.Fields.TraceID != sampleTraceID || r.Fields.CorrelationID != c.name {
				t.Errorf("%s: its %s record has the trace %+v", c.name, r.Type, r.Fields)
			}
		}

		if diff := cmp.Diff(records, searchTraced(p, "correlation_id="+url.QueryEscape(c.name))); diff != "" {
			t.Errorf("%s: search by correlation ID (-want +got):\n%s", c.name, diff)
		}
	}
}

func TestSearchByTrace(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	token := p.must("auth/token/create", nil).text("auth.client_token")
	p.root("POST", "transit/random", nil, wire.HeaderTraceparent, sampleTraceparent).ok()
	p.root("POST", "transit/random", nil, wire.HeaderCorrelationID, sampleTraceID).ok()
	p.root("POST", "transit/random", nil, wire.HeaderTraceparent, token, wire.HeaderCorrelationID, token).ok()

	for query, want := range map[string]int{
		"trace_id=" + sampleTraceID:                  1,
		"trace_id=" + strings.ToUpper(sampleTraceID): 1,
		"trace_id=" + sampleTraceparent:              1,
		"trace_id=" + strings.Repeat("1", 32):        0,
		"exclude=trace_id:" + sampleTraceID:          2,
		"correlation_id=[redacted]":                  1,
		"text=" + token[10:30]:                       0,
	} {
		if got := len(searchTraced(p, "operation=transit/random&"+query)); got != want {
			t.Errorf("%s finds %d records, want %d", query, got, want)
		}
	}

	for query, words := range map[string]string{
		"trace_id=abc": "32 hex digits",
		"trace_id=%20": "32 hex digits",
		"correlation_id=0118d59941300f00000001" + strings.Repeat("5e", 36): "resembles",
		"correlation_id=" + token:                    "looks like a token",
		"correlation_id=" + strings.Repeat("x", 257): "longer than 256 bytes",
	} {
		p.send("GET", "/v1/sys/audit/search?"+query, "", wire.HeaderToken, rootToken).
			refused(http.StatusBadRequest, wire.BadRequest, words)
	}
}
