package auditcmd

import (
	"context"
	"encoding/base64"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/cmd/signet/commands/signedfile"
)

const maxTokenFile = 1 << 20

func readJTI(c *cli.Env) (string, error) {
	text, err := c.ReadText("-", maxTokenFile)
	if err != nil {
		return "", err
	}
	return jtiOf(string(text))
}

// jtiOf returns the jti of a saved JWT. The signature does not matter for a search.
func jtiOf(text string) (string, error) {
	const byHash = "find it by its HMAC: --key ISSUER --value-file FILE"
	parts := strings.Split(savedtext.JWT(text), ".")
	if parts[0] == "sgo" {
		return "", cli.UsageError("the token is opaque, so its jti cannot be read", byHash)
	}
	if len(parts) == 5 {
		return "", cli.UsageError("the token is encrypted, so its jti cannot be read", byHash)
	}
	var claims struct {
		JTI string `json:"jti"`
	}
	if len(parts) != 3 {
		return "", cli.UsageError("stdin must contain exactly one JWT", "pass a JWT's ID as --jti ID; for a service token use --who ACCESSOR")
	}
	payload, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(parts[1], "="))
	if err != nil || json.Unmarshal(payload, &claims) != nil || claims.JTI == "" {
		return "", cli.UsageError("the token has no readable jti", byHash)
	}
	return claims.JTI, nil
}

// hashValue adds the keyed hashes of --value-file to the filter.
func (f *filterFlags) hashValue(ctx context.Context, r *run) error {
	if f.valueFile == "" {
		return nil
	}
	value, err := signedfile.Read(r.Env, f.valueFile)
	if err != nil {
		return err
	}
	req := wire.AuditHashRequest{Key: r.filter.Key, Mount: r.filter.Mount, Claim: f.claim, Input: wire.BytesOf(value)}
	if !strings.HasSuffix(r.filter.Operation, "*") {
		req.Operation = r.filter.Operation
	}
	out, err := r.sys.AuditHashes(ctx, req)
	r.filter.Hashes, r.hashesMiss = out.Hashes, out.Incomplete
	if err != nil || f.claim != "" {
		return err
	}

	signatures := signaturesIn(f.valueFile, value)
	if strings.HasPrefix("transit/sign", strings.TrimSuffix(r.filter.Operation, "*")) {
		r.signatures = &signatures
	}
	for _, signature := range signatures.extracted {
		req.Input = wire.BytesOf(signature)
		out, err := r.sys.AuditHashes(ctx, req)
		if err != nil {
			return err
		}
		r.filter.Hashes = append(r.filter.Hashes, out.Hashes...)
	}

	if len(r.filter.Hashes) > maxValues {
		r.filter.Hashes, r.hashesMiss = r.filter.Hashes[:maxValues], true
		r.Note("warning: there are too many signatures and mounts to search for them all; add --operation")
	}
	return nil
}

// cannotReadSignature reports whether --value-file is in a format whose signature a search can't find.
func (r *run) cannotReadSignature() bool { return r.signatures != nil && r.signatures.unreadable != "" }
