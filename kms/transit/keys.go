package transit

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// KeyRef names a key: the mount's path without its slash ("transit") and the
// key's name.
type KeyRef struct {
	Mount string
	Name  string
}

// KeyInfo describes a key. It holds no private half. AppendJSON encodes it as a wire.KeyData.
type KeyInfo struct {
	*stored.Key
	Versions []*stored.KeyVersion // in order, those that were asked for
}

// SymmetricState is what is to be said of Versions[i] of a symmetric key: its state
// where it is not active, "spent" for an active one that encrypts no more, else "".
func (k KeyInfo) SymmetricState(i int) string {
	switch v := k.Versions[i]; {
	case k.Type.Asymmetric():
		return ""
	case v.State != stored.Active:
		return string(v.State)
	case v.Encryptions >= stored.MaxEncryptions && v.Exhausted():
		return wire.VersionSpent
	}
	return ""
}

// VersionRange chooses the versions that a KeyInfo shows. The zero value is all of
// them, or the NewestVersions of a key that has more than MaxVersions.
type VersionRange struct {
	Only  uint32 // this one alone; 0 more than one
	After *uint32
	Limit int // how many, from After on; 0 is MaxVersions
	// InUse leaves out those below the key's minimum for decryption, as Vault does. Clients
	// publish the keys that they find here, and such a version is withdrawn.
	InUse bool
	// Signer is the version that signs and encrypts, alone.
	Signer bool
}

// What an answer shows of a key with many versions unless it is asked for others:
// a key with ten thousand must not take longer, or more memory, than one with two.
// Vault's clients get whole what they can be expected to have.
const (
	MaxVersions    = 100 // a key with more is not shown whole
	NewestVersions = 2   // which it shows instead
)

// FindMount finds the mount of ref. errs.NoMount if there is none.
func FindMount(c *node.Call, ref KeyRef) (*stored.Mount, error) {
	if m := c.View.Mount(ref.Mount + "/"); m != nil {
		return m, nil
	}
	return nil, errs.Errorf(errs.NoMount, "no handler for route: no engine is mounted at %s/", gate.Scrub(ref.Mount))
}

// FindKey finds the key of ref; missing is what to say when there is none.
func FindKey(c *node.Call, ref KeyRef, missing error) (*stored.Key, error) {
	m, err := FindMount(c, ref)
	if err != nil {
		return nil, err
	}
	if k := c.View.Key(m.UUID, ref.Name); k != nil {
		return k, nil
	}
	return nil, missing
}

// info describes k, which is st's record of the key or an earlier one.
func info(st *state.State, k *stored.Key, r VersionRange) KeyInfo {
	limit := uint32(MaxVersions)
	if r.Limit > 0 {
		limit = uint32(r.Limit)
	}
	first, last := r.first(k), k.Latest
	switch {
	case r.Only != 0:
		first, last = max(first, r.Only), min(last, r.Only)
	case r.After != nil && *r.After >= last:
		first, last = 1, 0
	case r.After != nil:
		first = max(first, *r.After+1)
		last = uint32(min(uint64(last), uint64(first)+uint64(limit)-1))
	case r.Limit > 0:
		first = uint32(max(int64(first), int64(last)-int64(limit)+1))
	case last-first >= MaxVersions:
		first = last - NewestVersions + 1
	}
	out := KeyInfo{Key: k}
	if first <= last {
		out.Versions = make([]*stored.KeyVersion, 0, last-first+1)
	}
	st.Versions(k.Mount, k.Name, first, last, func(v *stored.KeyVersion) { out.Versions = append(out.Versions, v) })
	return out
}

// written describes a key as a write of this request left it: result is the state
// machine's, or nil when there was nothing to change.
func (s *Service) written(c *node.Call, ref KeyRef, result any) (KeyInfo, error) {
	k, ok := result.(*stored.Key)
	if !ok {
		var err error
		if k, err = FindKey(c, ref, errs.KeyNotFound); err != nil {
			return KeyInfo{}, err
		}
	}
	out := info(c.View.State, k, VersionRange{})
	noteOmitted(c, out, k.MinAvailable)
	return out, nil
}

// first is the oldest version of a key that is in the range.
func (r VersionRange) first(k *stored.Key) uint32 {
	if r.InUse {
		return max(k.MinAvailable, k.MinDecryption)
	}
	return k.MinAvailable
}

