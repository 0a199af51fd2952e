package transit

import (
	"cmp"
	"slices"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// Field is an optional binary field of a request, decoded from base64.
type Field struct {
	Bytes []byte
	Set   bool
	Err   error // the base64 decoding error, if any
}

// Item is the input of a single request, or one element of a batch. Each operation reads only the
// fields that it needs.
type Item struct {
	Input      Field  // message to sign, verify, HMAC or hash, or plaintext to encrypt
	Signature  string // signature to verify
	HMAC       string // HMAC to verify instead of a signature
	Ciphertext string // ciphertext to decrypt or rewrap
	AAD        Field
	CMAC       bool   // true if the caller asked to verify a CMAC, which is not supported
	Context    Field  // selects the key if the transit key is derived; otherwise ignored, with a warning
	Nonce      Field  // must be empty when encrypting: the server chooses nonces
	Version    int64  // key version to sign, HMAC, encrypt or rewrap with; 0 selects the default
	Count      int64  // number of random bytes to generate
	Format     string // encoding of the random bytes: "base64" (the default) or "hex"

	EncryptPadding, DecryptPadding string // padding schemes for an RSA key; "" means "oaep"
}

// Result is the output for one Item.
type Result struct {
	Text    string // signature, HMAC or ciphertext as "vault:v<N>:<base64>", or an encoded hash or random bytes
	Plain   []byte // plaintext returned by Decrypt or DataKey
	Public  []byte // public key for the signature, if Sign derived its key
	Valid   bool   // whether Verify accepted the signature or HMAC
	Version uint32
	Err     error // the item's error; if set, the other fields are zero

	from *keystate.KeyVersion // the version with which Rewrap decrypted
}

// MaxBatch is the maximum number of items in a batch.
const MaxBatch = 1000

// keyOperation describes a cryptographic operation on one key, for Service.run.
type keyOperation struct {
	op        node.Operation
	ref       KeyRef
	items     []Item
	batch     bool
	notFound  string    // error message if the key does not exist
	hashKinds [2]string // labels for hashing an item's input and output in the audit log
	claims    []string  // see SignOptions.AuditClaims
	check     func(k *keystate.Key) error
	process   func(u *keyring.Use, k *keystate.Key, it *Item) (Result, [2][]byte, error) // handles one item; the array holds the input and output to hash for the audit log

	admission *gate.Admission // set by run, for a process that adds to the audit record
}

// run performs an operation on all its items, with one policy check and one write to the audit log.
// For a batch, each item's error goes in its Result. For a single request, the error is returned
// directly.
func (s *Service) run(c *node.Call, t *keyOperation) ([]Result, error) {
	m, err := FindMount(c, t.ref)
	if err != nil {
		return nil, s.node.Refuse(c, node.Operation{Name: t.op.Name, Need: t.op.Need}, err)
	}
	s.requests.of(m).Add(1)
	t.op.Key = m.UUID + "/" + t.ref.Name
	results := make([]Result, len(t.items))
	err = s.node.Read(c, t.op, func(a *gate.Admission) error {
		t.admission, a.Record.Key = a, t.ref.Name
		if err := checkBatch(t.items, t.batch); err != nil {
			return err
		}
		k := c.View.Key(m.UUID, t.ref.Name)
		if k == nil {
			return explainMissing(c, m.UUID, t.ref.Name, errs.Errorf(errs.KeyNotFound, "%s", t.notFound))
		}
		if err := CheckUsable(k); err != nil {
			return err
		}
		a.Record.Alg = string(k.Type)
		if err := cmp.Or(blameField(t.check(k)), checkRuleAllows(c.View.State, k, t.op.Action, t.batch)); err != nil {
			return err
		}
		use, err := s.node.OpenKey(c, a.Pass(), t.op.Action, t.op.Key)
		if err != nil {
			return err
		}
		defer use.Close()
		defer noteDecrypted(a, results)
		if t.batch {
			err := runBatch(c, a, t.items, results, func(it *Item) (Result, audit.ItemHash, error) {
				r, audited, err := t.process(use, k, it)
				return r, audit.ItemHash{
					Input: s.node.Hash(t.hashKinds[0], t.op.Key, audited[0]), Output: s.node.Hash(t.hashKinds[1], t.op.Key, audited[1]),
					Claims: s.auditContext(t, k, it),
				}, err
			})
			if v := c.View.Version(k.Mount, k.Name, onlyVersion(results)); v != nil {
				a.Record.KID = v.KID // unlike the key's name and path, it survives a move of the mount
			}
			return err
		}
		if len(t.claims) > 0 {
			if err := s.recordClaims(&a.Record, t.op.Key, &t.items[0], t.claims); err != nil {
				return err
			}
		}
		var audited [2][]byte
		results[0], audited, err = t.process(use, k, &t.items[0])
		a.Record.KeyVersion, a.Record.Claims = results[0].Version, append(s.auditContext(t, k, &t.items[0]), a.Record.Claims...)
		if v := c.View.Version(k.Mount, k.Name, results[0].Version); v != nil {
			a.Record.KID = v.KID
		}
		a.Record.Input, a.Record.Output = s.node.Hash(t.hashKinds[0], t.op.Key, audited[0]), s.node.Hash(t.hashKinds[1], t.op.Key, audited[1])
		return blameField(err)
	})
	if err != nil {
		return nil, err
	}
	return results, nil
}

// onlyVersion returns the key version of all successful results, or 0 if they have none or several.
func onlyVersion(results []Result) (only uint32) {
	for i := range results {
		if v := results[i].Version; only == 0 {
			only = v
		} else if v != 0 && v != only {
			return 0
		}
	}
	return only
}

func checkBatch(items []Item, batch bool) error {
	if len(items) > MaxBatch {
		return errs.InField("batch_input",
			errs.Errorf(errs.BadRequest, "batch_input has %d items; at most %d are allowed", len(items), MaxBatch))
	}
	if batch && len(items) == 0 {
		return errs.InField("batch_input", errs.Errorf(errs.BadRequest, "missing batch input to process"))
	}
	return nil
}

// runBatch calls process on each item and stores the outcomes in results. It adds each item's
// hashes to the request's audit records.
func runBatch(c *node.Call, a *gate.Admission, items []Item, results []Result, process func(it *Item) (Result, audit.ItemHash, error)) error {
	a.Record.Items = len(items)
	hashes := make([]audit.ItemHash, len(items))
	perChunk := audit.ChunkItems
	defer c.ReleaseCPU()
	var stopped error
	for i := range items {
		if stopped = c.NextItem(a, i); stopped != nil {
			hashes = hashes[:i]
			break
		}
		r, audited, err := process(&items[i])
		if err = translate.Error(err); err != nil {
			if translate.Outcome(err) != audit.OutcomeRefused {
				return err // anything but a refusal is the server's failure, not this item's, so fail the batch
			}
			r = Result{Err: err}
			c.NoteItemError(err)
		}
		results[i] = r
		audited.Index, audited.Code, audited.KeyVersion = i, errs.Code(err), r.Version
		hashes[i] = audited
		if audited.Claims != nil {
			perChunk = audit.ChunkItems / 2 // ChunkItems leaves no room for the hash of a context
		}
	}
	for chunk, from := 1, 0; from < len(hashes); chunk, from = chunk+1, from+perChunk {
		a.Chunks = append(a.Chunks, &audit.Record{
			Type: audit.TypeChunk, RequestID: c.RequestID, Trace: c.Trace,
			Operation: a.Record.Operation, Key: gate.Scrub(a.Record.Key), Chunk: chunk,
			Hashes: hashes[from:min(from+perChunk, len(hashes))],
		})
	}
	return stopped
}

// checkedInput returns the item's input. Errors name the request's field and the operation, its verb.
func (it *Item) checkedInput(field, verb string) ([]byte, error) {
	if !it.Input.Set {
		return nil, errs.InField(field, errs.Errorf(errs.BadRequest,
			"missing %s to %s: send it in the field '%s', in base64", field, verb, field))
	}
	if it.Input.Err != nil {
		return nil, errs.InField(field,
			errs.Errorf(errs.BadRequest, "unable to decode %s as base64: %s; %s", field, it.Input.Err, wantBase64))
	}
	return it.Input.Bytes, nil
}

// wantBase64 ends the error for a binary field that does not decode.
const wantBase64 = "send standard base64 with padding, as the base64 command prints it, " +
	"rather than plain text or base64url"

// wrongType returns the error for an operation that keys of type t cannot do. It names the types that can.
func wrongType(t keystate.KeyType, purpose string, can func(keystate.KeyType) bool) error {
	able := slices.DeleteFunc(keystate.KeyTypes(), func(t keystate.KeyType) bool { return !can(t) })
	return errs.Errorf(errs.KeyTypeUnsupported, "key type %s does not support %s; use one of the key types %v",
		t, purpose, able)
}
