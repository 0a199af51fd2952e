//go:build linux || darwin

package main

import (
	"bytes"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/tink-crypto/tink-go/v2/streamingaead/subtle"

	"github.com/signet-kms/signet/test/harness/testtier"
)

func TestStreams(t *testing.T) {
	testtier.SkipIfQuick(t, "starts daemons")
	testscript.Run(t, testscript.Params{
		Dir:   "testdata/stream",
		Setup: bareEnvironment,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"daemon": daemonCommand, "code": codeCommand, "forge": forgeCommand,
		},
	})
}

// forgeCommand writes the file forged.enc as docs/keys/large-files.md describes a stream, without a server. Its first line is
// START, the previous command's output and SUFFIX. The content of FILE, without a data key's label, is the data key.
//
//	forge START FILE [SUFFIX]
func forgeCommand(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: forge START FILE [SUFFIX]")
	}
	format, _, _ := strings.Cut(args[0], " ")
	stream := bytes.NewBufferString(args[0] + " " + strings.TrimSpace(ts.ReadFile("stdout")) + strings.Join(args[2:], "") + "\n")
	cipher, err := subtle.NewAESGCMHKDF([]byte(strings.TrimPrefix(ts.ReadFile(args[1]), format)), "SHA256", 32, 1<<20, 0)
	ts.Check(err)
	w, err := cipher.NewEncryptingWriter(stream, []byte(format))
	ts.Check(err)
	_, err = io.WriteString(w, "forged\n")
	ts.Check(err)
	ts.Check(w.Close())
	ts.Check(os.WriteFile(ts.MkAbs("forged.enc"), stream.Bytes(), 0o600))
}
