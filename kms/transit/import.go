package transit

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
)

// withoutIssuer converts the import of a transit key for ImportVersion: it has no kid and no
// token lifetime.
func withoutIssuer(i wire.KeyImport) *wire.IssuerImport {
	return &wire.IssuerImport{Ciphertext: i.Ciphertext, HashFunction: i.HashFunction}
}

// VersionAction returns the action that creates a key version: an import, unless i is nil.
func VersionAction(i *wire.IssuerImport) pass.Action {
	if i == nil {
		return pass.Generate
	}
	return pass.Import
}

// checkWrappedKey refuses what is wrong before anything is unwrapped. Error: errs.BadRequest.
func checkWrappedKey(i *wire.IssuerImport) error {
	switch _, err := i.Ciphertext.Value(); {
	case !i.Ciphertext.IsSet():
		return errs.Errorf(errs.BadRequest, "'ciphertext' is missing: the key, wrapped for what transit/wrapping_key answers")
	case err != nil:
		return errs.Errorf(errs.BadRequest, "unable to decode 'ciphertext' as base64")
	case keyring.CheckWrapHash(i.HashFunction.Value) != nil:
		return errs.Errorf(errs.BadRequest, "'hash_function' is one of %v", keyring.WrapHashes())
	case i.TokenTTL.Value < 0 || i.TokenTTL.Value%time.Second != 0 || i.TokenTTL.Value > jose.MaxTTL*time.Second:
		return errs.Errorf(errs.BadRequest, "'token_ttl' is in whole seconds, at most ten years, and 0 where it is not known, not %s", i.TokenTTL.Value)
	}
	return nil
}

// ImportVersion makes version at of an imported key. shortest is the bytes that an
// hmac key has at least, 0 for any. size is how many it has.
// Errors: errs.BadRequest, errs.UnwrapFailed, errs.KeyRejected.
func (s *Service) ImportVersion(ctx context.Context, c *node.Call, a *gate.Admission, at VersionID, typ stored.KeyType, shortest int, i *wire.IssuerImport) (v *stored.KeyVersion, size int, err error) {
	ciphertext, _ := i.Ciphertext.Value() // checkWrappedKey reports bad base64
	a.Record.Input = s.node.Hash(gate.HashWrappedKey, at.Mount+"/"+at.Name, ciphertext)
	a.Note("imported", "true")
	if err := checkWrappedKey(i); err != nil {
		return nil, 0, err
	}
	wrapping := c.View.WrappingKey(at.Mount)
	if wrapping == nil {
		return nil, 0, errs.Errorf(errs.BadRequest, "nothing was wrapped for this cluster, which has no wrapping key yet: read wrapping_key first")
	}
	leave, err := s.maker(ctx)
	if err != nil {
		return nil, 0, err
	}
	defer leave()
	g, size, err := s.keys.Import(a.Pass(), at.Mount, at.Name, at.Number, typ, &keyring.Imported{
		Wrapping: wrapping, Ciphertext: ciphertext, Hash: i.HashFunction.Value, MinSize: shortest, KID: i.KID.Value,
		Fingerprint: shortest != 0, // the shared secret of an issuer
	})
	if err != nil {
		return nil, 0, err
	}
	a.Record.KeyVersion, a.Record.KID = at.Number, g.KID
	if len(g.Public) != 0 {
		sum := sha256.Sum256(g.Public)
		a.Note("public_sha256", hex.EncodeToString(sum[:]))
	}
	if err := notKnown(c, at, g.Public); err != nil {
		return nil, 0, err
	}
	return &stored.KeyVersion{
		Mount: at.Mount, Name: at.Name, Number: at.Number, Type: typ, State: stored.Active,
		KID: g.KID, Public: g.Public, Sealed: g.Sealed, Imported: true, Fingerprint: g.Fingerprint,
	}, size, nil
}

// notKnown refuses a key that is another version already: what was given up or
// destroyed must not come back under another number. Error: errs.BadRequest.
func notKnown(c *node.Call, at VersionID, public []byte) (err error) {
	k := c.View.Key(at.Mount, at.Name)
	if k == nil || len(public) == 0 {
		return nil
	}
	c.View.EachVersion(k, func(v *stored.KeyVersion) {
		if string(v.Public) == string(public) {
			err = errs.Errorf(errs.BadRequest, "this key is version %d of %s already, which is %s", v.Number, k.Name, v.State)
		}
	})
	return err
}

