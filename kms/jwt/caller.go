package jwt

import (
	"crypto/sha256"
	"encoding/hex"
	"time"

	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/state/stored"
)

// callerFacts are what the server knows of whoever asks for a token of an issuer. The time,
// the jti and the room that is left in the token are not among them.
func callerFacts(c *node.Call, i *issuerView) *jose.Facts {
	f := &jose.Facts{
		Issuer: i.URL, Backdate: i.Leeway, ClientID: c.Caller.Application, Application: c.Caller.Application,
	}
	if c.Token.Path == stored.LoginPath {
		// The role's, or the secret id's: whoever makes a token for himself chooses its
		// metadata, and a forced claim would be his.
		f.TokenMetadata = c.Token.Meta
	}
	if f.ClientID == "" {
		f.ClientID = anonymousClient(c.Token.Hash)
		return f
	}
	if app := c.View.Application(f.Application); app != nil {
		f.Owner, f.Metadata = app.Owner, app.Metadata
	}
	return f
}

// nowSeconds is now in seconds since 1970, which is how tokens of issuers count.
func nowSeconds(c *node.Call) int64 { return c.Now() / int64(time.Second) }

// anonymousClient is the client_id of a token without an application. No
// application's name has a colon.
func anonymousClient(tokenHash []byte) string {
	const domain = "signet client_id v1\x00"
	var buf [128]byte
	sum := sha256.Sum256(append(append(buf[:0], domain...), tokenHash...))
	return "token:" + hex.EncodeToString(sum[:8])
}
