package ship

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/go-json-experiment/json"
)

func splunkKind() kind {
	return kind{name: Splunk, settings: httpSettings + "index", configure: (*Settings).configureSplunk, transport: posting((*httpTransport).postSplunk)}
}

func (c *Settings) configureSplunk(s *Sink) error {
	s.Index = c.Index
	err := c.configureHTTP(s, func(u *url.URL) error {
		defaultPath(u, "/services/collector/event")
		return refuseIf(strings.Contains(u.Path, "/collector/raw"),
			"url", "the raw endpoint would ignore the time and index of records; use /services/collector/event")
	})
	return errors.Join(err, refuseIf(c.TokenFile == "", "token_file", "is required: a file with the collector's token"))
}

// postSplunk sends events to the HTTP Event Collector's JSON endpoint.
func (t *httpTransport) postSplunk(ctx context.Context, events []event) (int, error) {
	var body []byte
	index := ""
	if t.Index != "" {
		index = `"index":` + quote(t.Index) + ","
	}
	for _, e := range events {
		body = fmt.Appendf(body, `{"time":%d.%06d,"host":%s,"source":"signet","sourcetype":"signet:audit",%s"event":%s}`+"\n",
			e.time.Unix(), e.time.Nanosecond()/1000, quote(e.node), index, e.body)
	}
	_, reply, err := t.request(ctx, "application/json", "Splunk", body)
	var result struct {
		Code *int `json:"code"`
	}
	if json.Unmarshal(reply, &result) != nil || result.Code == nil {
		if err == nil {
			err = errors.New("the response is not that of an HTTP Event Collector; check the url")
		}
		return 0, err
	}
	if *result.Code == 17 {
		return 0, errors.New("the response is that of the collector's health check; check the url")
	}
	refusal, ok := errors.AsType[*httpError](err)
	if !ok {
		return 0, err // a 2xx can have a code other than 0, which warns of a queue that is filling
	}
	refusal.detail = fmt.Sprintf("HEC code %d", *result.Code)
	switch *result.Code {
	case 7:
		refusal.detail, refusal.setup = "the token may not write to this index", true
	case 10, 28: // Splunk Enterprise, Splunk Cloud
		refusal.detail, refusal.setup = "turn off indexer acknowledgment for this token", true
	}
	return 0, refusal
}
