package transit

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"time"

	"github.com/signet-kms/signet/client/algname"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// withoutIssuer converts a transit key import to the IssuerImport that ImportVersion takes. The
// issuer-only fields, KID and TokenTTL, stay unset.
func withoutIssuer(i wire.KeyImport) *wire.IssuerImport {
	return &wire.IssuerImport{Ciphertext: i.Ciphertext, HashFunction: i.HashFunction}
}

// VersionAction returns the keyring action needed to create a key version: pass.Generate if i is
// nil, and pass.Import otherwise.
func VersionAction(i *wire.IssuerImport) pass.Action {
	if i == nil {
		return pass.Generate
	}
	return pass.Import
}

// checkWrappedKey validates an import request before unwrapping. Error: errs.BadRequest.
func checkWrappedKey(i *wire.IssuerImport) error {
	switch _, err := i.Ciphertext.Value(); {
	case !i.Ciphertext.IsSet():
		return errs.Errorf(errs.BadRequest, "'ciphertext' is missing: send the key wrapped with the public key from this mount's wrapping_key")
	case err != nil:
		return errs.Errorf(errs.BadRequest, "unable to decode 'ciphertext' as base64; it is the wrapped key, not PEM: %s", wantBase64)
	case keyring.CheckWrapHash(i.HashFunction.Value) != nil:
		return errs.Errorf(errs.BadRequest, "'hash_function' is not known; %s", algname.Advice(i.HashFunction.Value, keyring.WrapHashes()))
	}
	return checkTokenTTL(i)
}

func checkTokenTTL(i *wire.IssuerImport) error {
	if ttl := i.TokenTTL.Value; ttl < 0 || ttl%time.Second != 0 || ttl > profile.MaxTTL*time.Second {
		return errs.Errorf(errs.BadRequest, "'token_ttl' must be in whole seconds, at most ten years, or 0 if unknown, not %s", i.TokenTTL.Value)
	}
	return nil
}

// ImportVersion unwraps an imported key and returns it as an uncommitted key version. For an HMAC
// key, minSize is the minimum length in bytes (0 for none) and size is the actual length. For a device key,
// use AdoptVersion instead.
//
// Errors: errs.BadRequest, errs.UnwrapFailed, errs.KeyRejected.
func (s *Service) ImportVersion(ctx context.Context, c *node.Call, a *gate.Admission, at VersionID, typ keystate.KeyType, minSize int, i *wire.IssuerImport) (v *keystate.KeyVersion, size int, err error) {
	return unwrapVersion(ctx, s, c, a, at, typ, minSize, i, nil)
}

// unwrapVersion implements ImportVersion. If the key is the private key of the public-only version
// completes, which may be nil, the result has that version's number.
func unwrapVersion(ctx context.Context, s *Service, c *node.Call, a *gate.Admission, at VersionID, typ keystate.KeyType, minSize int, i *wire.IssuerImport, completes *keystate.KeyVersion) (v *keystate.KeyVersion, size int, err error) {
	ciphertext, _ := i.Ciphertext.Value() // checkWrappedKey below reports the error
	a.Record.Input = s.node.Hash(gate.HashWrappedKey, at.Mount+"/"+at.Name, ciphertext)
	a.Note("imported", "true")
	if err := checkWrappedKey(i); err != nil {
		return nil, 0, err
	}
	wrapping := c.View.WrappingKey(at.Mount)
	if wrapping == nil {
		return nil, 0, errs.Errorf(errs.BadRequest, "this mount has no wrapping key yet: read wrapping_key first, and wrap the key with it")
	}
	release, err := s.node.AcquireKeygen(ctx, c)
	if err != nil {
		return nil, 0, err
	}
	defer release()
	g, size, err := s.keys.Import(a.Pass(), at.Mount, at.Name, at.Number, typ, &keyring.Imported{
		Wrapping: wrapping, Ciphertext: ciphertext, Hash: i.HashFunction.Value, MinSize: minSize, KID: i.KID.Value,
		Fingerprint: minSize != 0, // only issuers' HMAC keys need a fingerprint, and only they have a minSize
		Completes:   completes,
	})
	if err != nil {
		return nil, 0, err
	}
	if g.Doubt != "" {
		c.Warn(g.Doubt)
	}
	if completes != nil && bytes.Equal(g.Public, completes.Public) {
		at.Number = completes.Number
	}
	v, err = importedVersion(c, a, at, typ, g)
	return v, size, err
}

