package ship

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/signet-kms/signet/audit"
)

func TestElasticItemErrors(t *testing.T) {
	f := setup(t, audit.Options{})
	var stored buffer // the action lines, which have the ids
	var refusal atomic.Int64
	url, _ := serve(t, func(body string, _ http.Header) (int, string) {
		var items []string
		for lines := strings.SplitAfter(body, "\n"); len(lines) > 1; lines = lines[2:] {
			status := int64(201)
			switch {
			case !strings.HasPrefix(lines[1], `{"@timestamp":"`):
				status = 400
			case strings.Contains(stored.String(), lines[0]):
				status = 409
			case strings.Contains(lines[1], "poison") && refusal.Load() != 0:
				status = refusal.Load()
			default:
				stored.Write([]byte(lines[0]))
			}
			items = append(items, fmt.Sprintf(`{"create":{"status":%d,"error":{"type":"some_exception"}}}`, status))
		}
		return 200, `{"items":[` + strings.Join(items, ",") + "]}"
	})
	f.add(1, "poison")
	f.add(3, "k")
	f.prepare(Sink{Kind: Elastic, Target: url})
	refusal.Store(429)
	f.wantFailure("status 429")
	refusal.Store(400)
	f.wantFailure("record 2 is rejected: status 400 (some_exception)")
	equal(t, f.confirmed.seq, 1)
	refusal.Store(0)
	must(t, f.drive())
	equal(t, strings.Count(stored.String(), "\n"), int(f.log.Committed()))
}

func TestElasticFailureStoreIsARejection(t *testing.T) {
	f := setup(t, audit.Options{})
	url, _ := serve(t, func(string, http.Header) (int, string) {
		return 200, `{"errors":false,"items":[{"create":{"status":201}},{"create":{"status":201,"failure_store":"used"}}]}`
	})
	f.prepare(Sink{Kind: Elastic, Target: url})
	must(t, f.restore(t.Context()))
	f.wantFailure("record 2 is rejected")
	equal(t, f.confirmed.seq, 1)
}

func TestElasticItemsNameTheCause(t *testing.T) {
	t.Parallel()
	const template = "index template"
	for _, c := range []struct {
		status               int
		kind, reason, advice string
	}{
		{400, "mapper_parsing_exception", "failed to parse field [signet.key] of type [date]", template},
		{400, "document_parsing_exception", "[1:9] failed to parse field [url.path] of type [date]", template},
		{400, "strict_dynamic_mapping_exception", "dynamic introduction of [signet] is not allowed", template},
		{400, "illegal_argument_exception", "Limit of total fields [10] has been exceeded", template},
		{400, "illegal_argument_exception", "pipeline with id [p] does not exist", "correct the receiver"},
		{403, "cluster_block_exception", "index [a] blocked by: [FORBIDDEN/8/index write (api)];", "remove the block"},
		{429, "cluster_block_exception", "disk usage exceeded flood-stage watermark", "remove the block"},
		{403, "security_exception", "no permissions for [indices:data/write/bulk]", "credentials"},
		{404, "index_not_found_exception", "no such index [a]", "create or open the index"},
		{400, "index_closed_exception", "closed", "create or open the index"},
	} {
		t.Run(c.kind, func(t *testing.T) {
			f := setup(t, audit.Options{})
			url, _ := serve(t, func(body string, _ http.Header) (int, string) {
				return 200, bulkReply(body, func(int, string) string {
					return fmt.Sprintf(`"status":%d,"error":{"type":%q,"reason":%q}`, c.status, c.kind, c.reason)
				})
			})
			f.prepare(Sink{Kind: Elastic, Target: url})
			f.wantFailure(fmt.Sprintf("status %d (%s: %s); ", c.status, c.kind, c.reason))
			f.wantFailure(c.advice)
			equal(t, strings.Contains(f.messages.String(), "credentials"), c.kind == "security_exception")
			equal(t, strings.Contains(f.messages.String(), "on_reject"), strings.HasPrefix(c.reason, "pipeline"))
		})
	}
}

func TestElasticItemsWithA429ShrinkRequests(t *testing.T) {
	f := setup(t, audit.Options{})
	url, _ := serve(t, func(body string, _ http.Header) (int, string) {
		return 200, bulkReply(body, func(i int, _ string) string {
			if len(body) > 10_000 && i >= 2 {
				return `"status":429`
			}
			return `"status":201`
		})
	})
	f.add(300, "k")
	f.prepare(Sink{Kind: Elastic, Target: url})
	must(t, f.drive())
	equal(t, f.transport.(*httpTransport).maxBytes < 20_000, true)
}

func TestElasticCreatesItsIndexWithoutDateDetection(t *testing.T) {
	t.Parallel()
	const create = `PUT /es/audit {"mappings":{"date_detection":false}};`
	for query, want := range map[string]string{"": create, "?require_alias=true": ""} {
		t.Run(query, func(t *testing.T) {
			f := setup(t, audit.Options{})
			var others buffer
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if body, _ := io.ReadAll(r.Body); r.URL.Path == "/es/_bulk" {
					io.WriteString(w, bulkReply(string(body), func(int, string) string { return `"status":201` }))
				} else {
					fmt.Fprintf(&others, "%s %s %s;", r.Method, r.URL.Path, body)
					w.WriteHeader(http.StatusForbidden)
				}
			}))
			t.Cleanup(server.Close)
			f.prepare(Sink{Kind: Elastic, Target: server.URL + "/es/_bulk" + query, Index: "audit"})
			for range 2 {
				f.add(1, "k")
				must(t, f.drive())
			}
			equal(t, others.String(), want)
		})
	}
}

// The template has exactly the fields that the sink can write, each with a type that takes its values.
func TestIndexTemplateHasEveryField(t *testing.T) {
	f := setup(t, audit.Options{})
	var record audit.Record
	fill(reflect.ValueOf(&record).Elem())
	record.Remote, record.Detail = "::1", strings.Repeat("truncated", audit.MaxRecord)
	must(t, f.log.Append(&record))
	var document any
	must(t, json.Unmarshal(toECS([]byte(f.text(record.Seq)), event{}), &document))
	written := map[string]string{}
	addTypes(written, "", document)
	written["@timestamp"], written["source.ip"] = "date", "ip"

	text, err := os.ReadFile("../../docs/examples/index-template.json")
	must(t, err)
	var file struct {
		Template struct {
			Mappings struct {
				Properties map[string]struct{ Type string }
			}
		}
	}
	must(t, json.Unmarshal(text, &file))
	mapped := file.Template.Mappings.Properties
	for name, want := range written {
		if got := mapped[name].Type; got != want {
			t.Errorf("the template has %s as %q, want %q", name, got, want)
		}
		delete(mapped, name)
	}
	equal(t, fmt.Sprint(mapped), "map[]")
}

// fill gives every exported field a value that is not omitted.
func fill(v reflect.Value) {
	switch {
	case !v.CanSet():
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i))
		}
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem())
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0))
	case v.Kind() == reflect.Map:
		v.Set(reflect.ValueOf(map[string]string{"a": "b"}))
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.Kind() == reflect.String:
		v.SetString("a")
	default:
		v.Set(reflect.ValueOf(1_000_000).Convert(v.Type()))
	}
}

// addTypes adds the index's type for each field of a JSON value.
func addTypes(types map[string]string, name string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for member, value := range value {
			addTypes(types, strings.TrimPrefix(name+"."+member, "."), value)
		}
	case []any:
		addTypes(types, name, value[0])
	case bool:
		types[name] = "boolean"
	case float64:
		types[name] = "long"
	default:
		types[name] = "keyword"
	}
}
