package jwttest

import (
	"encoding/base64"
	"fmt"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// signingVersion returns the version of an issuer's key that signs.
func signingVersion(n *kmstest.Node, issuer string) *keystate.KeyVersion {
	view := n.Core.Replica.View()
	key := view.Key(view.Issuer(issuer).Mount, issuer)
	return view.Version(key.Mount, key.Name, key.SignerNumber())
}

// signPayload signs any payload as an access token of the issuer acme. No operation does that, so it uses the keyring.
func signPayload(n *kmstest.Node, payload []byte) (token string, err error) {
	c := n.RootCall("jwt/sign/acme/access")
	issuer := c.View.Issuer("acme")
	version := signingVersion(n, "acme")

	encode := base64.RawURLEncoding.EncodeToString
	header := fmt.Appendf(nil, `{"alg":%q,"kid":%q,"typ":"at+jwt"}`, issuer.Alg, version.KID)
	input := []byte(encode(header) + "." + encode(payload))

	keyID := c.View.Key(issuer.Mount, issuer.Name).ID()
	op := node.Operation{Name: "jwt/sign", Need: policy.Update, Action: pass.Sign, Key: keyID}
	err = n.Core.Read(c, op, func(a *gate.Admission) error {
		use, err := n.Core.OpenKey(c, a.Pass(), pass.Sign, keyID)
		if err != nil {
			return err
		}
		defer use.Close()

		signature, err := use.SignJOSE(version, jose.Alg(issuer.Alg), input)
		token = string(jose.AppendSignature(input, signature))
		return err
	})
	return token, err
}

// entryOfJTI returns the ID under which the issuer acme stores the revocation of a token.
func entryOfJTI(n *kmstest.Node, jti string) revocation.ID {
	view := n.Core.Replica.View()
	key := view.IssuedKey(view.Issuer("acme"))
	return key.Token(jti)
}

// claimHash returns the hash that stands for a claim's JSON value in audit records.
func claimHash(n *kmstest.Node, issuerUUID, name string, value []byte) string {
	return n.Core.Gate.Hash(audit.Domain{Kind: gate.HashClaim, Key: issuerUUID, Name: name}, value)
}
