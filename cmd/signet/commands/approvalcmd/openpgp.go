package approvalcmd

import (
	"context"

	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/cmd/signet/commands/pgpdigest"
)

// expectedDigests returns the digests that a request with the given reason lists if it is for the files. A request of
// "signet pgp sign --ask" is for one file, and lists the digest of its OpenPGP signature.
func expectedDigests(
	ctx context.Context, c *cli.Env, reason string, files []string, algorithm string,
) ([]string, error) {
	header, isOpenPGP := pgpdigest.ParseLabel(reason)
	if !isOpenPGP || len(files) != 1 {
		return digestsOf(ctx, c, files, algorithm)
	}

	digest, err := header.ApprovalDigest(ctx, c, files[0])
	return []string{digest}, err
}
