package transit

import (
	"context"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// maxJWTKID is the maximum length of a version's label, in bytes. It leaves room for a kid that is a URL.
const maxJWTKID = 256

// labelVersion gives the uncommitted import v its label for JWTs, which may be empty. A label that equals the
// thumbprint isn't stored. Every error names the field jwt_kid, so that a client can import the key without the label.
//
// Errors: errs.BadRequest, errs.ClusterLevel.
func (s *Service) labelVersion(
	ctx context.Context, c *node.Call, a *gate.Admission, k *keystate.Key, v *keystate.KeyVersion, label string,
) error {
	if err := checkJWTKID(k, label); err != nil {
		return err
	}

	// The version exists already if this import adds its private key.
	if old := c.View.VersionOf(k, v.Number); old != nil && old.JWTKID != "" {
		if label != "" && label != old.JWTKID {
			return errs.Invalid("jwt_kid", "of version %d is already %q, and can't be changed", v.Number, old.JWTKID)
		}
		return nil
	}

	if label != v.KID {
		v.JWTKID = label
	}
	if other := c.View.JWTKIDConflict(v); other != nil {
		return errs.Invalid("jwt_kid", "must be unique within the key, but JWTs of this version would have the key ID "+
			"of version %d; choose a different one", other.Number)
	}
	if v.JWTKID == "" {
		return nil
	}

	a.Note("jwt_kid", v.JWTKID)
	return errs.InField("jwt_kid", s.replica.AwaitFeatureLevel(ctx, feature.JWTKID))
}

// checkJWTKID accepts nearly any visible text, because a service can't change the kid of its existing tokens.
func checkJWTKID(k *keystate.Key, label string) error {
	unprintable := func(r rune) bool { return r == utf8.RuneError || !unicode.IsPrint(r) }

	switch {
	case label == "":
		return nil
	case !k.Type.Asymmetric() || k.Derived:
		return errs.Invalid("jwt_kid", "labels a public key, so a symmetric or derived key can't have one")
	case len(label) > maxJWTKID:
		return errs.Invalid("jwt_kid", "must be at most %d bytes, not %d", maxJWTKID, len(label))
	case strings.ContainsFunc(label, unprintable):
		return errs.Invalid("jwt_kid", "must contain only printable characters")
	case strings.TrimSpace(label) != label:
		return errs.Invalid("jwt_kid", "must not begin or end with a space")
	case gate.LooksSecret(label):
		return errs.Invalid("jwt_kid", "looks like a token or a share, and key IDs are public")
	}
	return nil
}
