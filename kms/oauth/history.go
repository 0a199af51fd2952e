package oauth

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/changes"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/kms/state/grant"
)

// noteClientChange adds a client's settings to the audit record of a write.
func noteClientChange(c *node.Call, a *gate.Admission, before, after *grant.Client) {
	changes.Note(a, before, after, func(client *grant.Client) changes.Object {
		return changes.Object{
			Declared: settings.For[wire.OAuthClient](),
			Data:     describeStoredClient(c, client),
			ID:       client.Issuer + "/" + client.Name,
		}
	})
}