// importedVersion adds imported key material to the audit record, and returns it as an uncommitted
// key version. Error: errs.BadRequest if another version has the same key.
func importedVersion(c *node.Call, a *gate.Admission, at VersionID, typ keystate.KeyType, g *keyring.Generated) (*keystate.KeyVersion, error) {
	a.Record.KeyVersion = at.Number
	a.Record.KID = g.KID
	notePublicKey(a, g.Public)
	if c.View.Version(at.Mount, at.Name, at.Number) == nil { // a restored key may repeat the public key of a version that is being completed
		if err := checkNotDuplicate(c, at, g.Public); err != nil {
			return nil, err
		}
	}
	v := &keystate.KeyVersion{
		Mount: at.Mount, Name: at.Name, Number: at.Number, Type: typ, State: keystate.Active,
		KID: g.KID, Public: g.Public, Sealed: g.Sealed, Imported: true, Fingerprint: g.Fingerprint,
	}
	if storesSecretSums(c) {
		v.SecretSum = g.SecretSum
	}
	return v, nil
}

func notePublicKey(a *gate.Admission, public []byte) {
	if len(public) != 0 {
		sum := sha256.Sum256(public)
		a.Note("public_sha256", hex.EncodeToString(sum[:]))
	}
}

// storesSecretSums reports whether every node knows KeyVersion.SecretSum. Until then, imports succeed without it.
func storesSecretSums(c *node.Call) bool { return c.View.Membership.Level >= feature.SecretSums }

// checkNotDuplicate returns errs.BadRequest if an existing version of the key has the same public
// key. This prevents a compromised or destroyed version from being imported again under a new
// number.
func checkNotDuplicate(c *node.Call, at VersionID, public []byte) (err error) {
	k := c.View.Key(at.Mount, at.Name)
	if k == nil || len(public) == 0 {
		return nil
	}
	c.View.EachVersion(k, func(v *keystate.KeyVersion) {
		if string(v.Public) == string(public) {
			err = errs.Errorf(errs.BadRequest, "this key was already imported as version %d of %s, which is %s",
				v.Number, k.Name, v.State)
		}
	})
	return err
}

// ImportKey creates a key from a wrapped private key, a public key alone, or a key in a device. It requires the
// update capability.
//
// Errors: errs.UnknownKeyType, errs.ExportRefused, errs.Unsupported, errs.BadRequest (also if the
// name is taken), errs.KeyBound, errs.KeyDeleted, errs.UnwrapFailed, errs.KeyRejected.
func (s *Service) ImportKey(ctx context.Context, c *node.Call, ref KeyRef, req wire.KeyImportRequest) (KeyInfo, error) {
	const operation = "transit/keys/import"
	if source := deviceSource(req.KeyImport, req.Device, req.DeviceKey, req.DryRun); Adopts(source) {
		adopt := &adoption{service: s, call: c, ref: ref, source: source, first: &req}
		return adopt.run(ctx, operation)
	}

	mount, unlock, err := s.LockKey(ctx, c, ref, operation)
	if err != nil {
		return KeyInfo{}, err
	}
	defer unlock()

	op := node.Operation{Name: operation, Need: policy.Update, Action: pass.Import, Key: mount + "/" + ref.Name}
	result, err := s.node.Write(ctx, c, op, func(a *gate.Admission) (state.Command, error) {
		a.Record.Key = ref.Name
		typ, err := checkImport(c, &req, ref.Name)
		if err != nil {
			return nil, err
		}
		if old := c.View.Key(mount, ref.Name); old != nil {
			return nil, cmp.Or(CheckUsable(old), errs.Errorf(errs.BadRequest, "the import path cannot be used with an existing key; use import_version to add a version to an imported key"))
		}
		a.Note("key_type", string(typ))
		k := keystate.Key{
			Mount: mount, Name: ref.Name, Type: typ, AutoRotate: int64(req.AutoRotatePeriod.Value / time.Second),
			Imported: true, ImportRotation: req.AllowRotation.Value, Derived: req.Derived.Value, Convergent: req.ConvergentEncryption.Value,
		}
		v, size, err := importMaterial(ctx, s, c, a, &k, c.View.FirstVersion(mount, ref.Name), req.KeyImport, req.PublicKey.Value, nil)
		if err != nil {
			return nil, err
		}
		if err := s.labelVersion(ctx, c, a, &k, v, req.JWTKID.Value); err != nil {
			return nil, err
		}
		k.KeySize = uint32(size)
		return &keystate.CreateKey{Key: k, Version: *v}, nil
	})
	if err != nil {
		return KeyInfo{}, err
	}
	WarnOfLostName(c, mount, ref.Name)
	warnOfNewKeysJWKS(c, result)
	WarnIfShared(c, mount, ref.Name)
	return describeAfterWrite(c, ref, result)
}

