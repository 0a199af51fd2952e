package state

import (
	"errors"
	"testing"

	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// A write takes no effect in a mount that was changed after its request resolved it.
func TestCommandIsStaleAfterItsMountChanged(t *testing.T) {
	t.Parallel()
	move := func(m *machine, to string) { m.ok(&MoveMount{UUID: "u", To: to, ID: to, Basis: m.basisOf("u")}) }
	for name, c := range map[string]struct {
		change func(*machine)
		want   error
	}{
		"another mount":  {func(m *machine) { m.ok(enable("v", "other/", mounts.TransitMount)) }, nil},
		"moved":          {func(m *machine) { move(m, "frozen/") }, stateerr.ErrStale},
		"moved and back": {func(m *machine) { move(m, "frozen/"); move(m, "team/") }, stateerr.ErrStale},
		"disabled":       {func(m *machine) { m.ok(&DeleteMount{UUID: "u", Grace: day, Basis: m.basisOf("u")}) }, stateerr.ErrStale},
		"tuned": {func(m *machine) {
			tuned := *m.s.Mounts().Find("u")
			tuned.Upsert = true
			m.ok(&PutMount{Mount: tuned, Basis: m.basisOf("u")})
		}, stateerr.ErrStale},
	} {
		m := raised(t)
		m.ok(enable("u", "team/", mounts.TransitMount))
		basis := MountBasis(m.s.Mounts().Find("u"))
		c.change(m)
		_, err := m.send(&Numbered{Proposal: []byte("p"), Mount: basis, Command: keyAt("u", "web")})
		if !errors.Is(err, c.want) || (m.s.Key("u", "web") != nil) != (c.want == nil) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
}

func TestMountBasisIsEncoded(t *testing.T) {
	t.Parallel()
	basis := MountBasis(&mounts.Mount{UUID: "u"})
	for length, valid := range map[int]bool{len(basis): true, len(basis) - 1: false} {
		encoded, err := Encode(&Numbered{Epoch: 1, Seq: 1, Command: &clusterstate.Tick{}, Mount: basis[:length]})
		if err != nil {
			t.Fatal(err)
		}
		n, err := Decode(encoded)
		if valid && (err != nil || string(n.Mount) != string(basis)) || !valid && !errors.As(err, new(*stateerr.Corruption)) {
			t.Errorf("%d bytes: %+v, %v", length, n, err)
		}
	}
}
