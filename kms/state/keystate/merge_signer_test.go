package keystate

import (
	"testing"

	"github.com/signet-kms/signet/kms/state/clusterstate"
)

func TestChooseSigner(t *testing.T) {
	t.Parallel()
	type v = KeyVersion
	key := &Key{MinEncryption: 2}
	recovery := &clusterstate.DisasterRecovery{Time: 7}
	awaitsEnable := v{Number: 4, State: Suspended, Suspended: 7}
	inDevice := v{Number: 4, State: Suspended, Suspended: 7, Device: &Device{}}
	exhausted := v{Number: 4, State: Active, Type: "aes256-gcm96", Encryptions: MaxEncryptions}

	for _, tc := range []struct {
		name          string
		before, after VersionState // of version 3, which signs in the cluster
		candidate     v
		want          signerChoice
	}{
		{"same version", Active, Active, v{Number: 3, State: Active}, signerStays},
		{"older", Active, Active, v{Number: 2, State: Active}, signerStays},
		{"older, signer withdrawn", Active, Compromised, v{Number: 2, State: Active}, signerFallsBack},
		{"older than the minimum", Active, Compromised, v{Number: 1, State: Active}, signerStays},
		{"older, signer withdrawn earlier", Retired, Retired, v{Number: 2, State: Active}, signerStays},

		{"newer", Active, Active, v{Number: 4, State: Active}, signerAdvances},
		{"newer but retired", Active, Active, v{Number: 4, State: Retired}, signerStays},
		{"newer, suspended by an operator", Active, Active, v{Number: 4, State: Suspended}, signerAdvances},
		{"newer but exhausted", Active, Active, exhausted, signerOutlastsNewer},
		{"newer but not enabled", Active, Active, awaitsEnable, signerOutlastsNewer},
		{"not enabled, signer suspended", Suspended, Suspended, awaitsEnable, signerAdvances},
		{"not enabled, signer withdrawn", Active, Retired, awaitsEnable, signerAdvances},
		{"not enabled, in a device", Active, Active, inDevice, signerAdvances},
	} {
		before := &v{Number: 3, State: tc.before}
		after := &v{Number: 3, State: tc.after}
		if got := chooseSigner(key, before, after, &tc.candidate, recovery); got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestReplacesOutboundSigner(t *testing.T) {
	t.Parallel()
	later := &KeyVersion{State: Active, KID: "a", ActiveAt: 6}

	for _, tc := range []struct {
		name              string
		signer            VersionState
		candidate, backup *KeyVersion
		want              bool
	}{
		{"activated later", Active, later, later, true},
		{"not activated later", Active, later, &KeyVersion{ActiveAt: 5}, false},
		{"not in the cluster", Active, nil, later, false},
		{"not in the backup", Active, later, nil, false},
		{"another key", Active, &KeyVersion{State: Active, KID: "b"}, later, false},
		{"retired", Suspended, &KeyVersion{State: Retired}, later, false},
		{"suspended", Active, &KeyVersion{State: Suspended}, later, false},
		{"both suspended", Suspended, &KeyVersion{State: Suspended}, later, true},
	} {
		signer := &KeyVersion{State: tc.signer, ActiveAt: 5}
		if got := replacesOutboundSigner(signer, tc.candidate, tc.backup); got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestReplacesForbiddenSigner(t *testing.T) {
	t.Parallel()

	for _, tc := range []struct {
		name  string
		key   Key
		state VersionState
		want  bool
	}{
		{"signer may not encrypt", Key{Signer: 1, MinEncryption: 2}, Suspended, true},
		{"signer may not decrypt", Key{Signer: 1, MinDecryption: 2}, Suspended, true},
		{"signer allowed", Key{Signer: 1, MinEncryption: 1}, Suspended, false},
		{"both forbidden", Key{Signer: 1, MinEncryption: 3}, Suspended, false},
		{"still lost", Key{Signer: 1, MinEncryption: 2}, Destroyed, false},
	} {
		if got := replacesForbiddenSigner(&tc.key, &KeyVersion{Number: 2, State: tc.state}); got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestSurvivesBackup(t *testing.T) {
	t.Parallel()
	type v = KeyVersion
	transit := &Key{}
	issuer := &Key{Issuer: "acme"}
	outbound := &Key{Issuer: "acme", Outbound: true}

	for _, tc := range []struct {
		name   string
		key    *Key
		own    VersionState
		backup v
		want   bool
	}{
		{"rotation canceled", transit, Active, v{State: Destroyed, ActiveAt: 1}, true},
		{"canceled, and still pending here", transit, Pending, v{State: Destroyed, ActiveAt: 1}, false},
		{"retired by an operator", transit, Active, v{State: Retired, Retired: 1}, false},
		{"retired by a rotation", issuer, Active, v{State: Retired, Retired: 1}, true},
		{"compromised", issuer, Active, v{State: Compromised, Retired: 1, Compromised: 2}, false},
		{"removed on schedule", issuer, Active, v{State: Destroyed, RemoveAt: 2, Destroyed: 2}, true},
		{"destroyed early", issuer, Active, v{State: Destroyed, RemoveAt: 2, Destroyed: 1}, false},
		{"outbound, never used", outbound, Active, v{State: Destroyed}, true},
		{"outbound, used", outbound, Active, v{State: Destroyed, Activated: 1}, false},
	} {
		if got := SurvivesBackup(&v{State: tc.own}, tc.key, &tc.backup); got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestDisprovesActivation(t *testing.T) {
	t.Parallel()
	type v = KeyVersion
	canceled := v{State: Destroyed, Created: 10, ActiveAt: 20}

	for _, tc := range []struct {
		name        string
		own, backup v
		want        bool
	}{
		{"assumed within the lead time", v{Activated: 10, Retired: 15}, canceled, true},
		{"assumed after the lead time", v{Activated: 20, Retired: 30}, canceled, true},
		{"really activated early", v{Activated: 15, Retired: 30}, canceled, false},
		{"really activated on schedule", v{Activated: 21, Retired: 30}, canceled, false},
		{"still signing", v{Activated: 20}, canceled, false},
		{"activated in the backup", v{Activated: 10, Retired: 15}, v{Created: 10, ActiveAt: 20, Activated: 21}, false},
		{"without a lead time", v{Retired: 15}, v{State: Destroyed, Created: 10}, false},
	} {
		if got := disprovesActivation(&tc.own, &tc.backup); got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}
