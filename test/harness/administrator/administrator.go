// Package administrator logs a test in as the administrator of deploy/roles/roles.hcl, so that it follows a guide as
// its readers do in production. A root token would hide two mistakes: a step that uses a key without the guide's
// policy, and a service's token that expires with the login of the person who created it.
package administrator

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/daemon"
)

// loginTTL is how long docs/access/single-sign-on.md lets an administrator stay logged in.
const loginTTL = 8 * time.Hour

// LogInScript installs the roles from the file $ROLES, and stores an administrator's login in $HOME. It needs a root
// token. AppRole stands in for single sign-on, on its own mount so that guides can revoke the logins at auth/approle.
const LogInScript = `signet apply -f "$ROLES" --yes > /dev/null
signet mount enable auth/people
signet approle write admin --mount people --policy admin --ttl 8h --max-ttl 8h
signet approle role-id admin --mount people > "$HOME/.admin-role-id"
(umask 077; signet approle secret-id create admin --mount people --field secret_id > "$HOME/.admin-secret-id")
signet login --method approle --mount people \
	--role-id-file "$HOME/.admin-role-id" --secret-id-file "$HOME/.admin-secret-id"
`

// Server says how the CLI reaches a server, and has its root token.
type Server struct {
	Address string // as in SIGNET_ADDR
	CACert  string // as in SIGNET_CACERT; empty without TLS
	Root    string
}

// Login is an administrator's login.
type Login struct {
	Token string

	t         testing.TB
	server    Server
	home      string
	accessor  string
	loggedOut bool
}

// RolesFile returns the path of the standard roles.
func RolesFile(t testing.TB) string {
	t.Helper()
	root, err := daemon.ModuleRoot()
	must(t, err)
	return filepath.Join(root, "deploy", "roles", "roles.hcl")
}

// LogIn installs the standard roles, and stores an administrator's login in the directory home, as "signet login" does.
// It calls LogOut at the end of the test, unless the test has done so.
func LogIn(t testing.TB, server Server, home string) *Login {
	t.Helper()
	l := &Login{t: t, server: server, home: home}
	l.run(server.Root, LogInScript)
	l.Token = l.run("", `cat "$HOME/.signet-token"`)
	l.accessor = l.run(l.Token, "signet token lookup --field accessor")

	t.Cleanup(func() {
		if !l.loggedOut && !t.Failed() && !t.Skipped() {
			l.LogOut()
		}
	})
	return l
}

// LogOut revokes the login. The test fails if the administrator was denied a request, or if this revokes a service's
// token.
func (l *Login) LogOut() {
	l.loggedOut = true
	l.checkNothingWasDenied()
	l.checkServicesSurviveLogout()
}

// checkNothingWasDenied finds the steps that a guide expects to fail, but that failed only for lack of permission.
func (l *Login) checkNothingWasDenied() {
	// The search exits with 5 if the test has killed a node.
	search := "signet audit search --code permission_denied --accessor=" + l.accessor + " || test $? = 5"
	denied := l.run(l.server.Root, search)
	if strings.Contains(denied, "permission_denied") {
		l.t.Errorf("the administrator was denied these requests; run them with the guide's policy:\n%s", denied)
	}
}

// checkServicesSurviveLogout logs out. Only short-lived tokens for trying a step may go with the login.
func (l *Login) checkServicesSurviveLogout() {
	before := l.tokens()
	isOwn := func(token wire.TokenData) bool { return token.Accessor == l.accessor }
	if !slices.ContainsFunc(before, isOwn) {
		l.t.Fatal("the administrator's login isn't among the valid tokens")
	}

	l.run(l.Token, "signet api POST auth/token/revoke-self")
	survivors := strings.Fields(l.run(l.server.Root, "signet token list"))

	for _, token := range before {
		isForService := token.Period != 0 || time.Duration(token.CreationTTL)*time.Second > loginTTL
		if isForService && !slices.Contains(survivors, token.Accessor) {
			l.t.Errorf("the administrator's logout revoked a token with the policies %q and a TTL of %ds; "+
				"create it with --orphan, or with a short --ttl if it is only for practice",
				token.Policies, token.CreationTTL)
		}
	}
}

// tokens looks up every service token. It leaves out those whose lookup fails because they have just expired.
func (l *Login) tokens() (tokens []wire.TokenData) {
	lookups := l.run(l.server.Root, `accessors=$(signet token list)
for accessor in $accessors; do
	signet token lookup --accessor="$accessor" -o json || true
done`)

	for decoder := json.NewDecoder(strings.NewReader(lookups)); ; {
		var token wire.TokenData
		err := decoder.Decode(&token)
		if errors.Is(err, io.EOF) {
			return tokens
		}
		must(l.t, err)
		tokens = append(tokens, token)
	}
}

// run runs a script with a token, and returns what it prints.
func (l *Login) run(token, script string) string {
	l.t.Helper()
	binary, err := daemon.Binary()
	must(l.t, err)

	var stderr bytes.Buffer
	cmd := exec.Command("bash", "-euo", "pipefail", "-c", `signet() { "$BINARY" "$@"; }`+"\n"+script)
	cmd.Stderr = &stderr
	cmd.Env = []string{
		"BINARY=" + binary,
		"HOME=" + l.home,
		"ROLES=" + RolesFile(l.t),
		"SIGNET_ADDR=" + l.server.Address,
		"SIGNET_TOKEN=" + token,
	}
	if l.server.CACert != "" {
		cmd.Env = append(cmd.Env, "SIGNET_CACERT="+l.server.CACert)
	}

	out, err := cmd.Output()
	if err != nil {
		l.t.Fatalf("%s\n%v\n%s", script, err, &stderr)
	}
	return strings.TrimSpace(string(out))
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