// ImportKey makes a key of a private key that was made elsewhere. It needs update.
//
// Errors: errs.UnknownKeyType, errs.ExportRefused, errs.Unsupported, errs.BadRequest for a
// name that is in use too, errs.KeyBound, errs.KeyDeleted, errs.UnwrapFailed, errs.KeyRejected.
func (s *Service) ImportKey(ctx context.Context, c *node.Call, ref KeyRef, req wire.KeyImportRequest) (KeyInfo, error) {
	const operation = "transit/keys/import"
	mount, unlock, err := s.LockKey(ctx, c, ref, operation)
	if err != nil {
		return KeyInfo{}, err
	}
	defer unlock()
	result, err := s.node.Write(ctx, c, node.Operation{Name: operation, Need: policy.Update, Action: pass.Import, Key: mount + "/" + ref.Name}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Key = ref.Name
		if err := checkImport(&req, ref.Name); err != nil {
			return nil, err
		}
		if old := c.View.Key(mount, ref.Name); old != nil {
			return nil, errs.First(CheckUsable(old), errs.Errorf(errs.BadRequest, "the import path cannot be used with an existing key; use import_version to add a version to an imported key"))
		}
		typ := stored.KeyType(req.Type)
		if typ == "" {
			typ = stored.AES256GCM
		}
		a.Note("key_type", string(typ))
		v, size, err := s.ImportVersion(ctx, c, a, VersionID{mount, ref.Name, c.View.FirstVersion(mount, ref.Name)}, typ, 0, withoutIssuer(req.KeyImport))
		if err != nil {
			return nil, err
		}
		return &state.CreateKey{
			Key: stored.Key{Mount: mount, Name: ref.Name, Type: typ, AutoRotate: int64(req.AutoRotatePeriod.Value / time.Second), KeySize: uint32(size),
				Imported: true, ImportRotation: req.AllowRotation.Value},
			Version: *v,
		}, nil
	})
	if err != nil {
		return KeyInfo{}, err
	}
	return s.written(c, ref, result)
}

func checkImport(r *wire.KeyImportRequest, name string) error {
	create := wire.KeyCreateRequest{Type: r.Type, Derived: r.Derived, Exportable: r.Exportable, AllowPlaintextBackup: r.AllowPlaintextBackup, AutoRotatePeriod: r.AutoRotatePeriod}
	if err := errs.First(publicAlone(r.PublicKey), checkCreate(&create)); err != nil {
		return err
	}
	switch {
	case gate.LooksSecret(name):
		return errs.Errorf(errs.BadRequest, "the key's name looks like a token or a share, and names are shown to everybody who may list them")
	case r.AutoRotatePeriod.Value != 0 && !r.AllowRotation.Value:
		return errs.Errorf(errs.BadRequest, "allow_rotation must be set to true if auto-rotation is enabled")
	}
	return nil
}

func publicAlone(publicKey wire.String) error {
	if publicKey.Value == "" {
		return nil
	}
	return errs.Errorf(errs.Unsupported, "a public key alone is not imported: verify with it where it is, or import the private key as 'ciphertext'")
}

// ImportKeyVersion adds a version to an imported key, which signs and encrypts from
// then on, or when the key's lead time is over. It needs update.
//
// Errors: errs.KeyNotFound, errs.KeyDeleted, errs.KeyBound, errs.BadRequest for a key that was
// not imported too, errs.BadTransition, errs.UnwrapFailed, errs.KeyRejected.
func (s *Service) ImportKeyVersion(ctx context.Context, c *node.Call, ref KeyRef, req wire.KeyImportVersionRequest) (KeyInfo, error) {
	const operation = "transit/keys/import-version"
	mount, unlock, err := s.LockKey(ctx, c, ref, operation)
	if err != nil {
		return KeyInfo{}, err
	}
	defer unlock()
	result, err := s.node.Write(ctx, c, node.Operation{Name: operation, Need: policy.Update, Action: pass.Import, Key: mount + "/" + ref.Name}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Key = ref.Name
		k, err := FindKey(c, ref, errs.Errorf(errs.KeyNotFound, "no key found with name %s; to import a new key, use the import/ endpoint", gate.Scrub(ref.Name)))
		if err == nil {
			err = errs.First(CheckUsable(k), publicAlone(req.PublicKey), notPending(c, k))
		}
		switch {
		case err != nil:
			return nil, err
		case req.Version.Set:
			return nil, errs.Errorf(errs.Unsupported, "'version' is for versions that have a public key alone, and there are none; leave it out to add a version")
		case !k.Imported:
			return nil, errs.Errorf(errs.BadRequest, "the import_version endpoint can only be used with an imported key, which was not rotated here since")
		}
		v, size, err := s.ImportVersion(ctx, c, a, VersionID{k.Mount, k.Name, k.Latest + 1}, k.Type, 0, withoutIssuer(req.KeyImport))
		if err != nil {
			return nil, err
		}
		return &state.RotateKey{Version: *v, KeySize: uint32(size)}, nil
	})
	s.node.WakeScheduler() // the new version may be pending
	if err != nil {
		return KeyInfo{}, err
	}
	return s.written(c, ref, result)
}

// mayRotate refuses a version made here to a key that was imported without that.
// Error: errs.RotationNotAllowed.
func mayRotate(k *stored.Key) error {
	if !k.Imported || k.ImportRotation || k.Issuer != "" {
		return nil
	}
	return errs.Errorf(errs.RotationNotAllowed, "imported key %s does not allow rotation here; import its next version with import_version", k.Name)
}
