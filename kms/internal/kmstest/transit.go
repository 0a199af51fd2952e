package kmstest

import (
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/transit"
)

func (n *Node) Deletable(name string) transit.KeyRef {
	n.T.Helper()
	ref := n.Key(name, "ed25519")
	yes := true
	if _, err := n.Transit.ConfigKey(n.T.Context(), n.RootCall("transit/keys/"+name+"/config"), ref, wire.KeyConfigRequest{DeletionAllowed: wire.BoolOf(yes)}); err != nil {
		n.T.Fatal(err)
	}
	return ref
}

func (n *Node) Delete(ref transit.KeyRef, grace *time.Duration) error {
	return n.Transit.DeleteKey(n.T.Context(), n.Call(n.Root, "DELETE", "transit/keys/"+ref.Name), ref, grace, 0)
}
