package ship

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
)

func TestSinkCredentialsAsPeopleSaveThem(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "secret")
	for content, want := range map[string][2]string{ // as a token and as a password; "" if refused
		"\ufeffYQ==\r\n":                 {"YQ==", "YQ=="},
		"\xff\xfea\x00b\x00\r\x00\n\x00": {"ab", "ab"},
		"\"ab\" \n":                      {"ab", `"ab" `},
		"Authorization: Splunk ab":       {"ab", "Authorization: Splunk ab"},
		"Splunk \n":                      {"", "Splunk "},
		"\u200bab\u00a0\n":               {"ab", "\u200bab\u00a0"},
		"`ApiKey\u00a0a\u2011\u200eb`":   {"a-b", "`ApiKey\u00a0a\u2011\u200eb`"},
		"Basic YTpi":                     {"", "Basic YTpi"},
		"\"bearer ab\"":                  {"ab", `"bearer ab"`},
		"a b":                            {"", "a b"},
		"a\nb":                           {},
		"\n":                             {},
	} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		for i, b := range []Settings{{TokenFile: file}, {PasswordFile: file}} {
			if got, err := b.readSecret(); got != want[i] || (err != nil) != (got == "") {
				t.Errorf("%q: %q, %v", content, got, err)
			}
		}
	}
}

func TestTokenSavedWithItsHeader(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "secret")
	for content, want := range map[string]string{"x-api-key: Token ab\n": "Token ab", "id:ab": "id:ab"} {
		must(t, os.WriteFile(file, []byte(content), 0o600))
		got, err := (&Settings{TokenFile: file, TokenHeader: "X-Api-Key"}).readSecret()
		must(t, err)
		equal(t, got, want)
	}
}

// A receiver could answer these with success and store nothing.
func TestSettingsThatWouldLoseRecords(t *testing.T) {
	t.Parallel()
	s, err := Configure(Loki, Settings{URL: "https://localhost/otlp/v1/logs/"}, nil, Host{})
	must(t, err) // a node with this configuration has always started
	contains(t, fmt.Sprint(s.Warning), "use /loki/api/v1/push")
	for index, want := range map[string]string{"index=main": "one index", "main,security": "one index", " security ": "<nil>"} {
		s, err := Configure(Splunk, Settings{URL: "https://localhost", TokenFile: "t", Index: index}, nil, Host{})
		must(t, err)
		contains(t, fmt.Sprint(s.Warning), want)
		equal(t, s.Index, strings.TrimSpace(index))
	}
}

func TestElasticKeyAsBeatsWritesIt(t *testing.T) {
	t.Parallel()
	b := Settings{URL: "https://localhost", TokenFile: filepath.Join(t.TempDir(), "secret")}
	s, err := Configure(Elastic, b, nil, Host{})
	if err != nil {
		t.Fatal(err)
	}
	for _, content := range []string{"id:key\n", "ApiKey aWQ6a2V5\n"} {
		if err := os.WriteFile(b.TokenFile, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := s.Secret(); got != "aWQ6a2V5" {
			t.Errorf("%q: %q, %v", content, got, err)
		}
	}
}

func TestSinkTargetsAsPeopleTypeThem(t *testing.T) {
	t.Parallel()
	home, err := os.UserHomeDir()
	if err != nil {
		t.Skip(err)
	}
	for want, b := range map[string]struct {
		kind string
		Settings
	}{
		"localhost:6514":          {"syslog", Settings{Address: " localhost "}},
		"[::1]:514":               {"syslog", Settings{Address: "[::1]", TLSDisable: true}},
		"http://[::1]:81/in/?a=b": {"http", Settings{URL: "http://[::1]:81/in/?a=b"}},
		"https://localhost/services/collector/event": {"splunk", Settings{URL: "HTTPS://localhost/", TokenFile: "t"}},
		"https://localhost/services/collector":       {"splunk", Settings{URL: "https://localhost/services/collector", TokenFile: "t"}},
		"https://localhost/_bulk?pipeline=p":         {"elastic", Settings{URL: "https://localhost?pipeline=p"}},
		"https://localhost/_bulk":                    {"elastic", Settings{URL: "https://localhost/_bulk/"}},
		"https://localhost:1/_bulk":                  {"elastic", Settings{URL: "https://localhost:1//_bulk/_bulk"}},
		"https://localhost:1/loki/api/v1/push":       {"loki", Settings{URL: "https://localhost:1//loki/api/v1/push"}},
		"https://localhost/loki/api/v1/push":         {"loki", Settings{URL: "https://localhost/loki/api/v1/push/"}},
		resolvePath(home + "/out"):                   {"file", Settings{Path: "~/out"}},
	} {
		if s, err := Configure(b.kind, b.Settings, nil, Host{}); err != nil || s.Target != want {
			t.Errorf("got %q, %v; want %q", s.Target, err, want)
		}
	}
}

func TestUnknownKindGetsNoTransport(t *testing.T) {
	t.Parallel()
	_, err := New(nil, Options{Audit: audit.Options{Dir: t.TempDir()}, Sinks: []Sink{{Kind: "kafka"}}})
	if want := `sink: type "kafka" is unknown; use syslog, http, splunk, elastic, loki, file or stdout`; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
