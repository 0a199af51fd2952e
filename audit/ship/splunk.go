package ship

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"github.com/go-json-experiment/json"
)

const splunkPath = "/services/collector/event"

// splunkIndex matches what can name an index. Splunk may drop the events of any other in silence.
var splunkIndex = regexp.MustCompile(`^[\w.-]*$`)

func splunkKind() kind {
	api := httpAPI{
		name: "the HTTP Event Collector (usually 8088), not of Splunk Web", path: splunkPath, contentType: "application/json",
		scheme: "Splunk", otherLogin: "; it must be a token of the HTTP Event Collector", post: (*httpTransport).postSplunk,
	}
	return kind{name: Splunk, settings: httpSettings + "index", configure: (*Settings).configureSplunk, transport: api.transport}
}

func (c *Settings) configureSplunk(s *Sink) error {
	s.Index = strings.TrimSpace(c.Index)
	err := c.configureHTTP(s, func(u *url.URL) error {
		defaultPath(u, splunkPath)
		return refuseIf(strings.Contains(u.Path, "/collector/raw"),
			"url", "the raw endpoint would ignore the time and index of records; use "+splunkPath)
	})
	s.Warning = refuseIf(!splunkIndex.MatchString(s.Index), "index", "should be the name of one index, with only letters, "+
		"digits, hyphens, and underscores; otherwise Splunk may drop the records")
	return errors.Join(err, refuseIf(c.TokenFile == "", "token_file", "is required; set it to a file that contains the HTTP Event Collector's token"))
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
	r, err := t.post(ctx, body)
	result := struct {
		Code int `json:"code"`
	}{-1}
	_ = json.Unmarshal(r.body, &result) // any other body leaves the code at -1
	if err == nil {
		switch result.Code {
		case 0, 24, 25: // the last two warn of a queue that is filling
			return 0, nil
		case 17:
			return 0, t.foreignAnswer(r, "the response came from the collector's health check")
		}
		return 0, t.foreignAnswer(r, "the response doesn't confirm that an HTTP Event Collector accepted the events")
	}
	if refusal, ok := errors.AsType[*httpError](err); ok && result.Code >= 0 {
		refusal.reason = strings.TrimSuffix(fmt.Sprintf("HEC code %d: %s", result.Code, refusal.reason), ": ")
		switch result.Code {
		case 7:
			refusal.advice, refusal.setup = "the token may not write to this index; check index and the token's allowed indexes", true
		case 10, 28: // Splunk Enterprise, Splunk Cloud
			refusal.advice, refusal.setup = "turn off indexer acknowledgment for this token", true
		}
	}
	return 0, err
}
