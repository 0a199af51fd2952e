//go:build linux || darwin

package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestJSONMeansTheSameAsHCL(t *testing.T) {
	t.Parallel()
	want, err := readConfig(t, strings.ReplaceAll(`cluster_name = "${PATH}";ui = false;cluster_addr = "https://n1"
enable_unauthenticated_access = ["rekey"]
listener "tcp" {;cluster_address = "0.0.0.0:8201";tls_disable = true;max_connections = 100;}
snapshots {}
audit {;sink "stdout" {};sink "loki" {;url = "https://127.0.0.1:1";labels = { a = "b" };};}
raft {;retry_join {;leader_api_addr = "https://n1";join_token_file = "t";};retry_join {;leader_api_addr = "https://n2";join_token_file = "t";};}`, ";", "\n"))
	noErrors(t, err)
	const (
		top      = "\ufeff" + ` {"//": "a comment", "cluster_name": "${PATH}", "ui": "false", "cluster_addr": "https:\/\/n1", "enable_unauthenticated_access": ["rekey"], "alarms": null,`
		listener = `{"tcp": {"cluster_address": "0.0.0.0:8201", "tls_disable": 1, "max_connections": 100}}`
		loki     = `"loki": {"url": "https://127.0.0.1:1", "labels": {"a": "b"}}`
		n1, n2   = `{"leader_api_addr": "https://n1", "join_token_file": "t"}`, `{"leader_api_addr": "https://n2", "join_token_file": "t"}`
	)
	for _, text := range []string{
		top + `"listener": ` + listener + `, "snapshots": {}, "audit": {"sink": {"stdout": {}, ` + loki + `}}, "raft": {"retry_join": [` + n1 + "," + n2 + `]}}`,
		top + `"listener": [` + listener + `], "snapshots": [{}], "audit": [{"sink": [{"stdout": [{}]}, {` + loki + `}]}], "raft": {"retry_join": ` + n1 + `, "retry_join": ` + n2 + `}}`,
	} {
		got, err := readConfig(t, text)
		noErrors(t, err)
		if differ := want.needsRestart(got); differ != nil || got.warnings != nil {
			t.Errorf("%s: differs in %v; warnings: %v", text, differ, got.warnings)
		}
	}
}

func TestJSONErrorsNameTheCause(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`{"node_id": "${PATH}",}`:                         "trailing comma",
		`{"node_id": hunter}`:                             "needs quotes",
		`{"ui": true} {"ui": false}`:                      "extraneous data",
		"{\"node_id\": \u201ca\u201d}":                    "typographic",
		`{"ui": true,;"ui": false}`:                       `:2: duplicate argument; "ui" is already set on line 1`,
		`{;"node_id": "${NOT_SET}"}`:                      ":2: node_id: no value",
		`{"node_id": "${A:-b}"}`:                          "not expanded",
		`{;;"log_level": "loud"}`:                         ":3: log_level: ",
		`{"node_id": {"a": 1}}`:                           "string required",
		`{"storage": {"raft": {"path": "d"}}}`:            "always uses Raft",
		`{"listener": {"tcp": {;"ui": true}}}`:            ":2: unsupported argument; ui belongs at the top level, not in the listener block",
		`{"listener": {"address": "127.0.0.1:1"}}`:        `"listener": {"tcp": {`,
		`{"listener": {}}`:                                `"listener": {"tcp": {`,
		`{"audit": true}`:                                 "write an object",
		`{"audit": [{}, {}]}`:                             "duplicate audit block",
		`{"seal": {"awskms": {"region": "x"}}}`:           "exec, which reaches a cloud KMS",
		`{"audit": {"sink": {"http": {;"url": "x"}}}}`:    ":2: url: ",
		`{"audit": {"witness": {"w": {;"colour": "x"}}}}`: ":2: unsupported argument",
	} {
		if _, err := readConfig(t, strings.ReplaceAll(text, ";", "\n")); !strings.Contains(fmt.Sprint(flattenErrors(err)), want) || strings.Contains(err.Error(), "hunter") {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func TestConfigurationHasLimits(t *testing.T) {
	t.Parallel()
	loops := strings.Repeat("%{for a in [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]}", 9) + strings.Repeat("%{endfor}", 9)
	for text, want := range map[string]string{
		"\nnode_id = " + strings.Repeat("[", 30000):             ":2: limit exceeded; brackets and templates are nested more than 64",
		"\nnode_id = " + strings.Repeat("!", 30000) + "true":    ":2: limit exceeded; the block that begins here has more than 10000",
		"\nnode_id = 1e999999999":                               ":2: limit exceeded; a number has",
		"\nnode_id = \"" + loops + `"`:                          ":2: limit exceeded; expressions produce more than 16 MiB",
		"{\n\"node_id\": " + strings.Repeat("[", 30000):         ":2: limit exceeded; brackets and templates are nested more than 64",
		"{\n\"node_id\": \"${" + strings.Repeat("(", 99) + `"}`: ":2: limit exceeded; brackets and templates are nested more than 64",
		"{\n\"node_id\": \"" + loops + `"}`:                     ":2: limit exceeded; expressions produce more than 16 MiB",
		strings.Repeat("\n", maxConfigSize+1):                   "over the limit of 1 MiB",
	} {
		if _, err := readConfig(t, text); !strings.Contains(fmt.Sprint(flattenErrors(err)), want) {
			t.Errorf("%.60q: %.300v, want %q", text, err, want)
		}
	}
}
