package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

func main() {
	out := flag.String("out", "test/testdata/releases", "the directory of all releases")
	suffix := flag.String("suffix", "", "suffix for the directory name, for a format change between releases")
	flag.Usage = func() { fmt.Fprintln(os.Stderr, "usage: releasedata [--out DIR] [--suffix TEXT] BINARY") }
	flag.Parse()
	if flag.NArg() != 1 {
		flag.Usage()
		os.Exit(2)
	}
	if err := run(flag.Arg(0), *out, *suffix); err != nil {
		fmt.Fprintln(os.Stderr, "releasedata:", err)
		os.Exit(1)
	}
}

// variant describes one data directory to generate: whether it has a raft snapshot, and whether the
// server is finally killed instead of stopped cleanly.
type variant struct {
	name     string
	snapshot bool
	killed   bool
}

func variants() []variant {
	return []variant{{"log", false, true}, {"snapshot", true, false}}
}

func run(binary, out, suffix string) error {
	binary, err := filepath.Abs(binary)
	if err != nil {
		return err
	}
	v, err := versionOf(binary)
	if err != nil {
		return err
	}
	dir := filepath.Join(out, "v"+v+suffix)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for _, variant := range variants() {
		if err := variant.make(binary, v, dir); err != nil {
			return fmt.Errorf("%s: %w", variant.name, err)
		}
	}
	return nil
}

// versionOf returns the binary's version.
func versionOf(binary string) (string, error) {
	out, err := exec.Command(binary, "version", "-o", "json").Output()
	if err != nil {
		return "", fmt.Errorf("%s version: %w", binary, err)
	}
	var info struct {
		Version string `json:"version"`
	}
	if err := json.Unmarshal(out, &info); err != nil || info.Version == "" {
		return "", fmt.Errorf("%s version: no version in %q", binary, out)
	}
	return info.Version, nil
}

// make runs the scenario and archives the resulting directory.
func (v variant) make(binary, version, out string) error {
	dir, err := os.MkdirTemp("", "signet-releasedata-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	d := &server{binary: binary, dir: dir, m: &manifest{Version: version, Made: time.Now().UTC().Truncate(time.Second), Snapshot: v.snapshot}}
	defer d.abandon()
	if err := d.runScenario(v); err != nil {
		return fmt.Errorf("%w\n%s", err, d.log.String())
	}
	text, err := json.MarshalIndent(d.m, "", " ")
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, manifestFile), text, 0o600); err != nil {
		return err
	}
	return pack(filepath.Join(out, v.name+".tar.gz"), dir, manifestFile, "data", "audit")
}
