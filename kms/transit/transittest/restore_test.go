package transittest

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/transit"
)

func TestRestoredKeysAcceptTheOutputOfVault(t *testing.T) {
	n := newVaultRoad(t)
	for _, library := range []string{"vault", "openbao"} {
		for _, s := range backupSamples(t, library) {
			name := library + "-" + s.Name
			k, warnings := n.mustRestore(name, s.Backup, false)
			if string(k.Type) != s.Type || k.Derived != s.Derived || k.Convergent != s.Convergent || k.Imported ||
				k.MinAvailable != s.First || k.MinDecryption != s.MinDecryption || k.Latest != s.Latest || len(k.Versions) != len(s.HMACs) {
				t.Errorf("%s is restored as %+v", name, k.Key)
			}
			if !strings.Contains(warnings, "exportable and allow_plaintext_backup are now false") || strings.Contains(warnings, "does not count") != (k.Type.ShortNonce() && !k.Convergent) {
				t.Errorf("%s has the warnings %q", name, warnings)
			}
			if s.First < s.MinDecryption {
				n.wantError(n.verifies(name, transit.Item{HMAC: s.HMACs[0]}), errs.VersionTooOld, "too old")
				n.configure(name, wire.KeyConfigRequest{MinDecryptionVersion: wire.IntOf(int(s.First))})
			}
			var context transit.Field
			if s.Derived {
				context = kmstest.Field("tenant 7")
			}
			var err error
			for _, ciphertext := range s.Ciphertexts {
				err = errors.Join(err, n.decrypts(name, transit.Item{Ciphertext: ciphertext, Context: context}))
			}
			for _, signature := range s.Signatures {
				err = errors.Join(err, n.verifies(name, transit.Item{Signature: signature, Context: context}))
			}
			for _, mac := range s.HMACs {
				err = errors.Join(err, n.verifies(name, transit.Item{HMAC: mac}))
			}
			if err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func TestRestoreKeepsSettingsAndTimes(t *testing.T) {
	n := newVaultRoad(t)
	s := backupSampleOf(t, "vault", "trimmed")
	k, _ := n.mustRestore("", s.edited(t, func(p, _ backupObject) {
		p["Imported"], p["AllowImportedKeyRotation"] = true, true
		p.at("keys", "5")["time"], p.at("keys", "5")["creation_time"] = "0001-01-01T00:00:00Z", 1500000000
		p.at("keys", "5")["hmac_key"] = nil
		p.at("keys", "6")["time"] = "2020-02-02T03:00:00.5+01:00"
	}), false)
	n.Restart()
	if k.Name != "trimmed" || !k.DeletionAllowed || k.MinEncryption != 5 || k.AutoRotate != 99*365*24*3600 || !k.Imported || !k.ImportRotation {
		t.Errorf("restored as %+v", k.Key)
	}
	if got := [2]int64{n.version("trimmed", 5).Created, n.version("trimmed", 6).Created}; got != [2]int64{1500000000e9, time.Date(2020, 2, 2, 2, 0, 0, 5e8, time.UTC).UnixNano()} {
		t.Errorf("created at %v", got)
	}
	if _, err := n.Transit.Encrypt(n.RootCall("transit/encrypt/trimmed"), n.ref("trimmed"), []transit.Item{{Input: kmstest.Field("x")}}, false); err != nil {
		t.Fatal(err)
	}
	if count := n.version("trimmed", 6).Encryptions; count <= keystate.RestoredEncryptions || count >= keystate.RotateEncryptions {
		t.Errorf("%d encryptions are counted: want the allowance, and no rotation", count)
	}
	if k, _ := n.mustRestore("", backupSampleOf(t, "vault", "hmac").Backup, false); k.KeySize != 48 {
		t.Errorf("the hmac key has %d bytes", k.KeySize)
	}
}

func TestRestoreTakesBackupsAsPeopleBringThem(t *testing.T) {
	n := newVaultRoad(t)
	s := backupSampleOf(t, "vault", "aes256-gcm96")
	b := s.Backup
	wrapped := regexp.MustCompile(`.{76}`).ReplaceAllString(b, "$0\r\n  ")
	decoded, _ := base64.StdEncoding.DecodeString(b)
	for name, text := range map[string]string{
		"bom":      "\ufeff" + b + "\r\n",
		"quoted":   `"` + b + `"`,
		"unpadded": strings.TrimRight(b, "="),
		"wrapped":  wrapped,
		"table":    "Key       Value\n---       -----\nbackup    " + b + "\n",
		"yaml":     "data:\n  backup: " + strings.TrimRight(wrapped, "=") + "\nlease_duration: 0\n",
		"json":     `{"request_id": "1", "data": {"backup": "` + strings.NewReplacer("/", `\/`, "+", `\u002B`, "\r\n", `\r\n`).Replace(wrapped) + `"}, "warnings": null}`,
		"utf16":    "\xff\xfe" + strings.Join(strings.Split(b, ""), "\x00") + "\x00",
		"decoded":  "\ufeff" + string(decoded),
	} {
		n.mustRestore(name, text, false)
		if err := n.decrypts(name, transit.Item{Ciphertext: s.Ciphertexts[1]}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	for text, want := range map[string]string{
		"No value found at transit/backup/k":          "not a key backup",
		`{"errors":["permission denied"]}`:            "not a key backup",
		"\n":                                          "not a key backup",
		b[:len(b)/2]:                                  "truncated",
		"backup " + b + "\nbackup: " + b:              "several backups",
		b + strings.Repeat(" ", keyring.MaxBackup):    "larger than 8 MiB",
		`{"policy":[` + strings.Repeat("{},", 40_000): "too many versions",
	} {
		n.wantRefused("bad", text, false, errs.KeyRejected, want)
	}
	n.wantRefused("bad", "", false, errs.BadRequest, "'backup' must be supplied") // Vault's text, which must not change
}

// A key from a Vault backup accepts what Vault made with it, or the backup is refused.
func TestRestoreRefusesWhatItWouldMisread(t *testing.T) {
	n := newVaultRoad(t)
	type o = backupObject
	policy := func(name string, value any) func(p, _ o) { return func(p, _ o) { p[name] = value } }
	entry := func(name string, value any) func(p, _ o) { return func(p, _ o) { p.at("keys", "2")[name] = value } }
	bytesOf := func(n int) []byte { return []byte(strings.Repeat("0123456789", 9)[:n]) }
	for _, c := range []struct {
		library, sample string
		change          func(p, whole o)
		want            string
	}{
		{"vault", "aes256-gcm96", policy("type", 10), "type managed_key"},
		{"vault", "aes256-gcm96", policy("type", 13), "type aes256-cmac"},
		{"vault", "aes256-gcm96", policy("type", 14), "ml-dsa of Vault Enterprise"},
		{"vault", "aes256-gcm96", policy("type", -1), "type number -1"},
		{"openbao", "aes256-gcm96", policy("type", 10000), "type number 10000"},
		{"openbao", "xchacha20-poly1305", policy("soft_deleted", nil), "ambiguous"},
		{"openbao", "aes256-gcm96", policy("soft_deleted", true), "soft-deleted"},
		{"vault", "aes256-gcm96", policy("version_template", "k{{version}}:"), "version_template"},
		{"vault", "aes256-gcm96-derived", policy("kdf", 0), "hmac-sha256-counter"},
		{"vault", "aes256-gcm96-convergent", entry("convergent_version", 2), "version 2 of the backup: can't import the key: it uses version 2 of convergent"},
		{"vault", "aes256-gcm96-convergent", entry("convergent_version", 0), "version 1 of convergent"},
		{"vault", "aes256-gcm96", policy("convergent_encryption", true), "derived or convergent"},
		{"vault", "aes256-gcm96", policy("min_decryption_version", 3), "contradict"},
		{"vault", "aes256-gcm96", policy("min_encryption_version", 1), "contradict"},
		{"vault", "aes256-gcm96", policy("latest_version", 0), "contradict"},
		{"vault", "aes256-gcm96", policy("latest_version", 5000), "too many versions"},
		{"vault", "aes256-gcm96", policy("latest_version", "2"), "truncated or altered"},
		{"vault", "aes256-gcm96", func(_, whole o) { whole["archived_keys"] = nil }, "version 1 of the backup: can't import the key: it is missing"},
		{"vault", "trimmed", policy("archive_min_version", 2), "it is missing"},
		{"vault", "aes256-gcm96", entry("key", bytesOf(16)), "it has 16 bytes"},
		{"vault", "aes256-gcm96", entry("key", nil), "key material is missing"},
		{"vault", "aes256-gcm96", entry("key", bytes.Repeat(bytesOf(90), 20)), "truncated or altered"},
		{"vault", "aes256-gcm96", entry("hmac_key", bytesOf(31)), "hmac key"},
		{"vault", "aes256-gcm96", entry("time", "2300-01-01T00:00:00Z"), "creation time"},
		{"vault", "ed25519", entry("key", bytesOf(64)), "malformed or inconsistent"},
		{"vault", "ecdsa-p256", entry("ec_d", 7), "malformed or inconsistent"},
		{"vault", "ecdsa-p256", entry("ec_d", -7), "malformed"},
		{"vault", "ecdsa-p384", policy("type", 1), "malformed"},
		{"vault", "rsa-2048", policy("type", 4), "malformed"},
		{"vault", "rsa-2048", func(p, _ o) { p.at("keys", "2", "rsa_key")["Primes"] = []int{0, 0} }, "malformed"},
		{"vault", "rsa-2048", func(p, _ o) { p.at("keys", "2", "rsa_key")["D"] = 3 }, "malformed or inconsistent"},
	} {
		n.wantRefused("bad", backupSampleOf(t, c.library, c.sample).edited(t, c.change), false, errs.KeyRejected, c.want)
	}
	s := backupSampleOf(t, "vault", "aes256-gcm96")
	for _, name := range []string{"", "a/b", "_a", n.Root} {
		n.wantRefused("", s.edited(t, policy("name", name)), false, errs.BadRequest, "choose another one")
	}
	n.wantRefused("bad", s.edited(t, policy("auto_rotate_period", time.Minute)), false, errs.BadRequest, "at least an hour") // Vault's text, which must not change
}

func TestRestoreOfManyVersionsIsOneWrite(t *testing.T) {
	n := newVaultRoad(t)
	s := backupSampleOf(t, "vault", "aes256-gcm96")
	with := func(versions int) string {
		return s.edited(t, func(p, _ backupObject) {
			for i := 1; i <= versions; i++ {
				p.at("keys")[fmt.Sprint(i)] = p.at("keys")["2"]
			}
			p["latest_version"] = versions
		})
	}
	_, _, err := n.restore("many", with(2000), false)
	n.wantError(err, errs.KeyRejected, "2000 versions, but only")
	var room int
	if _, err := fmt.Sscan(err.Error()[strings.Index(err.Error(), "but only ")+9:], &room); err != nil || room < 1300 {
		t.Fatalf("room for %d versions: %v", room, err)
	}
	name := strings.Repeat("n", 60)
	n.mustRestore(name, with(room-5), false) // the encoding of a key's random id varies in length
	n.Succeeds(n.decrypts(name, transit.Item{Ciphertext: strings.Replace(s.Ciphertexts[1], ":v2:", ":v1300:", 1)}))
}

// Restoring a Vault backup replaces no key and undoes no deletion or trim, even with force.
func TestForcedRestoreOnlyAdds(t *testing.T) {
	n := newVaultRoad(t)
	s := backupSampleOf(t, "vault", "trimmed")
	n.mustRestore("k", s.before(t, 4), false)
	n.setState("k", 3, keystate.Compromised)
	n.configure("k", wire.KeyConfigRequest{DeletionAllowed: wire.BoolOf(false)})
	n.wantRefused("k", s.Backup, false, errs.BadRequest, `key "k" already exists`)
	k, warnings := n.mustRestore("k", s.Backup, true)
	if k.Latest != 6 || k.MinDecryption != 5 || k.DeletionAllowed || k.Versions[0].State != keystate.Compromised || !strings.Contains(warnings, "versions added: 2") {
		t.Errorf("updated to %+v, with %q", k.Key, warnings)
	}
	if k, _ := n.mustRestore("k", s.before(t, 4), true); k.Latest != 6 || k.MinDecryption != 5 {
		t.Errorf("an older backup set the key back to %+v", k.Key)
	}
	n.Succeeds(n.decrypts("k", transit.Item{Ciphertext: s.Ciphertexts[3]}))
	n.wantRefused("copy", s.Backup, true, errs.BadRequest, "was marked as compromised")

	plain := backupSampleOf(t, "vault", "aes256-gcm96")
	n.wantRefused("k", plain.Backup, true, errs.BadRequest, "no version in common")
	n.wantRefused("k", backupSampleOf(t, "openbao", "trimmed").Backup, true, errs.BadRequest, "its version 3 is not the one in the backup")
	n.wantRefused("k", backupSampleOf(t, "vault", "hmac").Backup, true, errs.BadRequest, "it has the type aes256-gcm96")
	n.wantRefused("k", backupSampleOf(t, "vault", "aes256-gcm96-derived").Backup, true, errs.BadRequest, "derivation")

	n.mustRestore("forked", plain.before(t, 1), false)
	_, err := n.Transit.RotateKey(t.Context(), n.RootCall("transit/keys/forked/rotate"), n.ref("forked"))
	n.Succeeds(err)
	n.wantRefused("forked", plain.Backup, true, errs.BadRequest, "its version 2 is not")

	ed := backupSampleOf(t, "vault", "ed25519")
	n.Issuer("acme", "EdDSA", `{}`)
	n.wantRefused("acme", ed.Backup, true, errs.KeyBound, "belongs to the issuer")
	n.Succeeds(n.Delete(n.Deletable("deleted"), nil))
	n.wantRefused("deleted", ed.Backup, true, errs.KeyDeleted, "undelete")
	n.Succeeds(n.Delete(n.Deletable("destroyed"), kmstest.Ptr(time.Duration(0))))
	n.wantRefused("destroyed", ed.Backup, true, errs.BadRequest, "never used again")
	n.mustRestore("destroyed", backupSampleOf(t, "openbao", "trimmed").Backup, false) // its numbers start above the tombstone's
}

func TestRestoreLeavesNoTraceOfTheBackup(t *testing.T) {
	n := newVaultRoad(t)
	s := backupSampleOf(t, "vault", "aes256-gcm96")
	for attempt := range 2 {
		c, text := n.RootCall("transit/restore"), []byte(s.Backup)
		n.Succeeds(c.Idempotent("once", text))
		unkeyed := c.Once.Request
		k, err := n.Transit.RestoreKey(t.Context(), c, n.ref(""), wire.KeyRestoreRequest{Backup: wire.KeyBackupOf(text)})
		if err != nil || k.Name != s.Name || c.Replayed != (attempt == 1) {
			t.Fatalf("attempt %d: replayed %t: %v", attempt, c.Replayed, err)
		}
		if bytes.Equal(c.EarlierResult().Once.Request, unkeyed) || len(bytes.Trim(text, "\x00")) != 0 {
			t.Error("the idempotency record has an unkeyed hash of the backup, or the backup is not wiped")
		}
		if r := n.RecordsOf(c); attempt == 0 && (len(r) != 2 || r[0].Key != s.Name || r[0].Fields["versions"] != "1-2") {
			t.Errorf("the audit records are %+v", r)
		}
	}
	other := vaultRoad{kmstest.NewNode(t)}
	other.mustRestore("", s.Backup, false)
	if bytes.Equal(n.version(s.Name, 1).Fingerprint, other.version(s.Name, 1).Fingerprint) {
		t.Error("a fingerprint is the same in two clusters, so it is not keyed")
	}
	s.edited(t, func(p, _ backupObject) {
		if log := string(n.AuditLog()); strings.Contains(log, p.at("keys", "2")["key"].(string)) || strings.Contains(log, s.Backup[:40]) {
			t.Error("the audit log quotes the backup")
		}
	})

	n.Grant(`path "transit/restore/mine" { capabilities = ["update"] }`)
	token, _ := n.Token(auth.TokenRequest{Policies: []string{"p"}})
	_, err := n.Transit.RestoreKey(t.Context(), n.Call(token, "POST", "transit/restore"), n.ref(""), wire.KeyRestoreRequest{Backup: wire.KeyBackupOf([]byte(s.Backup))})
	n.wantError(err, errs.PermissionDenied, "")
}

// OpenBao stores an ML-DSA key as its seed, and the bare public key beside it. The seed and the start
// of its public key are those of RFC 9881, appendix C.
func TestRestoreOfAnOpenBaoMLDSAKey(t *testing.T) {
	n := newVaultRoad(t)
	seed := make([]byte, 32)
	for i := range seed {
		seed[i] = byte(i)
	}
	with := func(seed, public []byte) string {
		encode := base64.StdEncoding.EncodeToString
		return fmt.Sprintf(`{"policy":{"type":12,"soft_deleted":false,"latest_version":1,"keys":{"1":{"key":%q,"public_key":%q}}}}`, encode(seed), encode(public))
	}
	k, _ := n.mustRestore("k", with(seed, nil), false)
	spki := k.Versions[0].Public
	public := spki[len(spki)-1312:]
	if k.Type != keystate.MLDSA44 || fmt.Sprintf("%x", public[:8]) != "d7b2b47254aae0db" {
		t.Fatalf("restored as %s with the public key %x", k.Type, public[:8])
	}
	n.mustRestore("both", with(seed, public), false)
	n.mustRestore("public", with(nil, public), false)
	req, _ := n.csr("k", 0, "") // crypto/x509 cannot check its signature
	if req == nil {
		t.Fatal("no certificate request")
	}
	it := transit.Item{Input: transit.Field{Bytes: req.RawTBSCertificateRequest, Set: true}, Signature: "vault:v1:" + base64.StdEncoding.EncodeToString(req.Signature)}
	if r, err := n.Transit.Verify(n.RootCall("transit/verify/public"), n.ref("public"), transit.SignOptions{}, []transit.Item{it}, false); err != nil || !r[0].Valid {
		t.Errorf("the request's signature is not valid: %v", err)
	}
}
