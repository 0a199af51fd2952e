package state

import (
	"errors"
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// TestDeviceRulesHoldInRandomHistories mixes commands with both kinds of restore, from backups of any earlier state,
// and with the loss of recent writes.
func TestDeviceRulesHoldInRandomHistories(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		m := raised(t)
		past := []machine{*m}
		owners := map[string]string{} // device key → the version that adopted it

		for range 60 {
			before := m.s
			earlier := past[rapid.IntRange(0, len(past)-1).Draw(rt, "earlier")]

			switch rapid.IntRange(0, 19).Draw(rt, "step") {
			case 12, 13, 19:
				rt.Log("merge of", describeKeys(earlier.s))
				m.s, _ = Merge(m.s, earlier.s, hash("root"))
			case 14, 15:
				if earlier.s.Generation <= m.s.Generation && earlier.s.Index <= m.s.Index {
					rt.Log("disaster recovery from", describeKeys(earlier.s))
					m = rebuilt(t, earlier.s, m.s)
				}
			case 16:
				rt.Log("lost writes")
				earlier.now = m.now
				m = &earlier
				before = m.s
				clear(owners)
			default:
				m.after(11)
				c := randomDeviceCommand(rt, m.s)
				_, err := m.do(c)
				if err != nil && !errors.As(err, new(stateerr.Refusal)) {
					rt.Fatalf("%T stops the node: %v", c, err)
				}
			}

			rt.Log(describeKeys(m.s))
			checkDeviceRules(rt, m.s)
			checkDeviceHistory(rt, before, m.s, owners)
			past = append(past, *m)
		}
	})
}

func describeKeys(s *State) (parts []string) {
	s.Keys(func(k *keystate.Key) {
		parts = append(parts, fmt.Sprintf("%s (signer %d, device since %d)", k.Name, k.SignerNumber(), k.DeviceSince))
		s.EachVersion(k, func(v *keystate.KeyVersion) {
			parts = append(parts, fmt.Sprintf("%d:%s:%s:device=%t", v.Number, v.State, v.KID, v.Device != nil))
		})
	})
	return parts
}

func randomDeviceCommand(rt *rapid.T, s *State) Command {
	name := rapid.SampledFrom([]string{"acme", "web"}).Draw(rt, "name")
	key := fmt.Sprint("key", rapid.IntRange(0, 7).Draw(rt, "key"))
	k := s.Key(testMount, name)

	number := s.FirstVersion(testMount, name)
	if k != nil {
		number = k.Latest + 1
	}
	if lost := s.LostAdoption(testMount, name, []byte(key)); lost != nil {
		number = lost.Number
	}
	v := inDevice(name, number, key)
	if rapid.Bool().Draw(rt, "software") {
		v = inSoftware(name, number, key)
	}

	period := rapid.Int64Range(0, 1).Draw(rt, "period")
	var choices []Command
	switch {
	case k == nil && name == "acme":
		return issuerFrom(v)
	case k == nil:
		return keyFrom(v)
	case name == "acme":
		choices = []Command{rotateIssuerTo(v), &issuerstate.ConfigIssuer{Name: name, Period: &period}}
	default:
		choices = []Command{
			rotateKeyTo(v),
			&keystate.ConfigKey{Mount: testMount, Name: name, AutoRotate: &period, Lead: ptr(int64(10))},
			&keystate.DeleteKey{Mount: testMount, Name: name},
		}
	}

	if rapid.Bool().Draw(rt, "change a version") {
		return randomRotationOf(rt, k)
	}
	choices = append(choices, &EnableRestored{Mount: testMount, Name: name}, choices[0])
	return choices[rapid.IntRange(0, len(choices)-1).Draw(rt, "choice")]
}

// checkDeviceRules checks what must be true of the device keys in every state.
func checkDeviceRules(t rapid.TB, s *State) {
	t.Helper()
	versions := btree.Values(s.VersionTree, nil)
	for _, v := range versions {
		if len(v.Sealed) == 0 {
			continue
		}

		for _, o := range versions {
			if v.Device != nil && o != v && len(o.Sealed) != 0 && o.SameKey(v) {
				t.Fatalf("%s:%d shares its device key with %s:%d", v.Name, v.Number, o.Name, o.Number)
			}
		}

		k := s.Key(v.Mount, v.Name)
		signs := v.Number == k.SignerNumber()
		if signs && k.OnDevice() != (v.Device != nil) {
			t.Fatalf("%s has DeviceSince %d, but signs with %+v", k.Name, k.DeviceSince, v)
		}
		if s.UsesDevice(k) && newTxn(s).rotationPeriod(v) != 0 {
			t.Fatalf("%s uses a device, but has a rotation period", k.Name)
		}
	}
}

// checkDeviceHistory checks that no key has left its device and no device key has changed owners. It updates owners.
func checkDeviceHistory(t *rapid.T, before, after *State, owners map[string]string) {
	before.Keys(func(old *keystate.Key) {
		k := after.Key(old.Mount, old.Name)
		sameKey := k != nil && k.Created == old.Created
		if sameKey && old.OnDevice() && !k.OnDevice() {
			t.Fatalf("%s is no longer on a device", k.Name)
		}
	})

	for _, v := range btree.Values(after.VersionTree, nil) {
		if len(v.Sealed) == 0 {
			continue
		}

		holder := fmt.Sprintf("%s:%d (device: %t)", v.Name, v.Number, v.Device != nil)
		if owner, claimed := owners[string(v.Public)]; claimed && owner != holder {
			t.Fatalf("%s has the key that %s adopted", holder, owner)
		}
		if v.Device != nil {
			owners[string(v.Public)] = holder
		}
	}
}
