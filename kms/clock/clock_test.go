//go:build !signet_testhook

package clock

import (
	"bytes"
	"go/build"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/testtier"
)

const variable = "SIGNET_TESTCLOCK"

// A build without the signet_testhook tag ignores SIGNET_TESTCLOCK, and none of its code names the
// variable.
func TestNormalBuildIgnoresTestClock(t *testing.T) {
	file := filepath.Join(t.TempDir(), "clock")
	if err := os.WriteFile(file, []byte("1h"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv(variable, file)
	if off := time.Until(Now()).Abs(); off > time.Minute {
		t.Errorf("the clock was set by %v", off)
	}
	if Build != "" {
		t.Errorf("an ordinary build is called %q", Build)
	}
	pkg, err := build.ImportDir(".", 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range pkg.GoFiles {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if bytes.Contains(source, []byte(`"`+variable+`"`)) {
			t.Errorf("%s is part of an ordinary build and uses %s", name, variable)
		}
	}
}

// This test runs TestSettingClockKeepsMonotonicReading in a separate build with the signet_testhook tag.
func TestTheClockOfATestBuild(t *testing.T) {
	t.Parallel()
	testtier.SkipIfQuick(t, "builds the package a second time")
	out, err := exec.Command("go", "test", "-count=1", "-vet=off", "-v", "-tags", "signet_testhook", "-run", "^TestSettingClockKeepsMonotonicReading$", ".").CombinedOutput()
	if err != nil || !bytes.Contains(out, []byte("--- PASS: TestSettingClockKeepsMonotonicReading")) {
		t.Errorf("%v\n%s", err, out)
	}
}
