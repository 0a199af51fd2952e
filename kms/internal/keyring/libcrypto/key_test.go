//go:build libcrypto && cgo && linux

package libcrypto

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"strings"
	"sync"
	"testing"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/test/harness/wycheproof"
)

func opened(t testing.TB, std *rsa.PrivateKey) *key {
	t.Helper()
	if _, err := Version(); err != nil {
		t.Fatal(err)
	}
	k, ok := Open(std).(*key)
	if !ok {
		t.Fatal("libcrypto does not take the key")
	}
	t.Cleanup(k.Close)
	return k
}

// withoutFallback opens a key and takes the private part from crypto/rsa, so that only libcrypto can
// succeed.
func withoutFallback(t testing.TB, std *rsa.PrivateKey) *key {
	t.Helper()
	k := opened(t, std)
	k.std = &rsa.PrivateKey{PublicKey: std.PublicKey, D: big.NewInt(1)}
	return k
}

func random(size int) []byte {
	b := make([]byte, size)
	_, _ = rand.Read(b)
	return b
}

// libcrypto gives the results of crypto/rsa, so that both builds can share a cluster.
func TestSignaturesAreThoseOfGo(t *testing.T) {
	t.Parallel()
	std := selfTestKey()
	k := withoutFallback(t, std)
	same := func(hash crypto.Hash, digest []byte) {
		have, err := k.Sign(nil, digest, hash)
		if want, _ := std.Sign(nil, digest, hash); err != nil || !bytes.Equal(have, want) {
			t.Errorf("%v, %d bytes: %x, %v, want %x", hash, len(digest), have, err, want)
		}
	}
	for _, size := range []int{1, 20, 36, 256 - 11} {
		same(0, random(size))
		same(0, make([]byte, size))
	}
	for _, hash := range []crypto.Hash{crypto.SHA224, crypto.SHA256, crypto.SHA384, crypto.SHA512, crypto.SHA3_224, crypto.SHA3_256, crypto.SHA3_384, crypto.SHA3_512} {
		digest, longest := random(hash.Size()), 256-hash.Size()-2
		same(hash, digest)
		for asked, want := range map[int]int{rsa.PSSSaltLengthAuto: longest, rsa.PSSSaltLengthEqualsHash: hash.Size(), 1: 1, 20: 20, longest: longest} {
			opts := &rsa.PSSOptions{Hash: hash, SaltLength: asked}
			sig, err := k.Sign(nil, digest, opts)
			if err != nil || rsa.VerifyPSS(&std.PublicKey, hash, digest, sig, &rsa.PSSOptions{SaltLength: want}) != nil {
				t.Errorf("%v, salt %d: no signature with a salt of %d bytes: %v", hash, asked, want, err)
			}
			if again, _ := k.Sign(nil, digest, opts); want >= 20 && bytes.Equal(again, sig) {
				t.Errorf("%v, salt %d: the salt is not random", hash, asked)
			}
		}
	}
}

func TestRefusalsAreThoseOfGo(t *testing.T) {
	t.Parallel()
	std := selfTestKey()
	k := opened(t, std)
	for _, c := range []struct {
		size int
		opts crypto.SignerOpts
	}{
		{256 - 10, crypto.Hash(0)},
		{0, crypto.SHA256},
		{33, crypto.SHA256},
		{31, &rsa.PSSOptions{Hash: crypto.SHA256}},
		{32, &rsa.PSSOptions{Hash: crypto.SHA256, SaltLength: -2}},
		{32, &rsa.PSSOptions{Hash: crypto.SHA256, SaltLength: 256 - 32 - 1}},
	} {
		sig, have := k.Sign(rand.Reader, make([]byte, c.size), c.opts)
		if _, want := std.Sign(rand.Reader, make([]byte, c.size), c.opts); sig != nil || have == nil || have.Error() != fmt.Sprint(want) {
			t.Errorf("%d bytes, %+v: %x, %v, want %v", c.size, c.opts, sig, have, want)
		}
	}
	for _, c := range [][]byte{nil, {1}, make([]byte, 256), std.N.Bytes(), bytes.Repeat([]byte{0xff}, 256), make([]byte, 257)} {
		if plaintext, err := k.Decrypt(nil, c, &rsa.OAEPOptions{Hash: crypto.SHA256}); plaintext != nil || err != rsa.ErrDecryption {
			t.Errorf("ciphertext %x: %x, %v", c, plaintext, err)
		}
	}
	if _, err := k.Decrypt(nil, make([]byte, 256), nil); err != errOptions {
		t.Errorf("PKCS #1 v1.5 decryption: %v", err)
	}
	for _, bad := range []*rsa.PrivateKey{{PublicKey: std.PublicKey, D: std.D}, {PublicKey: std.PublicKey, D: std.D, Primes: std.Primes}} {
		if Open(bad) != nil {
			t.Errorf("a key with %d primes and no CRT values is opened", len(bad.Primes))
		}
	}
}

