package api_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

// A device that is enabled during shutdown would never be flushed or stopped.
func TestAStoppingNodeEnablesNoAuditDevice(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	file := filepath.Join(t.TempDir(), "copy.log")
	root.Server.KMS.Mounts.Close()
	resp := root.Post("sys/audit/copy", fmt.Sprintf(`{"type":"file","options":{"file_path":%q}}`, file))
	resp.WantStatus(http.StatusServiceUnavailable)
	resp.WantError(503, wire.Sealed, "").WantMessage("the node is stopping")
	if _, err := os.Stat(file); !os.IsNotExist(err) {
		t.Errorf("the refused request has made the file: %v", err)
	}
}

// hashQuery returns the search parameters that find a value in the records of a key.
func hashQuery(t *testing.T, root *resttest.Client, body string) string {
	t.Helper()
	var hashes []string
	for _, hash := range root.Post("sys/audit-hash", body).WantStatus(200).Data()["hashes"].([]any) {
		hashes = append(hashes, hash.(string))
	}
	return "&hash=" + strings.Join(hashes, ",")
}

func TestMountPathInARecordIsBounded(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	long := strings.Repeat("part/", 1000) + "x"
	root.Delete("sys/mounts/" + long).WantStatus(204)
	root.Get("sys/audit/search?operation=sys/mounts/delete").WantStatus(200).WantBodyOmits(long[:600])
}

