package keystate

import (
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/state/feature"
)

// levelOfRelease07 is the feature level of release 0.7.0.
const levelOfRelease07 = 12

// levelsInRelease07 returns the types that release 0.7.0 has, with their levels. Never add to it.
func levelsInRelease07() map[KeyType]uint64 {
	return map[KeyType]uint64{
		AES256GCM: 0, AES128GCM: 0, ChaCha20: 0, XChaCha20: 0, HMAC: 0,
		ECDSAP256: 0, ECDSAP384: 0, ECDSAP521: 0, Ed25519: 0, RSA2048: 0, RSA3072: 0, RSA4096: 0,
		MLDSA44: 6, MLDSA65: 6, MLDSA87: 6,
	}
}

// Without a level, an upgraded node could create a key that the other nodes store but can't use.
func TestKeyTypesHaveALevel(t *testing.T) {
	t.Parallel()
	for typ, want := range levelsInRelease07() {
		if got := typ.MinLevel(); got != want {
			t.Errorf("%s has level %d, but was released with level %d", typ, got, want)
		}
	}

	for _, typ := range KeyTypes() {
		if _, released := levelsInRelease07()[typ]; released {
			continue
		}
		level := typ.MinLevel()
		if level <= levelOfRelease07 {
			t.Errorf("%s has level %d, whose nodes don't know it; give it the level of the next release", typ, level)
			continue
		}

		introduced := slices.ContainsFunc(feature.Levels(), func(l feature.Level) bool {
			return l.Number == level && strings.Contains(l.Introduced, "`"+string(typ)+"`")
		})
		if !introduced {
			t.Errorf("level %d doesn't name `%s` in the table of package feature; "+
				"add it there, or to a new level if that one has been released", level, typ)
		}
	}
}

func TestKeyTypesHaveEachPartOfADeclaration(t *testing.T) {
	t.Parallel()
	for i, d := range keyTypes {
		if d.name.declaration() != &keyTypes[i] {
			t.Errorf("%s is declared twice", d.name)
		}
		if d.family == nil {
			t.Errorf("%s lacks a family", d.name)
			continue
		}

		for _, part := range []struct {
			field       string
			set, needed bool
		}{
			{"nonceBytes", d.nonceBytes != 0, d.name.AEAD()},
			{"curveName", d.curveName != "", d.name.ECDSA()},
			{"parameterSet", d.parameterSet != "", d.name.MLDSA()},
		} {
			if part.needed && !part.set {
				t.Errorf("%s lacks %s", d.name, part.field)
			}
			if part.set && !part.needed {
				t.Errorf("%s doesn't apply to %s", part.field, d.name)
			}
		}

		if d.name.AEAD() && d.nonceBytes < 96/8 {
			t.Errorf("%s has nonces of %d bytes, but MaxEncryptions assumes at least 12", d.name, d.nonceBytes)
		}
		if d.name.FitsDevice() && !d.name.Signs() {
			t.Errorf("%s has a deviceLevel, but a key in a device can only sign", d.name)
		}
	}
}

func TestKeyTypesRaiseTheLevelOfCommands(t *testing.T) {
	t.Parallel()
	for _, typ := range append(KeyTypes(), "aes256-unknown") {
		key := Key{Type: typ}
		version := KeyVersion{Type: typ}
		withoutType := []KeyVersion{{}}

		for name, got := range map[string]uint64{
			"CreateKey":  (&CreateKey{Key: key, Version: version}).MinLevel(),
			"RotateKey":  (&RotateKey{Version: version}).MinLevel(),
			"RestoreKey": (&RestoreKey{Backup: KeyBackup{Key: key, Versions: withoutType}}).MinLevel(),
		} {
			if got != typ.MinLevel() {
				t.Errorf("%s with %s needs level %d, want %d", name, typ, got, typ.MinLevel())
			}
		}

		// A field of an earlier level must not hide the type's level.
		version.FormerTTL = 60
		if got, want := version.MinLevel(), max(typ.MinLevel(), feature.FormerTTL); got != want {
			t.Errorf("an imported version of %s needs level %d, want %d", typ, got, want)
		}
	}
}

func TestKeyTypesThatAreUnknownCanDoNothing(t *testing.T) {
	t.Parallel()
	const unknown = KeyType("aes256-unknown")
	for name, can := range map[string]func(KeyType) bool{
		"Known":       KeyType.Known,
		"Signs":       KeyType.Signs,
		"Encrypts":    KeyType.Encrypts,
		"Derives":     KeyType.Derives,
		"AEAD":        KeyType.AEAD,
		"FitsDevice":  KeyType.FitsDevice,
		"QuantumSafe": KeyType.QuantumSafe,
	} {
		if can(unknown) {
			t.Errorf("%s is true", name)
		}
	}
	if got := unknown.MinLevel(); got <= feature.Newest {
		t.Errorf("the level is %d, which a cluster can have", got)
	}
}
