//go:build slow

package consoletest

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// enterShare submits text, and checks that the field is emptied.
func (p *page) enterShare(text, button string) {
	p.t.Helper()
	p.Until(`!document.querySelector("[aria-disabled=true]")`)
	p.Fill("Share", text)
	p.Click(button)
	p.Until(`!document.querySelector("input")?.value`)
}

// A mistyped share is named and the progress stays. The right one unseals.
func TestUnsealInTheConsole(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Shares(5, 3), apitest.Sealed())
	shares := n.Shares()
	p := open(t, n, "")
	p.Await("is sealed", "0 of 3 shares entered")
	p.lacks("not encrypted", "Start over")

	p.enterShare(shares[0], "Only check it")
	p.Await("Share 1 of generation 1 is valid. It was not counted.", "0 of 3")
	p.enterShare(shares[0], "Enter the share")
	p.Await("Share 1 is counted")
	p.checkDialog("unseal-reset", "Start over…")
	p.Click("Start over…")
	p.Click("Discard the shares")
	p.Await("0 of 3")

	raw, err := hex.DecodeString(shares[4])
	must(t, err)
	p.enterShare(`Unseal Key 2: "`+shares[1][:64]+" "+shares[1][64:]+`"`, "Enter the share")
	p.Await("Share 2 is counted")
	p.enterShare("share 5  “"+base64.StdEncoding.EncodeToString(raw)+"”\u200b", "Enter the share")
	p.Await("Share 5 is counted", "2 of 3 shares entered. 1 more share")
	for text, hint := range map[string]string{shares[2] + " " + shares[3]: "several shares, and was not sent", n.Root(): "a token, not a share", shares[1]: "submitted already"} {
		p.enterShare(text, "Enter the share")
		p.Await(hint)
	}
	typo := "0"
	if shares[2][50] == '0' {
		typo = "1"
	}
	p.enterShare(shares[2][:50]+typo+shares[2][51:], "Enter the share")
	p.Await("Not counted: ", "mistyped", "labeled as share 3", "2 of 3", "Share 2 is counted", "Share 5 is counted")
	p.check("unseal")
	kept := p.Eval(`JSON.stringify([localStorage, sessionStorage, document.body.outerHTML])`) + strings.Join(p.Requests(), " ")
	for i, share := range shares {
		if strings.Contains(kept, share[60:]) {
			t.Errorf("the page keeps share %d", i+1)
		}
	}

	p.Call("Page.enable", nil, nil)
	p.Call("Page.addScriptToEvaluateOnNewDocument", object{"source": `Object.defineProperty(window, "isSecureContext", {value: false})`}, nil)
	p.Reload()
	p.Await("This connection is not encrypted", "Share 5 is counted")
	p.Fill("Share", shares[2])
	p.Press("Enter")
	p.Await(": ready")
	if n.Get("sys/seal-status", "").At("sealed") != false {
		t.Error("the node is still sealed")
	}
}

func TestConsoleOfAnEmptyNode(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1)
	n := c.Add("n2")
	n.Start()
	p := open(t, n, "")
	p.Await("Node n2 is not initialized", "SIGNET_ADDR="+n.URL()+" signet operator init", "--dry-run")
	p.check("uninitialized")

	n.Configure(fmt.Sprintf("raft {\n  retry_join {\n    leader_api_addr = %q\n    join_token_file = %q\n  }\n}", c.Nodes[0].URL(), filepath.Join(t.TempDir(), "absent")))
	n.Restart()
	p.Reload()
	p.Await("It is configured to join a cluster", "can't join the cluster yet")
	p.lacks("operator init")
}

// The external KMS is a program that stops working after init. Recovery shares still unseal the node.
func TestConsoleWhileAutoUnsealWaits(t *testing.T) {
	t.Parallel()
	program := filepath.Join(t.TempDir(), "kms")
	must(t, os.Chmod(filepath.Dir(program), 0o700), os.WriteFile(program, []byte("#!/bin/sh\ntr 'A-Za-z' 'N-ZA-Mn-za-m'\n"), 0o700))
	n := apitest.New(t, apitest.Shares(1, 1), apitest.SealedBy(fmt.Sprintf("seal \"exec\" {\n  wrap = [%q]\n  unwrap = [%[1]q]\n}", program)))
	n.Stop()
	must(t, os.WriteFile(program, []byte("#!/bin/sh\nexit 1\n"), 0o700))
	n.Start()
	p := open(t, n, "")
	p.reloadUntil("Auto-unseal is waiting", "0 of 1 recovery shares")
	p.enterShare(n.Shares()[0], "Enter the share")
	p.Await(": ready")
}
