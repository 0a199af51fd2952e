package pgpdigest

import (
	"context"
	"crypto"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"math"
	"regexp"
	"strings"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

var (
	labelPattern = regexp.MustCompile(`\[OpenPGP (\w+), (\w+), ([0-9A-F]{40}), (\S+)\]$`)

	typeNames = map[packet.SignatureType]string{
		packet.SigTypeBinary: "detached",
		packet.SigTypeText:   "cleartext",
	}
	algorithmNames = map[packet.PublicKeyAlgorithm]string{
		packet.PubKeyAlgoRSA:         "RSA",
		packet.PubKeyAlgoRSASignOnly: "RSA_S",
		packet.PubKeyAlgoECDSA:       "ECDSA",
		packet.PubKeyAlgoEdDSA:       "EdDSA",
	}
)

// Label describes the header of a data signature that uses SHA-512, in at most 90 bytes. Approvers may run another
// release than the job, so the format must not change.
func (h Header) Label() string {
	return fmt.Sprintf("[OpenPGP %s, %s, %X, %s]",
		typeNames[h.Type], algorithmNames[h.Algorithm], h.Fingerprint, h.Created.UTC().Format(time.RFC3339))
}

// ParseLabel returns the header whose label ends a request's reason, and reports whether there is one.
func ParseLabel(reason string) (Header, bool) {
	fields := labelPattern.FindStringSubmatch(reason)
	if fields == nil {
		return Header{}, false
	}

	// A date that overflows would put another date into the signature than the one that the approvers read.
	created, err := time.Parse(time.RFC3339, fields[4])
	if err != nil || created.Unix() < 0 || created.Unix() > math.MaxUint32 {
		return Header{}, false
	}

	fingerprint, _ := hex.DecodeString(fields[3]) // the pattern matches only hex
	h := Header{
		Type:        numberOf(typeNames, fields[1]),
		Algorithm:   numberOf(algorithmNames, fields[2]),
		Hash:        crypto.SHA512,
		Created:     created,
		Fingerprint: fingerprint,
	}
	return h, strings.HasSuffix(reason, h.Label()) // an unknown name results in a different label
}

func numberOf[N ~uint8](names map[N]string, wanted string) N {
	for number, name := range names {
		if name == wanted {
			return number
		}
	}
	return 0
}

// ApprovalDigest returns the digest that a request must list to allow a signature of the named file with this header.
// It has the form ALGORITHM:HEX.
func (h Header) ApprovalDigest(ctx context.Context, c *cli.Env, name string) (string, error) {
	in, err := c.OpenToHash(name)
	if err != nil {
		return "", err
	}
	defer in.Close()

	data := h.Hash.New()
	if h.Type == packet.SigTypeText {
		err = WriteCleartext(io.Discard, data, in.Stream(ctx, "hashing"), h.Hash, false)
	} else {
		_, err = io.Copy(data, in.Stream(ctx, "hashing"))
	}
	if err != nil {
		return "", err
	}

	digest := h.Digest(data)
	if h.Prehash() == 0 { // approvals identify a whole message by its SHA-256
		return fmt.Sprintf("%s:%x", wire.HashSHA2_256, sha256.Sum256(digest)), nil
	}
	return fmt.Sprintf("%s:%x", wire.HashSHA2_512, digest), nil
}
