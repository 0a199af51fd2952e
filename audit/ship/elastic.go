package ship

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
)

func elasticKind() kind {
	return kind{name: Elastic, settings: basicSettings + "index", configure: (*Settings).configureElastic, transport: posting((*httpTransport).postElastic)}
}

func (c *Settings) configureElastic(s *Sink) error {
	s.Index, s.ECS = c.Index, s.ECS || c.Format == ""
	err := c.configureHTTP(s, func(u *url.URL) error {
		if defaultPath(u, "/_bulk"); !strings.HasSuffix(u.Path, "/_bulk") {
			return settingErrorf("url", "want no path, or one that ends in /_bulk; the index goes in the field index")
		}
		return refuseIf(u.Path != "/_bulk" && c.Index == "", "url", "has a path before /_bulk, which does not choose the index; set index")
	})
	if c.TokenFile != "" {
		s.Secret = c.readAPIKey
	}
	return errors.Join(err, refuseIf(c.Index != strings.ToLower(c.Index) || strings.ContainsAny(c.Index, `\/*?"<>|,#:%{ `),
		"index", "want the lower-case name of one index or data stream, without patterns"))
}

// readAPIKey also accepts id:api_key, as Beats and Logstash do.
func (c *Settings) readAPIKey() (string, error) {
	key, err := c.readSecret()
	if strings.Contains(key, ":") {
		key = base64.StdEncoding.EncodeToString([]byte(key))
	}
	return key, err
}

// postElastic sends events to the bulk API, which answers 200 even if items fail. A document's id
// is the digest of its line, so a repeat is a harmless conflict. Node and seq would not do: a new
// log uses them again.
func (t *httpTransport) postElastic(ctx context.Context, events []event) (int, error) {
	var body []byte
	index := quote(cmp.Or(t.Index, "logs-signet.audit-default"))
	for _, e := range events {
		body = fmt.Appendf(body, `{"create":{"_index":%s,"_id":%q}}`+"\n{", index, e.sum)
		if !t.ECS {
			body = fmt.Appendf(body, `"@timestamp":%q,`, e.time.Format(time.RFC3339Nano)) // data streams require it
		}
		body = append(append(body, e.body[1:]...), '\n')
	}
	_, reply, err := t.request(ctx, "application/x-ndjson", "ApiKey", body)
	if err != nil {
		return 0, err
	}
	var result struct {
		Items []map[string]bulkItem `json:"items"` // action → result
	}
	if json.Unmarshal(reply, &result) != nil || len(result.Items) != len(events) {
		return 0, errors.New("the response does not have a bulk result for each record; check the url")
	}
	for i, actions := range result.Items {
		item := cmp.Or(actions["create"], actions["index"])
		if item.FailureStore == "used" { // searches of the data stream do not find it
			return i, &httpError{status: item.Status, detail: "it went to the data stream's failure store", item: true, diverted: true}
		}
		if item.Status/100 != 2 && item.Status != http.StatusConflict {
			refusal := &httpError{status: item.Status, item: true}
			if kind := item.Error.Type; len(kind) < 80 && strings.HasSuffix(kind, "_exception") && strings.Trim(kind, "abcdefghijklmnopqrstuvwxyz_") == "" {
				refusal.detail = kind
			}
			return i, refusal
		}
	}
	return len(events), nil
}

type bulkItem struct {
	Status       int    `json:"status"`
	FailureStore string `json:"failure_store"`
	Error        struct {
		Type string `json:"type"`
	} `json:"error"`
}
