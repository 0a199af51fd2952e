//go:build slow

package signingtools_test

import (
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

func TestWaitForApprovalKeepsItsLogin(t *testing.T) {
	t.Parallel()
	apitest.Needs(t, "ssh-keygen")
	type object = map[string]any

	n := apitest.New(t)
	h := newHost(t, n)
	people := fixture.NewPeople(t, n, "people")
	ann := h.with("SIGNET_TOKEN=" + people.Login("ann"))

	// ask starts a command that logs in by itself. Its key, role, and JWT file have the given name.
	ask := func(name string, sameToken bool, role object) *process {
		people.WriteRole(name, role)
		n.Must("transit/keys/"+name, object{"type": "ed25519"})
		n.Must("transit/keys/"+name+"/approval-rule", people.Rule(object{"required": 1, "same_token": sameToken}))
		h.write(name, people.Issuer.Token(mockissuer.Claims{"email": "job"}))

		job := h.with("SIGNET_TOKEN=", "SIGNET_AUTH_MOUNT=people", "SIGNET_ROLE="+name, "SIGNET_JWT_FILE="+name)
		return job.start(waiting, "signet sign "+name+" - --ask why <<< hello")
	}
	renews := ask("renews", true, object{"token_ttl": "20s", "token_max_ttl": "1h"})
	h.write("renews", "no longer a JWT")
	h.await(renews, "just before your token expires")

	periodic := ask("periodic", true, object{"token_period": "20s"})
	h.await(periodic, "when the request expires")

	logsIn := ask("logs-in", false, object{"token_ttl": "20s", "token_type": "batch"})
	h.await(logsIn, "can log in again")

	// This agent can't log in when its token expires, but has a new JWT by the time its tool signs.
	h.run("cp logs-in later")
	n.Must("transit/keys/later", object{"type": "ed25519"})
	n.Must("transit/keys/later/approval-rule", people.Rule(object{"required": 1}))
	h.run("signet key read later --ssh > later.pub")
	h.write("build.sh", `mv later saved; sleep 25; mv saved later
ssh-keygen -Y sign -n file -f later.pub build.sh`)
	build := h.with("SIGNET_TOKEN=", "SIGNET_AUTH_MOUNT=people", "SIGNET_ROLE=logs-in", "SIGNET_JWT_FILE=later").
		start(waiting, "signet agent --key later --ask why -- bash -e build.sh")
	ann.run("signet approval approve later " + build.requestID())

	// This command gives up after 30 seconds, when the others have outlived their first TTL.
	stops := ask("stops", true, object{"token_ttl": "40s", "token_type": "batch"})
	if stops.Wait() == nil {
		t.Error("the command succeeded without approval")
	}
	h.await(stops, "about to expire")
	h.run("signet approval list stops | grep canceled")

	for key, sign := range map[string]*process{"renews": renews, "periodic": periodic, "logs-in": logsIn} {
		ann.run("signet approval approve " + key + " " + sign.requestID())
		h.await(sign, "vault:v1:")
		apitest.NoError(t, sign.Wait())
	}
	if err := build.Wait(); err != nil {
		t.Errorf("the agent didn't log in again: %v\n%s", err, build.log.String())
	}
}
