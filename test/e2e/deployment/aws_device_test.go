//go:build slow

package deployment_test

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// This test isn't parallel, because the program gets its credentials from the environment of the nodes.
func TestIssuerInAWSKMS(t *testing.T) {
	need(t, "moto_server")
	program := build(t, "signet-seal-cloud", "0")
	k := startSigningKMS(t)
	const secret = "secret-of-the-aws-user"
	t.Setenv("AWS_SECRET_ACCESS_KEY", secret)

	guide, err := os.ReadFile("../../../docs/keys/aws-kms-keys.md")
	must(t, err)
	block := regexp.MustCompile(`(?s)device "aws" \{.*?\}\n`).FindString(string(guide))
	block = strings.Replace(block, "/usr/bin/signet-seal-cloud", program, 1)
	block = strings.Replace(block, "}", "  timeout = \"30s\"\n}", 1) // the machine may be busy

	cluster := survivesOutageAndRotation(t, guidedDevice{
		guide:   "keys/aws-kms-keys.md",
		policy:  "aws-keys",
		name:    "aws",
		config:  block,
		secrets: []string{secret},
		createKey: func(number int) string {
			alias := fmt.Sprintf("alias/signet-acme-%d", number)
			k.create(alias, "ECC_NIST_P256")
			return alias
		},
		stop:  func() { k.down.Store(true) },
		start: func() { k.down.Store(false) },
	})

	u := awsUser{T: t, kms: k, node: cluster.Leader()}
	u.checkOptions()
	u.checkFailuresOfOneKey()
	u.checkNames()
}

// An awsUser uses transit keys in AWS KMS.
type awsUser struct {
	*testing.T
	kms  *signingKMS
	node *apitest.Node
}

func (u awsUser) adopt(name, label string) apitest.Reply {
	body := map[string]any{"device": "aws", "device_key": label}
	return u.node.Post("transit/keys/"+name+"/import", u.node.Root(), body)
}

// create adopts a new key, and returns its ID.
func (u awsUser) create(name, spec string) string {
	id := u.kms.create("alias/signet-"+name, spec)
	apitest.WantStatus(u.T, u.adopt(name, "alias/signet-"+name), 200)
	return id
}

func (u awsUser) sign(name string, options map[string]any) apitest.Reply {
	body := map[string]any{"input": "aGk="}
	maps.Copy(body, options)
	return u.node.Post("transit/sign/"+name, u.node.Root(), body)
}

func (u awsUser) checkOptions() {
	u.create("p384", "ECC_NIST_P384")
	apitest.WantStatus(u.T, u.sign("p384", nil), 200)

	u.create("rsa", "RSA_2048")
	apitest.WantStatus(u.T, u.sign("rsa", nil), 200)
	apitest.WantStatus(u.T, u.sign("rsa", map[string]any{"signature_algorithm": "pkcs1v15"}), 200)
	apitest.WantError(u.T, u.sign("rsa", map[string]any{"salt_length": "20"}), 400, "key_type_unsupported")
}

func (u awsUser) checkFailuresOfOneKey() {
	key := fmt.Sprintf(`{"KeyId": %q}`, u.create("paused", "ECC_NIST_P256"))
	u.kms.call(u.T, "DisableKey", key)
	apitest.WantText(u.T, apitest.WantError(u.T, u.sign("paused", nil), 503, "device_unavailable"), "key_unusable")
	apitest.WantStatus(u.T, u.sign("rsa", nil), 200)
	u.kms.call(u.T, "EnableKey", key)
	apitest.WantStatus(u.T, u.sign("paused", nil), 200)

	u.kms.fault.Store("ThrottlingException")
	apitest.WantError(u.T, u.sign("rsa", nil), 503, "overloaded")
	u.kms.fault.Store("")
	apitest.WantStatus(u.T, u.sign("rsa", nil), 200)
}

func (u awsUser) checkNames() {
	owned := u.create("owned", "ECC_NIST_P256")
	u.kms.createAlias("alias/signet-second-name", owned)
	apitest.WantText(u.T, u.adopt("second", "alias/signet-second-name"), "already")

	const page = "sys/devices/aws/keys?after=alias/signet-rsa" // a busy machine can end a page after its first key
	keys := apitest.WantStatus(u.T, u.node.Get(page, u.node.Root()), 200)
	if !regexp.MustCompile(`"alias/signet-second-name"[^}]*"key":"owned"`).Match(keys.Body) {
		u.Errorf("the second name isn't listed with the key's owner: %s", keys)
	}

	u.kms.moveAlias("alias/signet-owned", u.kms.create("alias/other", "ECC_NIST_P256"))
	apitest.WantText(u.T, apitest.WantError(u.T, u.sign("owned", nil), 503, "device_unavailable"), "wrong_signature")
	u.kms.moveAlias("alias/signet-owned", owned)
	apitest.WantStatus(u.T, u.sign("owned", nil), 200)
}
