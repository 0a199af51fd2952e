package vaultsdk

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

// The plaintext and the context of every sample.
const (
	message    = "hello"
	derivation = "tenant 7"
)

// sample is a backup with the output of each of its versions, from First to Latest.
type sample struct {
	Name          string   `json:"name"`
	Type          string   `json:"type"`
	Derived       bool     `json:"derived,omitempty"`
	Convergent    bool     `json:"convergent,omitempty"`
	First         int      `json:"first"`
	MinDecryption int      `json:"min_decryption"`
	Latest        int      `json:"latest"`
	Backup        string   `json:"backup"`
	Ciphertexts   []string `json:"ciphertexts,omitempty"`
	Signatures    []string `json:"signatures,omitempty"`
	HMACs         []string `json:"hmacs"`
}

// plan lists the keys to make: every type, every kind of derivation, and archived and trimmed versions.
func plan() (all []sample) {
	for _, typ := range slices.Sorted(maps.Keys(keyTypes())) {
		s := sample{Name: typ, Type: typ, First: 1, MinDecryption: 2, Latest: 2}
		if typ == "rsa-3072" || typ == "rsa-4096" {
			s.MinDecryption, s.Latest = 1, 1 // keeps the files small
		}
		all = append(all, s)
		cipher := strings.Contains(typ, "gcm") || strings.Contains(typ, "chacha")
		if s.Name, s.Derived = typ+"-derived", true; cipher || typ == "ed25519" {
			all = append(all, s)
		}
		if s.Name, s.Convergent = typ+"-convergent", true; cipher {
			all = append(all, s)
		}
	}
	return append(all, sample{Name: "trimmed", Type: "aes256-gcm96", First: 3, MinDecryption: 5, Latest: 6})
}

// make fills in s with the library's code.
func (s *sample) make(t *testing.T) {
	ctx, store := t.Context(), &storage{}
	locks, err := newLockManager()
	succeeds(t, err)
	req := policyRequest{
		Upsert: true, Storage: store, Name: s.Name, KeyType: keyTypes()[s.Type], Derived: s.Derived, Convergent: s.Convergent,
		Exportable: true, AllowPlaintextBackup: true,
	}
	if s.Type == "hmac" {
		req.KeySize = 48
	}
	p, _, err := locks.GetPolicy(ctx, req, rand.Reader)
	succeeds(t, err)
	for version := 1; version <= s.Latest; version++ {
		if version > 1 {
			succeeds(t, p.Rotate(ctx, store, rand.Reader))
		}
		if version >= s.First {
			s.use(t, p, version)
		}
	}
	p.MinDecryptionVersion = s.MinDecryption
	succeeds(t, p.Persist(ctx, store))
	if s.First > 1 {
		p.MinAvailableVersion, p.MinEncryptionVersion, p.DeletionAllowed, p.AutoRotatePeriod = s.First, s.MinDecryption, true, 99*365*24*time.Hour
		succeeds(t, p.Persist(ctx, store))
	}
	s.Backup, err = p.Backup(ctx, store)
	succeeds(t, err)
}

// use adds the output of one version.
func (s *sample) use(t *testing.T, p *policy, version int) {
	var context []byte
	if s.Derived {
		context = []byte(derivation)
	}
	if p.Type.EncryptionSupported() {
		ciphertext, err := p.Encrypt(version, context, nil, encode(message))
		succeeds(t, err)
		s.Ciphertexts = append(s.Ciphertexts, ciphertext)
	}
	if p.Type.SigningSupported() {
		input := []byte(message)
		if digest := sha256.Sum256(input); p.Type.HashSignatureInput() {
			input = digest[:]
		}
		signed, err := p.Sign(version, context, input, sha256Hash, "pss", asn1Format)
		succeeds(t, err)
		s.Signatures = append(s.Signatures, signed.Signature)
	}
	key, err := p.HMACKey(version)
	succeeds(t, err)
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(message))
	s.HMACs = append(s.HMACs, fmt.Sprintf("vault:v%d:%s", version, encode(string(mac.Sum(nil)))))
}

func encode(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }

func succeeds(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
