package keystate

import (
	"testing"

	"github.com/signet-kms/signet/kms/state/btree"
)

func TestResealKeysReplacesOnlyTheSameCiphertext(t *testing.T) {
	t.Parallel()
	read := &KeyVersion{Sealed: []byte("old")}
	for _, name := range []string{"web", WrappingName} {
		for held, want := range map[string]string{"old": "new", "restored meanwhile": "restored meanwhile", "": ""} {
			tx := Edit(new(btree.Batch), new(NewTable()), nil, nil, nil)
			tree, path := tx.versions, AppendVersionPath(nil, "m", name, 1)
			if name == WrappingName {
				tree, path = tx.wrapping, []byte("m")
			}
			before := &KeyVersion{Sealed: []byte(held), Encryptions: 7}
			tree.Insert(path, before)
			c := &ResealKeys{Keys: []Resealed{{Mount: "m", Name: "gone"}, {Mount: "m", Name: name, Number: 1, Old: read.SealedSum(), New: []byte("new")}}}
			if err := c.Apply(tx); err != nil {
				t.Fatal(err)
			}
			if v, _ := tree.Get(path); string(v.Sealed) != want || v.Encryptions != 7 || string(before.Sealed) != held {
				t.Errorf("%s held %q and now holds %q, want %q", name, held, v.Sealed, want)
			}
		}
	}
}
