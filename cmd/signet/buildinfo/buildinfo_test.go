package buildinfo

import (
	"os"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"

	"golang.org/x/mod/semver"

	"github.com/signet-kms/signet/kms/state/feature"
)

// A build with unreleased changes must not report the version of a release, or an operator could not
// tell a patched node from a vulnerable one.
func TestVersionMatchesChangelog(t *testing.T) {
	t.Parallel()
	changelog, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	unreleased := regexp.MustCompile(`(?mi)^## unreleased`).Match(changelog)
	newest := string(regexp.MustCompile(`(?m)^## (\d\S*)`).FindSubmatch(changelog)[1])
	switch next, dev := strings.CutSuffix(Version, "-dev"); {
	case dev != unreleased:
		t.Errorf("the version is %s, but it must end in -dev exactly when CHANGELOG.md has an Unreleased section", Version)
	case dev && semver.Compare("v"+next, "v"+newest) <= 0:
		t.Errorf("the version is %s, but %s is already released", Version, newest)
	case !dev && Version != newest:
		t.Errorf("the version is %s, but the newest release in CHANGELOG.md is %s", Version, newest)
	}
}

// A feature level belongs to an earlier release, or to the one that this build is or will become.
func TestFeatureLevelsNameRealReleases(t *testing.T) {
	t.Parallel()
	changelog, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}

	known := map[string]bool{strings.TrimSuffix(Version, "-dev"): true}
	for _, heading := range regexp.MustCompile(`(?m)^## (\d\S*)`).FindAllSubmatch(changelog, -1) {
		known[string(heading[1])] = true
	}

	for _, level := range feature.Levels() {
		if !known[level.Release] {
			t.Errorf("feature level %d names release %s, which isn't in CHANGELOG.md, and this build is %s",
				level.Number, level.Release, Version)
		}
	}
}

// signet version finds the commit for each way of building the binary.
func TestCommitOfTheBuild(t *testing.T) {
	t.Parallel()
	checkout := []debug.BuildSetting{
		{Key: "vcs.revision", Value: "0a346713c5fe0000000000000000000000000000"}, {Key: "vcs.time", Value: "2026-12-24T10:00:00Z"}, {Key: "vcs.modified", Value: "true"},
	}
	for _, c := range []struct {
		name     string
		module   string
		settings []debug.BuildSetting
		want     buildInfo
	}{
		{"a checkout", "v0.5.1-0.20261224100000-0a346713c5fe+dirty", checkout, buildInfo{Commit: "0a346713c5fe0000000000000000000000000000", Time: "2026-12-24T10:00:00Z", Modified: true}},
		{"go install of a tag", "v0.5.0", nil, buildInfo{Commit: "v0.5.0"}},
		{"go install of a branch", "v0.5.1-0.20261224100000-0a346713c5fe", nil, buildInfo{Commit: "0a346713c5fe", Time: "2026-12-24T10:00:00Z"}},
		{"an archive of the source", "(devel)", nil, buildInfo{}},
	} {
		var have buildInfo
		have.from(&debug.BuildInfo{Main: debug.Module{Version: c.module}, Settings: c.settings})
		if have != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, have, c.want)
		}
	}
}
