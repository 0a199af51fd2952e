package consoletest

import (
	"testing"

	"github.com/signet-kms/signet/api/apitest"
)

func TestAuditSaysThatAMountMoved(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("sys/mounts/team", object{"type": "transit"})
	n.Must("team/keys/web", object{"type": "ed25519"})
	n.Must("team/sign/web", object{"input": "aGk="})
	n.Must("sys/remount", object{"from": "team", "to": "eu"})
	p := logIn(t, n, n.Root(), "#/audit?key=eu/web&kind=use")
	p.auditShows("in the records that could be read", "These results are incomplete", "the mount at eu/ may have had other paths")
}
