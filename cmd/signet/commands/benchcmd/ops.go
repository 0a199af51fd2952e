package benchcmd

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

// benchOp is an operation that signet bench can measure. To add one, write its start function and
// list it in benchOps.
type benchOp struct {
	name  string
	about string
	takes benchFlagSet
	start func(ctx context.Context, t *benchTarget) (benchWork, error)
}

// benchFlagSet is the set of flags that an operation accepts.
type benchFlagSet uint8

const (
	takesMount benchFlagSet = 1 << iota
	takesKey
	takesSize
	takesBatch
	takesHash  // --hash, --padding and --marshaling
	takesToken // --issuer, --profile, --sub and --aud

	takesInputs = takesMount | takesKey | takesSize | takesBatch
)

func benchOps() []benchOp {
	return []benchOp{
		{"sign", "sign inputs", takesInputs | takesHash, benchSign},
		{"verify", "verify an existing signature", takesInputs | takesHash, benchVerify},
		{"encrypt", "encrypt inputs", takesInputs, benchEncrypt},
		{"decrypt", "decrypt an existing ciphertext", takesInputs, benchDecrypt},
		{"rewrap", "re-encrypt a ciphertext", takesInputs, benchRewrap},
		{"hmac", "compute the HMAC of inputs", takesInputs, benchHMAC},
		{"hash", "hash an input with SHA-256", takesMount | takesSize, benchHash},
		{"random", "get random bytes", takesMount | takesSize, benchRandom},
		{"key-read", "read a key's metadata", takesMount | takesKey, benchKeyRead},
		{"jwt-sign", "issue tokens", takesToken | takesBatch, benchJWTSign},
		{"jwt-verify", "verify existing tokens", takesToken | takesBatch, benchJWTVerify},
		{"token-lookup", "look up the current token", 0, benchTokenLookup},
	}
}

// benchTarget holds the client and inputs that all workers share.
type benchTarget struct {
	client *client.Client
	keys   client.Transit
	mount  string
	key    string
	sign   wire.SignOptions
	inputs [][]byte // random input data, one slice per batch item
	batch  bool     // whether to send the inputs as batch_input
	token  benchToken
	items  int // number of JWTs in each batch request; 0 means no batching
}

// path returns the API path of an operation on the key.
func (t *benchTarget) path(operation string) string {
	return strings.Trim(t.mount, "/") + "/" + operation + "/" + t.key
}

// benchWork is a prepared operation. Each worker calls do() repeatedly and verifies its first
// answer with check(). Operations that verify their own answers leave the check field nil.
type benchWork struct {
	do    func(ctx context.Context) (answer []string, err error)
	check func(ctx context.Context, answer []string) error

	checkPath string // the API path on which check needs the update capability
}

// errWrongAnswer aborts a run, since timings of incorrect responses are meaningless.
var errWrongAnswer = errors.New("the server returned an incorrect result")

// itemFailed is the error of one item in an otherwise successful batch response.
type itemFailed struct{ wire.ItemError }

func (e *itemFailed) Error() string { return e.ItemError.Error }

func itemError(e wire.ItemError) error {
	if e.Error == "" {
		return nil
	}
	return &itemFailed{e}
}

func randomInputs(n, size int) [][]byte {
	out := make([][]byte, n)
	for i := range out {
		out[i] = make([]byte, size)
		_, _ = rand.Read(out[i]) // never fails
	}
	return out
}

func benchSign(_ context.Context, t *benchTarget) (benchWork, error) {
	return benchWork{do: t.signAll, check: t.verifyAll, checkPath: t.path("verify")}, nil
}

func benchVerify(ctx context.Context, t *benchTarget) (benchWork, error) {
	signatures, err := t.signAll(ctx)
	return benchWork{do: func(ctx context.Context) ([]string, error) { return nil, t.verifyAll(ctx, signatures) }}, err
}

func benchEncrypt(_ context.Context, t *benchTarget) (benchWork, error) {
	return benchWork{do: t.encryptAll, check: t.decryptAll, checkPath: t.path("decrypt")}, nil
}

func benchDecrypt(ctx context.Context, t *benchTarget) (benchWork, error) {
	ciphertexts, err := t.encryptAll(ctx)
	return benchWork{do: func(ctx context.Context) ([]string, error) { return nil, t.decryptAll(ctx, ciphertexts) }}, err
}

func benchKeyRead(_ context.Context, t *benchTarget) (benchWork, error) {
	return benchWork{do: func(ctx context.Context) ([]string, error) {
		key, err := t.keys.ReadKey(ctx, t.key)
		if err == nil && key.Name != t.key {
			err = fmt.Errorf("%w: the response describes a different key", errWrongAnswer)
		}
		return nil, err
	}}, nil
}