// Records outlive their mount, and so must the search for a value in them.
func TestAuditHashesOfFormerMounts(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for _, mount := range []string{"moved", "deleted", "replaced"} {
		root.Post("sys/mounts/"+mount, `{"type":"transit"}`).WantStatus(204)
		root.Post(mount+"/keys/"+mount, nil).WantStatus(200)
		root.Post(mount+"/hmac/"+mount, `{"input":"aGk="}`).WantStatus(200)
	}

	root.Post("sys/remount", `{"from":"moved","to":"elsewhere"}`).WantStatus(200)
	root.Delete("sys/mounts/deleted?grace=0").WantStatus(204)
	root.Delete("sys/mounts/replaced").WantStatus(204)
	root.Post("sys/mounts/replaced", `{"type":"transit"}`).WantStatus(204)

	for name, mount := range map[string]string{"replaced": "", "moved": "moved", "deleted": "deleted"} {
		query := hashQuery(t, root,
			fmt.Sprintf(`{"key":%q,"mount":%q,"operation":"transit/hmac","input":"aGk="}`, name, mount))
		root.Get("sys/audit/search?mount=" + name + query).WantStatus(200).WantBodyContains(name + "/hmac/" + name)
	}

	root.Post("transit/keys/replaced", nil).WantStatus(200)
	root.Post("sys/audit-hash", `{"key":"replaced","input":"aGk="}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("name the mount")
	root.Post("replaced/keys/replaced", nil).WantStatus(200)
	root.Post("sys/audit-hash", `{"key":"replaced/replaced","input":"aGk="}`).
		WantStatus(200).
		WantWarning("2 mounts at this path")
	root.Post("sys/audit-hash", `{"key":"never/k","input":"aGk="}`).WantError(404, wire.UnsupportedPath, "")
}

func TestKeyOfAnUndeletedMountHasNoFormerName(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("sys/mounts/eu", `{"type":"transit"}`).WantStatus(204)
	root.Post("eu/keys/k", nil).WantStatus(200)
	accessor := root.Get("sys/mounts/eu").WantStatus(200).Data()["accessor"]
	root.Delete("sys/mounts/eu").WantStatus(204)
	root.Post(fmt.Sprint("sys/deleted-mounts/", accessor, "/undelete"), nil).WantStatus(204)
	root.Get("sys/audit/inventory").WantStatus(200).WantValueOmits("data.keys", "former_name")
}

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
func searchTraced(root *resttest.Client, query string) []tracedRecord {
	root.T.Helper()
	response := root.Get("sys/audit/search?order=oldest&" + query).WantOK()

	var page struct {
		Data struct{ Records []struct{ Line string } }
	}
	if err := json.Unmarshal(response.Body.Bytes(), &page); err != nil {
		root.T.Fatal(err)
	}

	records := make([]tracedRecord, len(page.Data.Records))
	for i, found := range page.Data.Records {
		if err := json.Unmarshal([]byte(found.Line), &records[i]); err != nil {
			root.T.Fatal(err)
		}
	}
	return records
}

func TestEveryRecordOfARequestHasItsTrace(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.CreateSampleIssuer()
	root.Post("transit/keys/k", fields{"type": "ed25519"}).WantOK()
	limited := root.CreateToken(fields{"policies": "default", "num_uses": 5})
	roleID, secretID := root.CreateAppRole("job", nil)
	input := fields{"input": "AAAA"}
	batch := fields{"batch_input": slices.Repeat([]fields{input}, audit.ChunkItems+1)}

	for _, c := range []struct {
		name, path, token string
		body              fields
		records           int
	}{
		{`a "signature" for Zoë`, "transit/sign/k", resttest.RootToken, input, 1},
		{"write", "transit/keys/new", resttest.RootToken, nil, 2},
		{"batch", "transit/sign/k", resttest.RootToken, batch, 3},
		{"batch of JWTs", "jwt/sign/acme/access", resttest.RootToken, fields{"batch_input": []fields{{"sub": "a"}}}, 2},
		{"bad body", "transit/sign/k", resttest.RootToken, fields{"key_version": "!"}, 1},
		{"denial that counts as a use", "transit/sign/k", limited, input, 3},
		{"login", "auth/approle/login", "", fields{"role_id": roleID, "secret_id": secretID}, 2},
	} {
		response := root.As(c.token).WithHeaders(wire.HeaderTraceparent, sampleTraceparent, wire.HeaderCorrelationID,
			c.name).Post(c.path, c.body)

		records := searchTraced(root, "request_id="+response.Value("request_id"))
		if len(records) != c.records {
			t.Errorf("%s has %d records, want %d", c.name, len(records), c.records)
		}
		for _, r := range records {
			resttest.WantEqual(t, c.name+": trace_id of the "+r.Type, r.Fields.TraceID, sampleTraceID)
			resttest.WantEqual(t, c.name+": correlation_id of the "+r.Type, r.Fields.CorrelationID, c.name)
		}

		if diff := cmp.Diff(records, searchTraced(root, "correlation_id="+url.QueryEscape(c.name))); diff != "" {
			t.Errorf("%s: search by correlation ID (-want +got):\n%s", c.name, diff)
		}
	}
}

func TestSearchByTrace(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	token := root.CreateToken("{}")
	root.WithHeaders(wire.HeaderTraceparent, sampleTraceparent).Post("transit/random", "{}").WantOK()
	root.WithHeaders(wire.HeaderCorrelationID, sampleTraceID).Post("transit/random", "{}").WantOK()
	root.WithHeaders(wire.HeaderTraceparent, token, wire.HeaderCorrelationID, token).Post("transit/random", "{}").
		WantOK()

	for query, want := range map[string]int{
		"trace_id=" + sampleTraceID:                  1,
		"trace_id=" + strings.ToUpper(sampleTraceID): 1,
		"trace_id=" + sampleTraceparent:              1,
		"trace_id=" + strings.Repeat("1", 32):        0,
		"exclude=trace_id:" + sampleTraceID:          2,
		"correlation_id=[redacted]":                  1,
		"text=" + token[10:30]:                       0,
	} {
		if got := len(searchTraced(root, "operation=transit/random&"+query)); got != want {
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
		root.Get("sys/audit/search?"+query).WantError(http.StatusBadRequest, wire.BadRequest, "").WantMessage(words)
	}
}