// noteOmitted says which versions an answer leaves out that was to show those from first on.
func noteOmitted(c *node.Call, i KeyInfo, first uint32) {
	if len(i.Versions) > 0 && i.Versions[0].Number > first {
		c.Warnings = append(c.Warnings, fmt.Sprintf("this shows the versions from %d on; read the key with ?after=%d for those from %d on",
			i.Versions[0].Number, first-1, first))
	}
}

// CreateKey makes a key with one version. It needs update, as in Vault, or create
// if the key does not exist. If it exists nothing changes and a warning says so.
//
// Errors: errs.UnknownKeyType, errs.ExportRefused, errs.Unsupported, errs.BadRequest.
func (s *Service) CreateKey(ctx context.Context, c *node.Call, ref KeyRef, req wire.KeyCreateRequest) (KeyInfo, error) {
	mount, unlock, err := s.LockKey(ctx, c, ref, "transit/keys/create")
	if err != nil {
		return KeyInfo{}, err
	}
	defer unlock()
	old := c.View.Key(mount, ref.Name)
	exists := old != nil
	need := policy.Update
	// Whoever made the key with create alone may hear of it again.
	if (!exists || c.EarlierResult() != nil) && c.Caller.Allow(c.Path, policy.Create) {
		need = policy.Create
	}
	result, err := s.node.Write(ctx, c, node.Operation{Name: "transit/keys/create", Need: need, Action: pass.Generate, Key: mount + "/" + ref.Name}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Key = ref.Name
		if err := checkCreate(&req); err != nil {
			return nil, err
		}
		if gate.LooksSecret(ref.Name) {
			return nil, errs.Errorf(errs.BadRequest, "the key's name looks like a token or a share, and names are shown to everybody who may list them")
		}
		if exists {
			return nil, CheckUsable(old)
		}
		typ := stored.KeyType(req.Type)
		if typ == "" {
			typ = stored.AES256GCM
		}
		size, err := keyring.CheckKeySize(typ, int(req.KeySize.Value))
		if err != nil {
			return nil, err
		}
		v, err := s.Generate(ctx, a, mount, ref.Name, c.View.FirstVersion(mount, ref.Name), typ, size)
		if err != nil {
			return nil, err
		}
		return &state.CreateKey{
			Key:     stored.Key{Mount: mount, Name: ref.Name, Type: typ, AutoRotate: int64(req.AutoRotatePeriod.Value / time.Second), KeySize: uint32(size)},
			Version: *v,
		}, nil
	})
	if err != nil {
		return KeyInfo{}, err
	}
	switch {
	case exists && !c.Replayed:
		c.Warnings = append(c.Warnings, fmt.Sprintf("key %s already existed", ref.Name))
	case req.Type == string(stored.HMAC) && req.KeySize.Value == 0:
		c.Warnings = append(c.Warnings, fmt.Sprintf("no key_size was given: the key has %d bytes", keyring.DefaultKeySize))
	}
	return s.written(c, ref, result)
}

func checkCreate(r *wire.KeyCreateRequest) error {
	switch typ := stored.KeyType(r.Type); {
	case r.Type != "" && !typ.Known():
		return errs.Errorf(errs.UnknownKeyType, "unknown key type %s; use one of %v", stateerr.Quote(r.Type), stored.KeyTypes())
	case r.Exportable.Value:
		return errs.Errorf(errs.ExportRefused, "exportable keys do not exist: private keys leave by no path")
	case r.AllowPlaintextBackup.Value:
		return errs.Errorf(errs.ExportRefused, "plaintext backup does not exist: private keys leave by no path")
	case r.Derived.Value || r.ConvergentEncryption.Value:
		return errs.Errorf(errs.Unsupported, "derived and convergent keys are not supported")
	}
	if _, err := keyring.CheckKeySize(stored.KeyType(r.Type), int(r.KeySize.Value)); err != nil {
		return err
	}
	return checkAutoRotate(r.AutoRotatePeriod.Value)
}

func checkAutoRotate(d time.Duration) error {
	if d != 0 && d < time.Hour || d > 100*365*24*time.Hour {
		return errs.Errorf(errs.BadRequest, "auto rotate period must be 0 to disable or at least an hour, and at most 100 years, not %s", d)
	}
	return nil
}

