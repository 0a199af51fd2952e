package main

import (
	"context"
	"runtime"
	"runtime/debug"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/mod/module"

	"github.com/signet-kms/signet/kms/clock"
)

// version is the release this source is of (semantic versioning), the same in
// `signet version` and in the server's seal status.
const version = "0.5.0" + clock.Build

// buildInfo is what the binary knows of itself.
type buildInfo struct {
	Version  string `json:"version"`
	Commit   string `json:"commit"`   // or the tag that names it; "" if built without version control
	Modified bool   `json:"modified"` // the checkout had changes beyond the commit
	Time     string `json:"time"`     // of the commit, RFC 3339
	Go       string `json:"go"`
	Platform string `json:"platform"`
}

// build reads what the Go toolchain has stamped into the binary.
func build() buildInfo {
	out := buildInfo{Version: version, Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH}
	if info, ok := debug.ReadBuildInfo(); ok {
		out.from(info)
	}
	return out
}

// from takes the commit out of the settings, where the build was in a checkout, and
// out of the module's version, where `go install …@version` made it.
func (b *buildInfo) from(info *debug.BuildInfo) {
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			b.Commit = s.Value
		case "vcs.time":
			b.Time = s.Value
		case "vcs.modified":
			b.Modified = s.Value == "true"
		}
	}
	of := info.Main.Version
	if b.Commit != "" || !strings.HasPrefix(of, "v") { // "(devel)"
		return
	}
	b.Commit = of
	if rev, err := module.PseudoVersionRev(of); err == nil {
		b.Commit = rev
	}
	if at, err := module.PseudoVersionTime(of); err == nil {
		b.Time = at.Format(time.RFC3339)
	}
}

// buildDate returns the time of the commit the binary was built from, RFC 3339,
// "" if built without version control. A time of compilation would make builds
// differ that are otherwise the same.
func buildDate() string { return build().Time }

func newVersionCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{Use: "version", Short: "print version, commit and Go version", Args: exactly()}
	return c.printing(cmd, func(context.Context, []string) error {
		b := build()
		commit := b.Commit
		if b.Modified {
			commit += " (modified)"
		}
		return c.emit(b, columns(
			row{"signet", b.Version}, row{"commit", commit}, row{"time", b.Time}, row{"go", b.Go}, row{"platform", b.Platform},
		))
	})
}
