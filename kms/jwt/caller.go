package jwt

import (
	"crypto/sha256"
	"encoding/hex"
	"time"

	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// callerFacts returns the details of the issuer and the caller that go into a token's claims. It
// leaves the fields that depend on the signing version or the token unset.
func callerFacts(c *node.Call, i *IssuerView) *profile.Facts {
	f := applicationFacts(c, i, c.Caller.Application)
	token := callerToken(c)
	if token.FromLogin() {
		// Token metadata can end up in JWT claims that the caller must not control. Only a
		// login's token has trustworthy metadata, which comes from its role and its credential. The
		// creator of any other token can choose its metadata freely.
		f.TokenMetadata = token.Meta
	}
	if f.ClientID == "" {
		f.ClientID = anonymousClient(token.Hash)
	}
	return f
}

// callerToken returns the API token that identifies the caller in claims. For a console session that
// is the token that opened it, or revoking a client's JWTs would miss those of its sessions.
func callerToken(c *node.Call) *authstate.Token {
	if c.Token.IsSession() {
		if parent := c.View.Token(c.Token.Parent); parent != nil {
			return parent
		}
	}
	return c.Token
}

// applicationFacts is like callerFacts, for a token that is issued to the named application.
func applicationFacts(c *node.Call, i *IssuerView, name string) *profile.Facts {
	f := &profile.Facts{Backdate: i.Leeway, ClientID: name, Application: name}
	if app := c.View.Application(name); app != nil {
		f.Owner, f.Metadata = app.Owner, app.Metadata
	}
	return f
}

// nowSeconds returns the current time in Unix seconds, the unit of JWT timestamps.
func nowSeconds(c *node.Call) int64 { return c.Now() / int64(time.Second) }

// anonymousClient returns the client_id for a caller without an application. The result starts with
// "token:". Application names never contain a colon, so the two cannot collide.
func anonymousClient(tokenHash []byte) string {
	const domain = "signet client_id v1\x00"
	var buf [128]byte
	sum := sha256.Sum256(append(append(buf[:0], domain...), tokenHash...))
	return "token:" + hex.EncodeToString(sum[:8])
}
