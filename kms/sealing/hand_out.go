package sealing

import (
	"encoding/base64"
	"encoding/hex"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/seal"
	"github.com/signet-kms/signet/seal/pgp"
)

// CheckSplit validates the fields PREFIX_shares and PREFIX_threshold of a request for new shares.
// Error: errs.BadRequest.
func CheckSplit(prefix string, shares, threshold int) error {
	if err := seal.CheckShares(shares, threshold); err != nil {
		return errs.Errorf(errs.BadRequest, "%[1]s_shares and %[1]s_threshold: %[2]s", prefix, strings.TrimPrefix(err.Error(), "seal: "))
	}
	return nil
}

// EncodeShares returns new shares in hex and in base64, for the one response that shows them. If
// keys is not empty, each share is first encrypted to the key at the same position. As in Vault,
// the plaintext of that message is the share in hex.
func EncodeShares(shares []seal.Share, keys []*pgp.Key) (inHex, inBase64 []wire.Secret, err error) {
	for i, share := range shares {
		h, b := share.Hex(), share.Base64()
		if len(keys) > 0 {
			message, err := keys[i].Encrypt([]byte(h))
			if err != nil {
				return nil, nil, err
			}
			h, b = hex.EncodeToString(message), base64.StdEncoding.EncodeToString(message)
		}
		inHex, inBase64 = append(inHex, wire.SecretOf(h)), append(inBase64, wire.SecretOf(b))
	}
	return inHex, inBase64, nil
}

// EncryptToken returns a token as an OpenPGP message in base64.
func EncryptToken(token credential.Token, key *pgp.Key) (wire.Secret, error) {
	message, err := key.Encrypt([]byte(token.Reveal()))
	return wire.SecretOf(base64.StdEncoding.EncodeToString(message)), err
}

// recipients holds the PGP keys of an init request. Secrets without a key are returned in clear.
type recipients struct {
	shares []*pgp.Key
	token  *pgp.Key
}

// parseRecipients reads the request's PGP keys. Error: errs.BadRequest.
func parseRecipients(req InitRequest) (to recipients, err error) {
	if to.shares, err = pgp.ParseList(req.PGPKeys, req.Shares); err != nil {
		return to, errs.Errorf(errs.BadRequest, "%v", err)
	}
	if req.RootTokenPGPKey != "" {
		if to.token, err = pgp.Parse([]byte(req.RootTokenPGPKey)); err != nil {
			return to, errs.Errorf(errs.BadRequest, "root_token_pgp_key: %v", err)
		}
	}
	return to, nil
}

// response builds the response to an init request.
func (to recipients) response(made *InitResult) (*wire.InitResponse, error) {
	inHex, inBase64, err := EncodeShares(made.Shares, to.shares)
	if err != nil {
		return nil, err
	}
	out := &wire.InitResponse{Keys: inHex, KeysBase64: inBase64, RootToken: wire.SecretOf(made.RootToken.Reveal())}
	if made.Recovery {
		out.Keys, out.KeysBase64, out.RecoveryKeys, out.RecoveryKeysBase64 = []wire.Secret{}, []wire.Secret{}, inHex, inBase64
	}
	if to.token != nil {
		out.RootToken, err = EncryptToken(made.RootToken, to.token)
	}
	return out, err
}
