//go:build slow

package auditlog_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
)

func fileDevice(path string) object {
	return object{"type": "file", "options": object{"file_path": path}}
}

// A development node follows "vault audit enable file", with which Vault's tutorials begin.
func TestAuditDeviceOfADevelopmentNode(t *testing.T) {
	t.Parallel()
	n := apitest.FreshDev(t)
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "audit.log")
	content := func() string { b, _ := os.ReadFile(file); return string(b) }
	cwd, _ := os.Getwd()
	relative, _ := filepath.Rel(cwd, file) // the node has the test's working directory

	n.Must("transit/keys/before", nil)
	apitest.WantStatus(t, n.Post("sys/audit/file", n.Root(), fileDevice(relative)), 204)
	if _, err := os.Stat(file); err != nil {
		t.Errorf("the file is not there at once: %v", err)
	}
	if got := n.Get("sys/audit", n.Root()).Text("data", "file/", "options", "file_path"); got != relative || n.Get("sys/audit", n.Root()).Text("data", "file/", "path") != "file/" {
		t.Errorf("the list shows the file %q", got)
	}
	n.Must("transit/keys/during", nil)
	for deadline := time.Now().Add(time.Minute); !strings.Contains(content(), "transit/keys/during"); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("the record has not arrived: %s", content())
		}
	}
	apitest.WantText(t, apitest.WantStatus(t, n.Post("sys/audit/file", n.Root(), fileDevice("stdout")), 400), "path already in use")
	apitest.WantText(t, apitest.WantStatus(t, n.Post("sys/audit/twin", n.Root(), fileDevice(file)), 400), "in use by the audit device file/")
	apitest.WantStatus(t, n.Do("DELETE", "sys/audit/file", n.Allow("no-sudo", "sys/audit/*", "delete"), nil), 403)

	apitest.WantStatus(t, n.Do("DELETE", "sys/audit/file", n.Root(), nil), 204)
	n.Must("transit/keys/between", nil)
	apitest.WantText(t, apitest.WantStatus(t, n.Do("DELETE", "sys/audit/file", n.Root(), nil), 400), "cannot be disabled") // the log itself

	// A second device of that name appends, and is flushed when the node stops.
	apitest.WantStatus(t, n.Post("sys/audit/file", n.Root(), fileDevice(file)), 204)
	apitest.WantStatus(t, n.Post("sys/audit/screen", n.Root(), fileDevice("stdout")), 204)
	n.Must("transit/keys/last", nil)
	n.Stop()
	if !strings.Contains(n.Log(), `"transit/keys/last"`) {
		t.Errorf("the record is not on stdout: %s", n.Log())
	}
	got := content()
	for text, want := range map[string]bool{"keys/before": false, "sys/mounts/write": true, "keys/during": true, "sys/mounts/delete": true, "keys/between": false, "keys/last": true, n.Root(): false} {
		if strings.Contains(got, text) != want {
			t.Errorf("%q in the file: %v, want %v", text, !want, want)
		}
	}
	if info, err := os.Stat(file); err != nil || info.Mode() != 0o600 {
		t.Errorf("the file is %v, %v", info, err)
	}
}

// No request makes a configured node write to a file of the caller's choice.
func TestAuditDevicesThatAreRefused(t *testing.T) {
	t.Parallel()
	n := apitest.FreshDev(t)
	dir := t.TempDir()
	in := func(name string) string { return filepath.Join(dir, name) }
	for name, target := range map[string]string{"link.log": in("profile"), "own": n.AuditDir()} {
		if err := os.Symlink(target, in(name)); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(os.Link(n.AuditLog(), in("hard.log")), syscall.Mkfifo(in("pipe.log"), 0o600)); err != nil {
		t.Fatal(err)
	}
	with := func(name string, value any) object {
		body := fileDevice(in("a.log"))
		body[name] = value
		return body
	}
	apitest.WantStatus(t, n.Post("sys/audit/file", n.Allow("no-sudo", "sys/audit/*", "create", "update"), fileDevice(in("a.log"))), 403)
	for _, c := range []struct {
		name string
		body object
		want string
	}{
		{"syslog", object{"type": "syslog"}, "use file"},
		{"file", object{"type": "file"}, "ends in .log"},
		{"file", fileDevice(in("profile.sh")), "ends in .log"},
		{"file", fileDevice(in("link.log")), "is a link"},
		{"file", fileDevice(in("hard.log")), "is a link"},
		{"file", fileDevice(in("pipe.log")), "not a regular file"},
		{"file", fileDevice(in("own") + "/../raft/a.log"), "keeps its own files"},
		{"file", with("description", strings.Repeat("x ", 600)), "at most 1024 bytes"},
		{"file", with("config", object{"max_lease_ttl": "1h"}), "doesn't support mount settings"},
		{"file", with("options", object{"file_path": in("a.log"), "format": "jsonx"}), `"format" is not supported`},
		{"file", fileDevice(in("missing/a.log")), "no such file"},
		{"file", fileDevice(in("own/audit.log")), "keeps its own files"},
		{"file", fileDevice(in("sgt." + strings.Repeat("a", 60) + ".log")), "looks like a token"},
		{"file", object{"type": "file", "options": object{"file_path": in("a.log"), "log_raw": true}}, `"log_raw" is not supported`},
		{"file", object{"type": "file", "options": object{"file_path": in("a.log"), "path": in("b.log")}}, `"path" is not supported`},
		{"a.b", fileDevice(in("a.log")), "letters, digits"},
	} {
		apitest.WantText(t, apitest.WantStatus(t, n.Post("sys/audit/"+c.name, n.Root(), c.body), 400), c.want)
	}
	if entries, _ := os.ReadDir(dir); len(entries) != 4 {
		t.Errorf("a refused request has made a file: %v", entries)
	}
	for i := range 8 {
		apitest.WantStatus(t, n.Post(fmt.Sprint("sys/audit/d", i), n.Root(), fileDevice(in(fmt.Sprint(i, ".log")))), 204)
	}
	apitest.WantText(t, apitest.WantStatus(t, n.Post("sys/audit/d8", n.Root(), fileDevice(in("8.log"))), 400), "disable one first")

	configured := apitest.New(t)
	for _, name := range []string{"file", "other"} {
		apitest.WantText(t, apitest.WantStatus(t, configured.Post("sys/audit/"+name, configured.Root(), fileDevice(in("c.log"))), 400), "configuration")
	}
	if _, err := os.Stat(in("c.log")); err == nil {
		t.Error("a configured node has made the file")
	}
}
