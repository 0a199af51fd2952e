package pgpcmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/seal/pgp"
)

func newRenewCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "renew KEY --ttl DURATION", Short: "change when an OpenPGP certificate expires", Args: cli.ExactArgs("KEY"),
		Long: `Changes when a certificate expires, even if it has already expired. The
fingerprint stays the same. Afterward, export the certificate and give it to your
verifiers again.`,
		Example: "  signet pgp renew release --ttl 730d",
	}
	ttl := ttlFlag(cmd, "(required)")
	number := versionFlag(cmd, "renew the certificate of version `N` (default: the version that makes OpenPGP signatures)")
	return onKey(c, cmd, func(ctx context.Context, k key, _ []string) error {
		if !ttl.Set {
			return cli.Usage(cmd, "--ttl is missing")
		}
		v, err := k.version(ctx, number.Value)
		if err != nil {
			return err
		}
		if v.own.PublicKey.IsSubkey {
			return cli.WithHints(errors.New("only the primary key can renew a subkey"), k.renewHint(v))
		}
		s, err := k.signer(ctx, v)
		if err != nil {
			return err
		}
		renewed, err := s.renew(ctx, v.cert, *ttl)
		if err != nil {
			return err
		}
		data, err := k.store(ctx, renewed, nil)
		if err != nil {
			return err
		}
		warnOfShortTTL(c, k, *ttl, v.Version)
		return printCertificates(c, data)
	})
}

func (k key) renewHint(v version) string {
	if v.own.PublicKey.IsSubkey {
		return "renew it with gpg --quick-set-expire, and then run: gpg --export " + v.Fingerprint + " | signet pgp adopt " + k.Args("-")
	}
	return "renew it with: signet pgp renew " + k.Args("--ttl DURATION")
}

func ttlFlag(cmd *cobra.Command, more string) *wire.Duration {
	ttl := new(wire.Duration)
	cmd.Flags().Var(cli.DurationFlag{To: ttl}, "ttl", "time from now until the certificate expires, such as 730d, or 0 for never "+more)
	return ttl
}

// warnOfShortTTL catches a --ttl in gpg's units, where 730 means days and 6m means months.
func warnOfShortTTL(c *cli.Env, k key, ttl wire.Duration, version int) {
	if ttl.Value > 0 && ttl.Value < 24*time.Hour {
		c.Note(fmt.Sprintf("warning: the certificate expires in only %v; to give the time in days, run: signet pgp renew %s",
			ttl.Value, k.Args("--key-version", fmt.Sprint(version), "--ttl 730d")))
	}
}

// lifetime returns the subpacket that makes the key expire after ttl, or nil if ttl is 0.
func (s *signer) lifetime(ttl wire.Duration) ([]byte, error) {
	if ttl.Value == 0 {
		return nil, nil
	}
	end := s.time.Add(ttl.Value).Unix()
	if ttl.Value < time.Second || end > math.MaxUint32 {
		return nil, cli.UsageError("--ttl must be at least one second, and must end before 2106", "for no expiration, use --ttl 0")
	}
	return subpacket(subKeyLifetime, be32(end-s.key.CreationTime.Unix())...), nil
}

// renew returns cert with a new self-signature on each valid user ID. It keeps the old self-signatures, because
// Sequoia checks a data signature against the one that was in effect at the time.
func (s *signer) renew(ctx context.Context, cert *pgp.Certificate, ttl wire.Duration) (out []byte, _ error) {
	lifetime, err := s.lifetime(ttl)
	if err != nil {
		return nil, err
	}
	if lifetime == nil && photoExpires(cert) {
		return nil, cli.UsageError("gpg would go on using the expiration date of the certificate's photo ID",
			"override that date with a distant one, such as --ttl 10000d")
	}
	for r := packet.NewOpaqueReader(bytes.NewReader(cert.Binary)); ; {
		p, err := r.Next()
		if err == io.EOF {
			return out, nil
		} else if err != nil {
			return nil, err
		}
		out = append(out, encodePacket(p.Tag, p.Contents)...)
		if id := cert.Identities[string(p.Contents)]; p.Tag == pgp.TagUserID && id != nil && len(id.Revocations) == 0 {
			self, err := s.recertify(ctx, id, lifetime)
			if err != nil {
				return nil, err
			}
			out = append(out, self...)
		}
	}
}

// photoExpires reports whether a signature on a photo ID makes the key expire. gpg takes the date from the newest
// self-signature that has one, and renew doesn't sign photo IDs.
func photoExpires(cert *pgp.Certificate) bool {
	r, inPhoto := packet.NewOpaqueReader(bytes.NewReader(cert.Binary)), false
	for p, err := r.Next(); err == nil; p, err = r.Next() {
		parsed, _ := p.Parse()
		if sig, ok := parsed.(*packet.Signature); p.Tag != pgp.TagSignature {
			inPhoto = p.Tag == pgp.TagAttribute
		} else if inPhoto && ok && sig.KeyLifetimeSecs != nil && *sig.KeyLifetimeSecs != 0 {
			return true
		}
	}
	return false
}

// recertify returns a self-signature that supersedes id's, with the same flags and preferences.
func (s signer) recertify(ctx context.Context, id *openpgp.Identity, lifetime []byte) ([]byte, error) {
	const header, trailer, critical = 6, 6, 0x80
	old := id.SelfSignature
	subpackets, err := packet.OpaqueSubpackets(old.HashSuffix[header : len(old.HashSuffix)-trailer])
	if err != nil {
		return nil, err
	}
	var kept bytes.Buffer
	for _, sub := range subpackets {
		switch sub.SubType &^ critical {
		case subCreated, subSignatureLifetime, subKeyLifetime, subIssuerID, subIssuerFingerprint:
		default:
			_ = sub.Serialize(&kept) // a buffer can't fail
		}
	}
	if !s.time.After(old.CreationTime) {
		s.time = old.CreationTime.Add(time.Second)
	}
	return s.certify(ctx, id.Name, append(kept.Bytes(), lifetime...))
}
