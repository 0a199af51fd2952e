package ship

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
)

const (
	bulkPath = "/_bulk"

	adviceWriteBlock = "the index or cluster is blocked for writes, " +
		"for example by a full disk or a lifecycle policy; remove the block"
	adviceMapping = "the record doesn't match the index's mapping; " +
		"install the index template from docs/security/audit-shipping.md, and then roll over the data stream or set a new index"
)

func elasticKind() kind {
	api := httpAPI{
		name: "Elasticsearch or OpenSearch (usually 9200), not of Kibana or Dashboards", path: bulkPath, contentType: "application/x-ndjson",
		scheme: "ApiKey", otherLogin: "; OpenSearch needs username and password_file instead", post: (*httpTransport).postElastic,
	}
	return kind{name: Elastic, settings: basicSettings + "index", configure: (*Settings).configureElastic, transport: api.transport}
}

func (c *Settings) configureElastic(s *Sink) error {
	s.Index, s.ECS = c.Index, s.ECS || c.Format == ""
	err := c.configureHTTP(s, func(u *url.URL) error {
		if defaultPath(u, bulkPath); !strings.HasSuffix(u.Path, bulkPath) {
			return settingErrorf("url", "must have no path, or a path that ends in /_bulk; use the address of the search API, "+
				"not of Kibana or Dashboards, and name the index in the index setting")
		}
		for strings.HasSuffix(u.Path, bulkPath+bulkPath) {
			u.Path = strings.TrimSuffix(u.Path, bulkPath)
		}
		return refuseIf(u.Path != bulkPath && c.Index == "", "url", "the path before /_bulk doesn't select the index; set index to its name instead")
	})
	if c.TokenFile != "" {
		s.Secret = c.readAPIKey
	}
	return errors.Join(err, refuseIf(c.Index != strings.ToLower(c.Index) || strings.ContainsAny(c.Index, `\/*?"<>|,#:%{ `),
		"index", "must be the lowercase name of one index or data stream, without wildcards"))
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
	index := cmp.Or(t.Index, "logs-signet.audit-default")
	if !t.hasIndex {
		t.createIndex(ctx, index)
	}
	var body []byte
	for _, e := range events {
		body = fmt.Appendf(body, `{"create":{"_index":%s,"_id":%q}}`+"\n{", quote(index), e.sum)
		if !t.ECS {
			body = fmt.Appendf(body, `"@timestamp":%q,`, e.time.Format(time.RFC3339Nano)) // data streams require it
		}
		body = append(append(body, e.body[1:]...), '\n')
	}
	r, err := t.post(ctx, body)
	if err != nil {
		return 0, err
	}
	var result struct {
		Items []map[string]bulkItem `json:"items"` // action → result
	}
	if json.Unmarshal(r.body, &result) != nil || len(result.Items) != len(events) {
		return 0, t.foreignAnswer(r, "the response does not have a bulk result for each record")
	}
	for i, actions := range result.Items {
		item, ok := actions["create"]
		if !ok {
			item = actions["index"]
		}
		if item.FailureStore == "used" { // searches of the data stream do not find it
			return i, &httpError{status: item.Status, reason: "the receiver put the record into the data stream's failure store", advice: "look up the cause in the failure store; usually " + adviceMapping, item: true, diverted: true}
		}
		if item.Status/100 != 2 && item.Status != http.StatusConflict {
			return i, t.itemRefusal(r, item)
		}
		t.hasIndex = true
	}
	return len(events), nil
}

type bulkItem struct {
	Status       int    `json:"status"`
	FailureStore string `json:"failure_store"`
	Error        any    `json:"error"`
}

// mappingFault matches the errors of Elasticsearch and OpenSearch for a field that does not fit.
var mappingFault = regexp.MustCompile(`^(mapper_|document_parsing|strict_dynamic_mapping)|^illegal_argument.*(mapper|mapping|total fields|immense term)`)

func (t *httpTransport) itemRefusal(r response, item bulkItem) *httpError {
	reason := reasonIn(item.Error)
	e := &httpError{status: item.Status, reason: r.quote(reason), advice: t.adviceFor(item.Status), item: true}
	switch kind, _, _ := strings.Cut(reason, ":"); {
	case kind == "cluster_block_exception":
		e.advice, e.setup = adviceWriteBlock, true
	case kind == "index_not_found_exception" || kind == "index_closed_exception" || kind == "invalid_index_name_exception":
		e.advice, e.setup = "create or open the index, or set another index", true
	case mappingFault.MatchString(reason):
		e.advice = adviceMapping
	}
	return e
}

// createIndex creates the index as the first bulk request would, but without date detection. With
// that, a first key named 2026-10 makes its field a date, and the index rejects all other keys.
//
// The answer is ignored. It is a refusal if the index exists, if a template makes it a data stream,
// or if the sink may only write; and the bulk request meets any other fault too.
func (t *httpTransport) createIndex(ctx context.Context, index string) {
	// A url with a query is left alone: with a pipeline or require_alias, there may have to be no such index.
	if base, ok := strings.CutSuffix(t.Target, bulkPath); ok {
		_, _ = t.request(ctx, http.MethodPut, base+"/"+url.PathEscape(index), "application/json", []byte(`{"mappings":{"date_detection":false}}`))
	}
}