// A wrong bit in either half of the CRT yields the right signature, which libcrypto computes again
// from d.
func TestAFaultIsCorrected(t *testing.T) {
	t.Parallel()
	std, digest := selfTestKey(), random(32)
	want, err := std.Sign(nil, digest, crypto.SHA256)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		faulty := selfTestKey()
		part := []*big.Int{faulty.Precomputed.Dp, faulty.Precomputed.Dq, faulty.Precomputed.Qinv}[i]
		part.Xor(part, big.NewInt(2))
		if have, err := withoutFallback(t, faulty).Sign(nil, digest, crypto.SHA256); err != nil || !bytes.Equal(have, want) {
			t.Errorf("fault %d: %x, %v", i, have, err)
		}
	}
}

func TestCloseDuringOperations(t *testing.T) {
	t.Parallel()
	std, digest := selfTestKey(), random(32)
	k := opened(t, std)
	want, _ := std.Sign(nil, digest, crypto.SHA256)
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			for i := range 8 {
				if have, err := k.Sign(nil, digest, crypto.SHA256); err != nil || !bytes.Equal(have, want) {
					t.Errorf("%x, %v", have, err)
				}
				if i == 4 {
					k.Close()
				}
			}
		})
	}
	wg.Wait()
	if k.use(func(evpKey) {}) {
		t.Error("the key is still in libcrypto")
	}
}

func TestKeyIsRedacted(t *testing.T) {
	t.Parallel()
	k := opened(t, selfTestKey())
	if have := fmt.Sprintf("%v%+v%#v%s%x", k, k, k, k, k); have != strings.Repeat(redact.Text, 5) {
		t.Errorf("the key prints as %s", have)
	}
	if _, err := json.Marshal(k); !errors.Is(err, redact.ErrEncode) {
		t.Errorf("marshalling: %v", err)
	}
}

// vectorGroup is a group of Wycheproof's RSA-OAEP or signature generation tests.
type vectorGroup struct {
	PrivateKeyPkcs8 hexBytes
	Sha, MgfSha     string
	Tests           []struct {
		TcID                int
		Msg, Ct, Label, Sig hexBytes
		Result              string
	}
}

type hexBytes []byte

func (h *hexBytes) UnmarshalText(text []byte) (err error) {
	*h, err = hex.AppendDecode(nil, text)
	return err
}

// eachVectorGroup calls f with the groups in the matching files that have the keyring's sizes and
// hashes.
func eachVectorGroup(t *testing.T, pattern string, name func(crypto.Hash) string, f func(string, *vectorGroup, crypto.Hash, *rsa.PrivateKey)) {
	files, _ := fs.Glob(wycheproof.Vectors(t), pattern)
	for _, file := range files {
		raw, err := fs.ReadFile(wycheproof.Vectors(t), file)
		var vectors struct{ TestGroups []vectorGroup }
		if err := errors.Join(err, json.Unmarshal(raw, &vectors)); err != nil {
			t.Fatal(err)
		}
		for _, g := range vectors.TestGroups {
			for hash := range crypto.BLAKE2b_512 {
				if name(hash) != g.Sha || g.MgfSha != "" && g.MgfSha != g.Sha {
					continue
				}
				std, err := x509.ParsePKCS8PrivateKey(g.PrivateKeyPkcs8)
				if err != nil {
					t.Fatalf("%s: %v", file, err)
				}
				f(file, &g, hash, std.(*rsa.PrivateKey))
			}
		}
	}
}

