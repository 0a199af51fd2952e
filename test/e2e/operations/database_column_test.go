//go:build slow

package operations_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

const (
	columnPage    = "keys/encrypt-database-column.md"
	columnExample = manualDir + "/examples/database-column"
)

func TestDatabaseColumnGuideInGo(t *testing.T) {
	g := newGuide(t, columnPage, "psql", "--version")
	apitest.NoError(t, os.CopyFS(g.dir, os.DirFS(columnExample))) // also tells the test cache about these files

	program, err := daemon.Build(daemon.BuildOptions{Dir: columnExample, Package: "."})
	apitest.NoError(t, err)
	followColumnGuide(t, g, program, "go", "jobs.go")
}

func TestDatabaseColumnGuideInPython(t *testing.T) {
	g := newGuide(t, columnPage, "/usr/bin/python3", "-c", "import hvac, psycopg2")
	apitest.NoError(t, os.CopyFS(g.dir, os.DirFS(columnExample)))

	followColumnGuide(t, g, filepath.Join(g.dir, "emails.py"), "python", "emails.py")
}

// followColumnGuide runs the guide with one of its programs, and then interrupts and races that program's jobs.
func followColumnGuide(t *testing.T, g guide, program, language, quotedFile string) {
	source := string(fixture.ReadFile(t, filepath.Join(g.dir, quotedFile)))
	for _, block := range g.blocks(language) {
		if !strings.Contains(source, block) {
			t.Errorf("%s doesn't contain this code of the page:\n%s", quotedFile, block)
		}
	}

	script := startPostgreSQL(t) +
		fmt.Sprintf("ln -s /usr/bin/python3 bin/\nln -s %q emails\n", program) +
		commandsOf(strings.ReplaceAll(g.page, "```bash", "```sh")) +
		string(fixture.ReadFile(t, "testdata/languages/database_column.sh"))
	printed := runPage(t, g.name, script)

	// The page's output must appear in order. Three dots stand for text that the page omits.
	rest := printed
	shown := strings.ReplaceAll(strings.Join(g.blocks("text"), ""), "...", "\n")
	for line := range strings.Lines(shown) {
		_, after, found := strings.Cut(rest, strings.TrimSpace(line))
		if !found {
			t.Fatalf("the commands didn't print %q:\n%s", line, printed)
		}
		rest = after
	}
}

// startPostgreSQL runs Debian's PostgreSQL on a private socket, without TCP, until the test ends. It returns the shell
// command that points clients at it.
func startPostgreSQL(t *testing.T) string {
	found, err := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	apitest.NoError(t, err)
	if len(found) == 0 {
		t.Skip("postgresql is not installed")
	}
	programs := filepath.Dir(found[0])

	// t.TempDir can be too long for a socket's path, and closed to the server's user.
	dir, err := os.MkdirTemp("/tmp", "postgres")
	apitest.NoError(t, err)
	t.Cleanup(func() { apitest.NoError(t, os.RemoveAll(dir)) })

	var user *syscall.Credential
	if os.Getuid() == 0 { // PostgreSQL doesn't run as root
		const nobody = 65534
		user = &syscall.Credential{Uid: nobody, Gid: nobody}
		apitest.NoError(t, os.Chown(dir, nobody, nobody))
	}
	command := func(name string, args ...string) *exec.Cmd {
		cmd := exec.Command(filepath.Join(programs, name), args...)
		cmd.Dir = dir
		cmd.Env = []string{"PGDATA=data", "PGHOST=" + dir, "PGUSER=postgres"}
		apitest.EndWithTest(cmd, syscall.SIGQUIT)
		cmd.SysProcAttr.Credential = user
		return cmd
	}

	out, err := command("initdb", "--no-sync", "--auth=trust", "--encoding=UTF8", "-U", "postgres").CombinedOutput()
	if err != nil {
		t.Fatalf("initdb: %v\n%s", err, out)
	}

	server := command("postgres", "-k", dir, "--listen_addresses=", "--fsync=off", "--log_min_error_statement=panic")
	server.Stderr = t.Output()
	apitest.NoError(t, server.Start())
	t.Cleanup(func() { apitest.NoError(t, server.Process.Signal(syscall.SIGINT), server.Wait()) })
	poll.Succeeds(t, func() error { return command("pg_isready").Run() })

	return fmt.Sprintf("export PATH=%q:$PATH PGHOST=%q PGUSER=postgres PGDATABASE=postgres\n", programs, dir)
}
