package transitcmd

import (
	"cmp"
	"context"
	"crypto"
	_ "crypto/sha1" // for crypto.Hash.New, as the next three
	_ "crypto/sha256"
	_ "crypto/sha3"
	_ "crypto/sha512"
	"io"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

const wholeInputHint = "ed25519 and ml-dsa keys sign the whole input, so it cannot be hashed here: " +
	"use an ECDSA or RSA key, or sign the output of sha256sum"

// readToSign returns the input of a signature. One that is too large for a request is hashed, and o then says so,
// which gives the same signature for ECDSA and RSA. A smaller one is sent whole, so that the audit log can be searched
// for it. explain adds the way out to the server's refusal of a hash.
func readToSign(ctx context.Context, t client.Transit, key string, in *cli.Input, o *wire.SignOptions) (input []byte, explain func(error) error, err error) {
	input, tooLarge := in.ReadAtMost(cli.MaxInput)
	hash, known := map[string]crypto.Hash{
		wire.HashSHA1: crypto.SHA1, wire.HashSHA2_224: crypto.SHA224, wire.HashSHA2_256: crypto.SHA256, wire.HashSHA2_384: crypto.SHA384, wire.HashSHA2_512: crypto.SHA512,
		wire.HashSHA3_224: crypto.SHA3_224, wire.HashSHA3_256: crypto.SHA3_256, wire.HashSHA3_384: crypto.SHA3_384, wire.HashSHA3_512: crypto.SHA3_512,
	}[cmp.Or(o.HashAlgorithm, wire.HashSHA2_256)]
	if !cli.IsTooLarge(tooLarge) || !known || o.Prehashed.Value {
		return input, func(err error) error { return err }, tooLarge
	}
	if hash == crypto.SHA512 { // the server refuses other hashes for Ed25519, and would take this one for Ed25519ph
		k, err := t.ReadKey(ctx, key)
		if cli.CodeOf(err) == wire.PermissionDenied {
			return nil, nil, cli.WithHints(err, "hashing a large file with sha2-512 needs the key's type; or give the hash with --prehashed: openssl dgst -sha512 -binary FILE")
		} else if err != nil {
			return nil, nil, err
		} else if k.Type == wire.KeyEd25519 {
			return nil, nil, cli.UsageError(tooLarge.Error(), wholeInputHint)
		}
	}
	h := hash.New()
	if _, err := io.Copy(h, in.Stream(ctx, "hashing")); err != nil {
		return nil, nil, err
	}
	o.Prehashed = wire.BoolOf(true)
	return h.Sum(nil), func(err error) error {
		if cli.FieldOf(err) == "prehashed" {
			return cli.UsageError(tooLarge.Error(), wholeInputHint)
		}
		return err
	}, nil
}
