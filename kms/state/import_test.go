package state

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

func wrappingVersion(public byte) keystate.KeyVersion {
	return keystate.KeyVersion{Mount: testMount, Name: keystate.WrappingName, Number: 1, Type: keystate.RSA4096, KID: fmt.Sprint("w", public), Public: []byte{public}, Sealed: []byte{public}}
}

// A second PutWrappingKey does not replace the wrapping key. It returns the existing one.
func TestTheFirstWrappingKeyStays(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	if m.s.WrappingKey(testMount) != nil {
		t.Fatal("a wrapping key that nobody asked for")
	}
	first := m.ok(&keystate.PutWrappingKey{Version: wrappingVersion(1)}).(*keystate.KeyVersion)
	second := m.ok(&keystate.PutWrappingKey{Version: wrappingVersion(2)}).(*keystate.KeyVersion)
	if first != second || first.KID != "w1" || m.s.WrappingKey(testMount) != first || first.State != keystate.Active || first.Created != m.s.Time {
		t.Errorf("%+v and %+v", first, second)
	}
	elsewhere := wrappingVersion(3)
	elsewhere.Mount = "elsewhere"
	m.refused(&keystate.PutWrappingKey{Version: elsewhere}, stateerr.ErrMountMissing)
	for desc, spoil := range map[string]func(v *keystate.KeyVersion){
		"another name":   func(v *keystate.KeyVersion) { v.Name = "web" },
		"another number": func(v *keystate.KeyVersion) { v.Number = 2 },
		"another type":   func(v *keystate.KeyVersion) { v.Type = keystate.RSA2048 },
		"no halves":      func(v *keystate.KeyVersion) { v.Sealed = nil },
	} {
		v := wrappingVersion(4)
		spoil(&v)
		b, err := Encode(&Numbered{Epoch: 9, Seq: 9, Command: &keystate.PutWrappingKey{Version: v}})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Decode(b); err == nil {
			t.Errorf("%s: it decodes", desc)
		}
	}
	var b bytes.Buffer
	if err := m.s.Write(&b); err != nil {
		t.Fatal(err)
	}
	back, err := Read(&b, Sequential)
	if err != nil || back.WrappingKey(testMount) == nil || back.WrappingKey(testMount).KID != "w1" {
		t.Fatalf("the wrapping key is missing from the snapshot: %v", err)
	}
	if names := m.s.KeyNames(testMount); len(names) != 0 {
		t.Errorf("keys %v", names)
	}
}

func TestVersionsOfAnImportedKey(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ allow bool }{{false}, {true}} {
		m := newMachine(t)
		v := keystate.KeyVersion{Mount: testMount, Name: "web", Number: 1, Type: keystate.HMAC, State: keystate.Active, KID: "1", Sealed: []byte{1}, Imported: true}
		m.ok(&keystate.CreateKey{Key: keystate.Key{Mount: testMount, Name: "web", Type: keystate.HMAC, KeySize: 32, Imported: true, ImportRotation: c.allow}, Version: v})
		v.Number, v.KID = 2, "2"
		if k := m.ok(&keystate.RotateKey{Version: v, KeySize: 64}).(*keystate.Key); k.Latest != 2 || k.KeySize != 64 || !k.Imported {
			t.Errorf("%+v", k)
		}
		v.Number, v.KID, v.Imported = 3, "3", false
		if !c.allow {
			m.refused(&keystate.RotateKey{Version: v}, stateerr.ErrImportedKey)
			continue
		}
		if k := m.ok(&keystate.RotateKey{Version: v}).(*keystate.Key); k.Latest != 3 || k.KeySize != 64 || k.Imported {
			t.Errorf("%+v", k)
		}
		v.Number, v.KID, v.Imported = 4, "4", true
		m.refused(&keystate.RotateKey{Version: v, KeySize: 32}, stateerr.ErrNotImported)
	}
}

// A kid is never reused under an issuer name, even after the issuer is destroyed.
func TestIssuerKIDIsNeverReused(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	made := func(number uint32, kid string) (issuerstate.Issuer, keystate.Key, keystate.KeyVersion) {
		return issuerstate.Issuer{Name: "acme", UUID: "u", Mount: testMount, URL: "https://acme.example", Alg: "EdDSA", MaxAge: 1, Lead: 2, DeletionAllowed: true},
			keystate.Key{Mount: testMount, Name: "acme", Type: keystate.Ed25519, Issuer: "acme", Imported: true},
			keystate.KeyVersion{Mount: testMount, Name: "acme", Number: number, Type: keystate.Ed25519, KID: kid, Public: []byte(kid), Sealed: []byte{1}, Imported: true}
	}
	i, k, v := made(1, "old")
	m.ok(&issuerstate.CreateIssuer{Issuer: i, Key: k, Version: v})
	rotate := func(number uint32, kid string, imported bool) *issuerstate.RotateIssuer {
		_, _, v := made(number, kid)
		v.Imported = imported
		return &issuerstate.RotateIssuer{Issuer: "acme", Version: v}
	}
	m.refused(rotate(2, "old", true), stateerr.ErrKIDTaken)
	m.ok(rotate(2, "next", true))
	m.ok(&issuerstate.CancelRotation{Issuer: "acme"})
	m.refused(rotate(3, "next", true), stateerr.ErrKIDTaken)
	m.ok(rotate(3, "made", false))
	if k := m.s.Key(testMount, "acme"); k.Imported {
		t.Error("a version that was made here counts as imported")
	}
	m.ok(&issuerstate.DeleteIssuer{Name: "acme"})
	m.ok(&DestroyKey{Mount: testMount, Name: "acme"})
	for _, kid := range []string{"old", "next", "made"} {
		i, k, v := made(4, kid)
		m.refused(&issuerstate.CreateIssuer{Issuer: i, Key: k, Version: v}, stateerr.ErrKIDTaken)
		if !m.s.KIDTaken(testMount, "acme", kid) {
			t.Errorf("%s is free", kid)
		}
	}
	i, k, v = made(4, "fresh")
	m.ok(&issuerstate.CreateIssuer{Issuer: i, Key: k, Version: v})
	if m.s.KIDTaken(testMount, "acme", "other") || !m.s.KIDTaken(testMount, "acme", "fresh") {
		t.Error("KIDTaken disagrees with Apply")
	}
}
