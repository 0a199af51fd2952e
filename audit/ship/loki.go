package ship

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json"
)

var lokiLabel = regexp.MustCompile(`^[A-Za-z]\w*$`)

const lokiPath = "/loki/api/v1/push"

func lokiKind() kind {
	api := httpAPI{
		name: "Loki (usually 3100), not of Grafana", path: lokiPath, contentType: "application/json",
		scheme: "Bearer", otherLogin: "; Grafana Cloud needs username and password_file instead", post: (*httpTransport).postLoki,
	}
	return kind{name: Loki, settings: basicSettings + "tenant labels", configure: (*Settings).configureLoki, transport: api.transport}
}

func (c *Settings) configureLoki(s *Sink) error {
	s.Tenant, s.Labels = c.Tenant, c.Labels
	found := []error{
		c.configureHTTP(s, func(u *url.URL) error {
			defaultPath(u, lokiPath)
			s.Warning = refuseIf(strings.HasSuffix(u.Path, "/otlp/v1/logs"), "url", "Loki's OpenTelemetry endpoint can't read this sink's format, so the records would be lost; use "+lokiPath)
			return nil
		}),
		refuseIf(!visibleASCII.MatchString(c.Tenant), "tenant", "must contain only ASCII characters, without spaces"),
	}
	for name := range c.Labels {
		if !lokiLabel.MatchString(name) || name == "node" || name == "restamped" {
			found = append(found, settingErrorf("labels", "%q is not allowed as a label name; use only letters, "+
				"digits, and underscores, and avoid the reserved names node and restamped", name))
		}
	}
	return errors.Join(found...)
}

// postLoki sends events to the push API. Loki refuses entries whose time is outside its limits, as
// after a long outage. Such a batch is sent again with the current time, in a stream of its own so
// that it does not move the main stream's limit. The lines keep their true time.
func (t *httpTransport) postLoki(ctx context.Context, events []event) (int, error) {
	reply, err := t.pushLoki(ctx, events, false)
	for _, phrase := range []string{"too far behind", "timestamp too old", "timestamp too new", "out of order"} {
		if err != nil && bytes.Contains(reply, []byte(phrase)) {
			_, err = t.pushLoki(ctx, events, true)
			break
		}
	}
	return 0, err
}

func (t *httpTransport) pushLoki(ctx context.Context, events []event, restamp bool) ([]byte, error) {
	labels := map[string]string{"job": "signet-audit"}
	maps.Copy(labels, t.Labels)
	labels["node"] = events[0].node
	values, now := make([][2]string, len(events)), t.now().UnixNano()
	for i, e := range events {
		at := e.time.UnixNano()
		if restamp {
			at, labels["restamped"] = now+int64(i), "true"
		}
		values[i] = [2]string{strconv.FormatInt(at, 10), string(e.body)}
	}
	body, err := json.Marshal(map[string]any{"streams": []any{map[string]any{"stream": labels, "values": values}}})
	if err != nil {
		return nil, err
	}
	r, err := t.post(ctx, body)
	// Loki answers 260 while it discards a tenant's entries, and a login page answers 200 with text.
	switch {
	case err != nil || r.status == http.StatusNoContent || r.status == http.StatusOK && len(r.body) == 0:
	case r.status == 260:
		err = &httpError{status: r.status, reason: r.quote(r.reason()), advice: "Loki blocks this tenant's ingestion"}
	default:
		err = t.foreignAnswer(r, "Loki responds with 204 when it stores entries, so this receiver may not be Loki")
	}
	return r.body, err
}
