//go:build slow

package signingtools_test

import (
	"net"
	"testing"

	"golang.org/x/crypto/ssh/agent"

	"github.com/signet-kms/signet/test/harness/apitest"
)

func TestAgentRejectsUnknownSSHFlags(t *testing.T) {
	t.Parallel()
	h := newHost(t, apitest.New(t))
	h.run("signet key create k --type ed25519")
	p := h.agent("--key k")
	conn, err := net.Dial("unix", h.dir+"/run/ssh.sock")
	apitest.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	tool := agent.NewClient(conn)
	keys, err := tool.List()
	apitest.NoError(t, err)

	if _, err := tool.SignWithFlags(keys[0], []byte("hello"), 0x100); err == nil {
		t.Fatal("the agent signed despite an unknown flag")
	}
	h.await(p, "unsupported flags 0x100")
}

func TestJavaSignsWithPSS(t *testing.T) {
	module := apitest.Module(t)
	apitest.Needs(t, "jar", "jarsigner")
	t.Parallel()
	h := newHost(t, apitest.New(t))
	h.write("signet.cfg", "name = Signet\nlibrary = "+module)

	h.run(`signet key create app --type rsa-2048
signet key self-sign app
jar --create --file app.jar signet.cfg
signet agent --key app -- jarsigner -keystore NONE -storetype PKCS11 -storepass unused \
	-addprovider SunPKCS11 -providerArg signet.cfg -sigalg RSASSA-PSS app.jar app
jarsigner -verify app.jar | grep 'jar verified'`)
}
