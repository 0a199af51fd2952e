//go:build slow

package consoletest

import (
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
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

// A key is called unused only if no use of it can be missing from the counts.
func TestUnusedKeys(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/box", nil)
	n.Must("transit/keys/idle", nil)
	n.Must("jwt/issuers/acme", object{"issuer": "https://acme.example"})
	n.Must("jwt/issuers/acme/profiles/sealed", object{"encrypt": object{"transit_key": "box", "alg": "dir", "enc": "A256GCM"}})
	n.Must("jwt/sign/acme/sealed", object{"sub": "ana", "aud": "api"})
	p := logIn(t, n, n.Root(), "#/keys?show=unused")
	p.auditShows("Unused 1", "idle", "Never")
	p.lacks("box")

	n = apitest.New(t)
	n.Must("sys/mounts/team", object{"type": "transit"})
	n.Must("team/keys/web", object{"type": "ed25519"})
	n.Must("team/sign/web", object{"input": "aGk="})
	n.Must("sys/remount", object{"from": "transit", "to": "old"})
	n.Must("sys/remount", object{"from": "team", "to": "transit"})
	p = logIn(t, n, n.Root(), "#/keys")
	p.auditShows("web Ed25519")
	p.lacks("Never", "Unused 1")
	p.Await("Unused 0") // the server follows the key through the move
}