func TestWycheproofOAEP(t *testing.T) {
	t.Parallel()
	counts := map[string]int{}
	eachVectorGroup(t, "rsa_oaep_[234]*", oaepHash, func(file string, g *vectorGroup, hash crypto.Hash, std *rsa.PrivateKey) {
		whole, bare := opened(t, std), withoutFallback(t, std)
		for _, c := range g.Tests {
			k := bare
			if len(c.Label) != 0 || len(c.Ct) != k.Size() {
				k = whole // these go to crypto/rsa
			}
			have, err := k.Decrypt(nil, c.Ct, &rsa.OAEPOptions{Hash: hash, Label: c.Label})
			if valid := c.Result == "valid"; valid && (have == nil || !bytes.Equal(have, c.Msg)) || !valid && (have != nil || err != rsa.ErrDecryption) {
				t.Errorf("%s, case %d is %s: %x, %v", file, c.TcID, c.Result, have, err)
			}
			counts[c.Result]++
		}
	})
	if counts["valid"] < 100 || counts["invalid"] < 100 {
		t.Errorf("too few cases: %v", counts)
	}
}

func TestWycheproofSignatures(t *testing.T) {
	t.Parallel()
	count := 0
	eachVectorGroup(t, "rsa_pkcs1_[234]*_sig_gen_test.json", signatureHash, func(file string, g *vectorGroup, hash crypto.Hash, std *rsa.PrivateKey) {
		k := withoutFallback(t, std)
		for _, c := range g.Tests {
			h := hash.New()
			h.Write(c.Msg)
			if have, err := k.Sign(nil, h.Sum(nil), hash); err != nil || !bytes.Equal(have, c.Sig) {
				t.Errorf("%s, case %d: %x, %v", file, c.TcID, have, err)
			}
			count++
		}
	})
	if count < 70 {
		t.Errorf("only %d cases", count)
	}
}

// BenchmarkRSA compares crypto/rsa with libcrypto.
func BenchmarkRSA(b *testing.B) {
	for _, bits := range []int{2048, 3072, 4096} {
		std, err := rsa.GenerateKey(rand.Reader, bits)
		if err != nil {
			b.Fatal(err)
		}
		digest := random(32)
		ciphertext, err := rsa.EncryptOAEP(crypto.SHA256.New(), rand.Reader, &std.PublicKey, digest, nil)
		if err != nil {
			b.Fatal(err)
		}
		pss, oaep := &rsa.PSSOptions{Hash: crypto.SHA256, SaltLength: 32}, &rsa.OAEPOptions{Hash: crypto.SHA256}
		keys := []struct {
			name string
			crypto.Signer
		}{{"go", std}, {"libcrypto", opened(b, std)}}
		for _, op := range []struct {
			name string
			run  func(crypto.Signer) ([]byte, error)
		}{
			{"RS256", func(k crypto.Signer) ([]byte, error) { return k.Sign(rand.Reader, digest, crypto.SHA256) }},
			{"PS256", func(k crypto.Signer) ([]byte, error) { return k.Sign(rand.Reader, digest, pss) }},
			{"OAEP", func(k crypto.Signer) ([]byte, error) { return k.(crypto.Decrypter).Decrypt(nil, ciphertext, oaep) }},
		} {
			for _, k := range keys {
				b.Run(fmt.Sprintf("%d/%s/%s", bits, op.name, k.name), func(b *testing.B) {
					for b.Loop() {
						if _, err := op.run(k.Signer); err != nil {
							b.Fatal(err)
						}
					}
				})
			}
		}
	}
}
