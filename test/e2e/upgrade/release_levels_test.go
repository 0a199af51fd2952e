package upgrade_test

import (
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"golang.org/x/mod/semver"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// The table of feature levels must agree with the data that the releases really wrote.
func TestReleaseDataMatchesTheFeatureLevels(t *testing.T) {
	t.Parallel()

	dirs, err := filepath.Glob(filepath.Join("..", "..", "testdata", "releases", "v*"))
	if err != nil {
		t.Fatal(err)
	}

	hasData := map[uint64]bool{}
	for _, dir := range dirs {
		level := storedLevel(t, filepath.Join(dir, "log.tar.gz"))
		hasData[level] = true

		name := filepath.Base(dir)
		t.Run(name, func(t *testing.T) { checkLevelOfData(t, name, level) })
	}

	// The newest level gets its data with its release, at the latest.
	for _, level := range feature.Levels()[:feature.Newest-1] {
		if !hasData[level.Number] {
			t.Errorf("test/testdata/releases has no data of level %d (release %s)", level.Number, level.Release)
		}
	}
}

// dataName matches the name of a directory of release data. Its groups are the version, -dev, and the level.
var dataName = regexp.MustCompile(`^(v\d+\.\d+\.\d+)(-dev)?(?:-level(\d+))?`)

func checkLevelOfData(t *testing.T, name string, level uint64) {
	t.Helper()
	if name == "v0.5.0" { // an early build, from before the directories had suffixes
		name = "v0.5.0-level2"
	}

	parts := dataName.FindStringSubmatch(name)
	if parts == nil {
		t.Fatal("the directory's name doesn't begin with a version")
	}
	version := parts[1]
	isDevelopment := parts[2] != ""
	namedLevel := parts[3]

	if namedLevel != "" && namedLevel != strconv.FormatUint(level, 10) {
		t.Errorf("the data is at level %d, but its directory is named after level %s", level, namedLevel)
	}

	highest := highestLevelOf(version)
	isRelease := name == version
	if isRelease && level != highest {
		t.Errorf("the data is at level %d, but the table gives release %s level %d", level, version, highest)
	}
	if isDevelopment && level > highest {
		t.Errorf("the data is at level %d, but the table gives release %s only level %d", level, version, highest)
	}
}

// highestLevelOf returns the highest level that the table gives to a version, such as "v0.6.0".
func highestLevelOf(version string) (highest uint64) {
	for _, level := range feature.Levels() {
		if semver.Compare("v"+level.Release, version) <= 0 {
			highest = level.Number
		}
	}
	return highest
}

// memberListLevel matches the level at the end of a member list, which a Raft log contains in plaintext.
var memberListLevel = regexp.MustCompile(`\}\],"level":(\d+)\}`)

// storedLevel returns the feature level of an archive's cluster. It doesn't start a server, which would raise the
// level.
func storedLevel(t *testing.T, archive string) uint64 {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "release")
	unpack(t, archive, dir)

	match := memberListLevel.FindSubmatch(fixture.ReadFile(t, filepath.Join(dir, "data", "raft", "raft.db")))
	if match == nil {
		return 0 // releases up to 0.3.0 had no levels
	}

	level, err := strconv.ParseUint(string(match[1]), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return level
}