// LockKey takes the lock of a key that is about to be changed, and then moves the
// call to the newest view. It returns the mount's UUID.
func (s *Service) LockKey(ctx context.Context, c *node.Call, ref KeyRef, operation string) (mount string, unlock func(), err error) {
	m, err := FindMount(c, ref)
	if err != nil {
		return "", nil, s.node.Refuse(c, node.Operation{Name: operation, Need: policy.Update}, err)
	}
	unlock, err = s.node.LockToWrite(ctx, c, operation, m.UUID+"/"+ref.Name, policy.Update, policy.Create)
	return m.UUID, unlock, err
}

func (s *Service) Generate(ctx context.Context, a *gate.Admission, mount, name string, number uint32, typ stored.KeyType, size int) (*stored.KeyVersion, error) {
	if typ.RSA() {
		leave, err := s.maker(ctx)
		if err != nil {
			return nil, err
		}
		defer leave()
	}
	g, err := s.keys.Generate(a.Pass(), mount, name, number, typ, size)
	if err != nil {
		return nil, err
	}
	a.Record.KeyVersion, a.Record.KID = number, g.KID
	return &stored.KeyVersion{
		Mount: mount, Name: name, Number: number, Type: typ, State: stored.Active,
		KID: g.KID, Public: g.Public, Sealed: g.Sealed,
	}, nil
}

// maker waits for its turn to make an RSA key. Making one keeps a processor busy
// for seconds: more at once would make none sooner, and take the processors from
// those who sign. Other keys take less than the wait. Error: errs.Busy.
func (s *Service) maker(ctx context.Context) (leave func(), err error) {
	select {
	case s.making <- struct{}{}:
		return func() { <-s.making }, nil
	case <-ctx.Done():
		return nil, errs.Errorf(errs.Busy, "too many keys are being made; nothing was done, try again")
	}
}

// ReadKey describes a key. It needs read. Errors: errs.NotFound, errs.BadRequest, and
// errs.VersionTooNew or errs.VersionTooOld for a version that is not there.
func (s *Service) ReadKey(c *node.Call, ref KeyRef, r VersionRange) (KeyInfo, error) {
	return s.readKey(c, "transit/keys/read", ref, r, false)
}

// ExportPublicKey is ReadKey for a key that has public keys, without the versions that verify
// nothing: who publishes what is found here must not go on trusting those. Error also:
// errs.KeyTypeUnsupported, and errs.Busy if one of them is withdrawn before the answer is ready.
func (s *Service) ExportPublicKey(c *node.Call, ref KeyRef, r VersionRange) (KeyInfo, error) {
	return s.readKey(c, "transit/export", ref, r, true)
}

// published leaves the versions of a key that are published, and has Confirm check that they
// still are.
func published(c *node.Call, key KeyInfo, r VersionRange) KeyInfo {
	key.Versions = slices.DeleteFunc(key.Versions, func(v *stored.KeyVersion) bool { return !v.State.Published() })
	c.Require(func(now *node.Call) error {
		k := now.View.Key(key.Mount, key.Name)
		for _, shown := range key.Versions {
			v := now.View.Version(key.Mount, key.Name, shown.Number)
			if k == nil || k.Deleted != 0 || v == nil || !v.State.Published() || v.Number < r.first(k) {
				return errs.ChangedMeanwhile("key", key.Name)
			}
		}
		return nil
	})
	return key
}