func benchTokenLookup(_ context.Context, t *benchTarget) (benchWork, error) {
	return benchWork{do: func(ctx context.Context) ([]string, error) {
		token, err := t.client.Token().LookupSelf(ctx)
		if err == nil && token.Accessor == "" {
			err = fmt.Errorf("%w: the response has no accessor", errWrongAnswer)
		}
		return nil, err
	}}, nil
}

func (t *benchTarget) signAll(ctx context.Context) ([]string, error) {
	req := wire.SignRequest{SignOptions: t.sign}
	if !t.batch {
		req.Input = wire.BytesOf(t.inputs[0])
		out, err := t.keys.Sign(ctx, t.key, req)
		return []string{out.Signature}, err
	}
	for _, input := range t.inputs {
		req.BatchInput = append(req.BatchInput, wire.SignItem{Input: wire.BytesOf(input)})
	}
	results, err := t.keys.SignBatch(ctx, t.key, req)
	return collect(results, err, func(r wire.SignResult) (string, wire.ItemError) { return r.Signature, r.ItemError })
}

// verifyAll returns errWrongAnswer if a signature is not valid.
func (t *benchTarget) verifyAll(ctx context.Context, signatures []string) error {
	req := wire.VerifyRequest{SignOptions: t.sign}
	if !t.batch {
		req.Input, req.Signature = wire.BytesOf(t.inputs[0]), signatures[0]
		valid, err := t.keys.Verify(ctx, t.key, req)
		return requireValid(valid, err)
	}
	for i, signature := range signatures {
		req.BatchInput = append(req.BatchInput, wire.VerifyItem{Input: wire.BytesOf(t.inputs[i]), Signature: signature})
	}
	results, err := t.keys.VerifyBatch(ctx, t.key, req)
	for _, r := range results {
		if err == nil {
			err = requireValid(r.Valid, itemError(r.ItemError))
		}
	}
	return err
}

func requireValid(valid bool, err error) error {
	if err == nil && !valid {
		return fmt.Errorf("%w: the signature is not valid", errWrongAnswer)
	}
	return err
}

func (t *benchTarget) encryptAll(ctx context.Context) ([]string, error) {
	if !t.batch {
		out, err := t.keys.Encrypt(ctx, t.key, wire.EncryptRequest{Plaintext: wire.BytesOf(t.inputs[0])})
		return []string{out.Ciphertext}, err
	}
	var req wire.EncryptRequest
	for _, input := range t.inputs {
		req.BatchInput = append(req.BatchInput, wire.EncryptItem{Plaintext: wire.BytesOf(input)})
	}
	results, err := t.keys.EncryptBatch(ctx, t.key, req)
	return collect(results, err, func(r wire.EncryptResult) (string, wire.ItemError) { return r.Ciphertext, r.ItemError })
}

// decryptAll returns errWrongAnswer if a plaintext differs from its input.
func (t *benchTarget) decryptAll(ctx context.Context, ciphertexts []string) error {
	if !t.batch {
		plaintext, err := t.keys.Decrypt(ctx, t.key, wire.DecryptRequest{Ciphertext: ciphertexts[0]})
		return t.compare(0, plaintext, err)
	}
	var req wire.DecryptRequest
	for _, ciphertext := range ciphertexts {
		req.BatchInput = append(req.BatchInput, wire.DecryptItem{Ciphertext: ciphertext})
	}
	results, err := t.keys.DecryptBatch(ctx, t.key, req)
	for i, r := range results {
		if err == nil {
			err = itemError(r.ItemError)
		}
		if err == nil {
			plaintext, bad := r.Plaintext.Value()
			err = t.compare(i, plaintext, bad)
		}
	}
	return err
}

func (t *benchTarget) compare(i int, plaintext []byte, err error) error {
	if err == nil && !bytes.Equal(plaintext, t.inputs[i]) {
		return fmt.Errorf("%w: the plaintext differs from the input", errWrongAnswer)
	}
	return err
}

// collect returns the results of a batch and the first item error, if any.
func collect[T any](results []T, err error, of func(T) (string, wire.ItemError)) ([]string, error) {
	out := make([]string, 0, len(results))
	for _, r := range results {
		answer, failed := of(r)
		if err == nil {
			err = itemError(failed)
		}
		out = append(out, answer)
	}
	return out, err
}

// benchOpNamed looks up an operation by name.
func benchOpNamed(name string) (op benchOp, ok bool) {
	for _, op := range benchOps() {
		if op.name == name {
			return op, true
		}
	}
	return benchOp{}, false
}

// benchOpHelp lists the operations for the help.
func benchOpHelp() string {
	var b strings.Builder
	for _, op := range benchOps() {
		fmt.Fprintf(&b, "\n  %-13s %s", op.name, op.about)
	}
	return b.String()
}

// Completions returns the operation names and descriptions for shell completion.
func Completions() []string {
	operations := []string{}
	for _, op := range benchOps() {
		operations = append(operations, op.name+"\t"+op.about)
	}
	return operations
}
