package main

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/cmd/signet/internal/ptytest"
)

// At a terminal, a person learns what a command would widen, replace or lose, and can stop it.
func TestChangesAreConfirmedAtATerminal(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a daemon")
	}
	t.Parallel()
	dir := t.TempDir()
	address, stop, err := startDaemon(dir, "--dev", "--dev-root-token", "root", "--listen", "127.0.0.1:0")
	t.Cleanup(stop)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(dir+"/secret", []byte(strings.Repeat("0123456789_!", 4)), 0o600); err != nil {
		t.Fatal(err)
	}
	signet := func(args, typed string, takesOutput bool, code int) string {
		t.Helper()
		person, terminal := ptytest.Open(t)
		_, _ = person.WriteString(typed + "\n")
		var stderr bytes.Buffer
		cmd := exec.CommandContext(t.Context(), "signet", strings.Fields(args)...)
		cmd.Dir, cmd.Env = dir, []string{"SIGNET_ADDR=" + address, "SIGNET_TOKEN=root", "HOME=" + dir}
		if cmd.Stdin, cmd.Stdout, cmd.Stderr = terminal, terminal, &stderr; takesOutput {
			cmd.Stdout = io.Discard
		}
		if _ = cmd.Run(); cmd.ProcessState.ExitCode() != code {
			t.Fatalf("signet %s: %s\n%s", args, cmd.ProcessState, &stderr)
		}
		return stderr.String()
	}
	const client, login = "client write app shop --profile p --auth-method none --allow-unbound-tokens --grant-type refresh_token", "grant create app p --client-id shop --sub ann --aud api"
	for _, args := range []string{
		"issuer create app --issuer 424242 --alg HS256 --import secret --kid registered", "application write shop",
		"profile write app p", "profile write app p --subject ^a", client + ",authorization_code --redirect-uri https://shop.example/cb",
		login + " --claim org=blue", login + " --claim org=blue --claim acr=passkey",
	} {
		signet(args, "no", false, 0)
	}
	for _, c := range []struct{ args, names, word string }{
		{"profile write app p --ttl 5m", "widens subject", "p"},
		{client, "grant_types, redirect_uris", "shop"},
		{login + " --claim org=red", "at the client: org", "shop"},
		{"issuer config app --rotation-period 30d", "imported key registered", "app"},
		{"issuer rotate app", "imported key registered", "app"},
	} {
		for _, answer := range []struct {
			typed string
			code  int
		}{{"no", cli.ExitUsage}, {c.word, 0}} { // the second question shows that the first command changed nothing
			if question, _, asked := strings.Cut(signet(c.args, answer.typed, false, answer.code), "to continue"); !asked || !strings.Contains(question, c.names) {
				t.Errorf("signet %s asks: %s", c.args, question)
			}
		}
	}
	signet(login+" --claim org=1 --yes", "no", false, 0)
	signet(login+" --claim org=2 -o json", "no", false, 0)
	signet(login+" --claim org=3", "no", true, 0)
}