func checkImport(c *node.Call, r *wire.KeyImportRequest, name string) (keystate.KeyType, error) {
	create := wire.KeyCreateRequest{
		Type: r.Type, ParameterSet: r.ParameterSet, Derived: r.Derived, ConvergentEncryption: r.ConvergentEncryption,
		Exportable: r.Exportable, AllowPlaintextBackup: r.AllowPlaintextBackup, AutoRotatePeriod: r.AutoRotatePeriod, Context: r.Context,
	}
	typ, err := checkCreate(&create)
	switch {
	case err != nil:
		return "", err
	case gate.LooksSecret(name):
		return "", errs.Errorf(errs.BadRequest, "the key's name looks like a token or a share, and names are visible to anyone who can list keys")
	case r.AutoRotatePeriod.Value != 0 && !r.AllowRotation.Value:
		return "", errs.Errorf(errs.BadRequest, "allow_rotation must be set to true if auto-rotation is enabled")
	}
	warnOfNewKeyOptions(c, typ, &create)
	return typ, nil
}

// ImportKeyVersion adds a version to an imported key. The caller needs the update capability. The
// new version becomes the default after the key's lead time, if any. A key in a device can become the next version of
// any key of the same type, even if that key wasn't imported.
//
// No version is added if the request brings the private key of a public-only version: of the one
// that req.Version names or, as in Vault, of the latest. That version is completed instead.
//
// Errors: errs.KeyNotFound, errs.KeyDeleted, errs.KeyBound, errs.BadRequest (also if the key was
// not imported), errs.BadTransition, errs.UnwrapFailed, errs.KeyRejected.
func (s *Service) ImportKeyVersion(ctx context.Context, c *node.Call, ref KeyRef, req wire.KeyImportVersionRequest) (KeyInfo, error) {
	const operation = "transit/keys/import-version"
	if source := deviceSource(req.KeyImport, req.Device, req.DeviceKey, req.DryRun); Adopts(source) {
		adopt := &adoption{service: s, call: c, ref: ref, source: source, next: &req}
		return adopt.run(ctx, operation)
	}

	mount, unlock, err := s.LockKey(ctx, c, ref, operation)
	if err != nil {
		return KeyInfo{}, err
	}
	defer unlock()

	op := node.Operation{Name: operation, Need: policy.Update, Action: pass.Import, Key: mount + "/" + ref.Name}
	result, err := s.node.Write(ctx, c, op, func(a *gate.Admission) (state.Command, error) {
		a.Record.Key = ref.Name
		k, err := findUsableKey(c, ref, errNoKeyForVersion(ref))
		switch {
		case err != nil:
			return nil, err
		case !k.Imported:
			return nil, errs.Errorf(errs.BadRequest, "the import_version endpoint can only be used with an imported key that has not been rotated since its import")
		}
		completes, err := versionToComplete(c, k, &req)
		if err == nil && completes == nil {
			err = checkNotPending(c, k)
		}
		if err != nil {
			return nil, err
		}
		v, size, err := importMaterial(ctx, s, c, a, k, k.Latest+1, req.KeyImport, req.PublicKey.Value, completes)
		if err == nil {
			err = s.labelVersion(ctx, c, a, k, v, req.JWTKID.Value)
		}
		switch {
		case err != nil:
			return nil, err
		case v.Number <= k.Latest:
			a.Note("completed", "true")
			return &keystate.AmendVersion{
				Mount:  k.Mount,
				Name:   k.Name,
				Number: v.Number,
				Public: v.Public,
				Sealed: v.Sealed,
				JWTKID: v.JWTKID,
			}, nil
		case req.Version.Set:
			return nil, errs.Errorf(errs.KeyRejected, "cannot import key, key pair does not match: this is not the private key of version %d", completes.Number)
		}
		cmd := rotation(c, k, v)
		cmd.KeySize = uint32(size)
		return cmd, checkNotPending(c, k)
	})
	s.node.WakeScheduler() // the new version may be waiting for its activation time, which the scheduler must learn of
	if err != nil {
		return KeyInfo{}, err
	}
	WarnIfShared(c, mount, ref.Name)
	return describeAfterWrite(c, ref, result)
}

func errNoKeyForVersion(ref KeyRef) error {
	return errs.Errorf(errs.KeyNotFound,
		"no key found with name %s; to import a new key, use the import/ endpoint", gate.Scrub(ref.Name))
}
