package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestUpdateReplacesOneSection(t *testing.T) {
	t.Parallel()
	b := &bench{Command: "./scripts/bench --part failover --update", Failover: []failoverRow{
		{Name: "signing", Signet: outages{30, 9, 12}, Vault: outages{3000, 2000, 4000}},
		{RoundTrip: 80, Name: "writing", Signet: outages{1500}},
	}}
	const before, after = "# Performance\n\n## Operations\n\nkept\n\n## Failover\n\n", "\n\n## Method\n\nkept\n"
	file := filepath.Join(t.TempDir(), "performance.md")
	update := func(old string) (string, error) {
		if err := os.WriteFile(file, []byte(old), 0o600); err != nil {
			t.Fatal(err)
		}
		failure := b.updatePage(file)
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return string(text), failure
	}

	got, err := update(before + "outdated" + after)
	if err != nil || !strings.HasPrefix(got, before) || !strings.HasSuffix(got, after) || strings.Contains(got, "outdated") {
		t.Errorf("%v\n%s", err, got)
	}
	for _, want := range []string{
		"a separate run of `" + b.Command + "`",
		"| loopback | signing | **0.0040** | 12 (9.0 to 30) | 3,000 (2,000 to 4,000) |",
		"| 80 ms | writing | – | 1,500 (1,500 to 1,500) | – |",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in\n%s", want, got)
		}
	}

	got, err = update("# Performance\n" + after)
	if err != nil {
		t.Fatalf("a page without the section: %v", err)
	}
	if !strings.Contains(got, "\n## Failover\n") || !strings.HasSuffix(got, after) {
		t.Errorf("the new section isn't before the method:\n%s", got)
	}

	if got, err := update("# Performance"); err == nil || got != "# Performance" {
		t.Errorf("a page without any section: %v\n%s", err, got)
	}
}