// readKey describes a key; with export, its published public keys alone.
func (s *Service) readKey(c *node.Call, operation string, ref KeyRef, r VersionRange, export bool) (KeyInfo, error) {
	var out KeyInfo
	err := s.node.Read(c, node.Operation{Name: operation, Need: policy.Read}, func(a *gate.Admission) error {
		a.Record.Key = ref.Name
		k, err := FindKey(c, ref, errs.NotFound)
		if err == nil {
			err = found(k)
		}
		if err == nil && export && !k.Type.Asymmetric() {
			err = errs.Errorf(errs.KeyTypeUnsupported, "unknown key type %s for export type public-key: such a key has no public half", k.Type)
		}
		if err != nil {
			return err
		}
		if r.Signer {
			r.Only = k.SignerNumber()
		}
		switch {
		case r.Only > k.Latest:
			return errs.Errorf(errs.VersionTooNew, "the key %s has no version %d yet; the latest is %d", k.Name, r.Only, k.Latest)
		case r.Only != 0 && r.Only < k.MinAvailable:
			return errs.Errorf(errs.VersionTooOld, "version %d of the key %s was trimmed; the oldest is %d", r.Only, k.Name, k.MinAvailable)
		case r.Only != 0 && r.Only < r.first(k):
			return errs.Errorf(errs.VersionTooOld, "version %d of the key %s is below its minimum decryption version, which is %d", r.Only, k.Name, k.MinDecryption)
		case r.Limit < 0 || r.Limit > MaxBatch:
			return errs.Errorf(errs.BadRequest, "limit is 1 to %d versions", MaxBatch)
		}
		out = info(c.View.State, k, r)
		if r.Only == 0 && r.After == nil && r.Limit == 0 {
			noteOmitted(c, out, r.first(k))
		}
		if export {
			out = published(c, out, r)
		}
		return nil
	})
	return out, err
}

// ListKeys returns the names of a mount's keys, sorted. It needs list. Errors:
// errs.NotFound when there are none.
func (s *Service) ListKeys(c *node.Call, mount string) ([]string, error) {
	var names []string
	err := s.node.Read(c, node.Operation{Name: "transit/keys/list", Need: policy.List}, func(*gate.Admission) error {
		m, err := FindMount(c, KeyRef{Mount: mount})
		if err != nil {
			return err
		}
		if names = c.View.KeyNames(m.UUID); len(names) == 0 {
			return errs.NotFound
		}
		return nil
	})
	return names, err
}

// RotateKey adds a version, which signs and encrypts from then on, or when the
// key's lead time is over. It needs update. Errors: errs.KeyNotFound,
// errs.BadTransition while a version is pending.
func (s *Service) RotateKey(ctx context.Context, c *node.Call, ref KeyRef) (KeyInfo, error) {
	return s.rotate(ctx, c, ref, 0)
}

// rotate rotates a key; if from is not 0, only from that version.
func (s *Service) rotate(ctx context.Context, c *node.Call, ref KeyRef, from uint32) (KeyInfo, error) {
	mount, unlock, err := s.LockKey(ctx, c, ref, "transit/keys/rotate")
	if err != nil {
		return KeyInfo{}, err
	}
	defer unlock()
	result, err := s.node.Write(ctx, c, node.Operation{Name: "transit/keys/rotate", Need: policy.Update, Action: pass.Generate, Key: mount + "/" + ref.Name}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Key = ref.Name
		k, err := FindKey(c, ref, errs.KeyNotFound)
		if err == nil {
			err = CheckUsable(k)
		}
		if err != nil {
			return nil, err
		}
		if from != 0 && k.Latest != from {
			return nil, nil // somebody rotated it meanwhile
		}
		if err := errs.First(mayRotate(k), notPending(c, k)); err != nil {
			return nil, err
		}
		v, err := s.Generate(ctx, a, k.Mount, k.Name, k.Latest+1, k.Type, int(k.KeySize))
		if err != nil {
			return nil, err
		}
		return &state.RotateKey{Version: *v}, nil
	})
	if err != nil {
		s.node.WakeScheduler() // it may be done all the same
		return KeyInfo{}, err
	}
	out, err := s.written(c, ref, result)
	if n := len(out.Versions); n == 0 || out.Versions[n-1].State == stored.Pending {
		s.node.WakeScheduler() // which looks at every key, so not after each rotation
	}
	return out, err
}

// notPending refuses a version after one that waits. Error: errs.BadTransition.
func notPending(c *node.Call, k *stored.Key) error {
	if latest := c.View.Version(k.Mount, k.Name, k.Latest); latest != nil && latest.State == stored.Pending {
		return errs.Errorf(errs.BadTransition, "a rotation of the key %s is under way: version %d becomes active after %s", k.Name, latest.Number, clock.Format(latest.ActiveAt))
	}
	return nil
}

// ExportKey refuses: there is no way to get a private key out. The caller needs
// read, so that the refusal tells strangers nothing.
func (s *Service) ExportKey(c *node.Call, ref KeyRef) error {
	return s.node.Read(c, node.Operation{Name: "transit/export", Need: policy.Read}, func(a *gate.Admission) error {
		a.Record.Key = ref.Name
		return errs.ExportRefused
	})
}
