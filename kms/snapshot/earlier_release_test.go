package snapshot_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/signet-kms/signet/kms/internal/config"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/snapshot"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/raftstore"
)

// The release with feature level 6 wrote the files in testdata/level6; its share protects nothing. After
// first.snapshot, the key old was rotated and the key young was created.
//
// The rebuild raises the feature level in the membership record too. Otherwise the first change of the
// membership would contradict the state, and stop the node.
func TestRebuildFromTheFilesOfLevel6(t *testing.T) {
	t.Parallel()
	file := func(name string) []byte {
		b, err := os.ReadFile(filepath.Join("testdata", "level6", name))
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	n := &kmstest.Node{T: t, Dir: t.TempDir(), Share: string(bytes.TrimSpace(file("share")))}
	cfg := config.Config{Store: raftstore.Options{Dir: filepath.Join(n.Dir, "raft"), Dev: true}}
	r, err := snapshot.NewDisasterRestore(cfg, bytes.NewReader(file("first.snapshot")), nil)
	n.Succeeds(err)
	defer r.Wipe()
	_, err = r.ReadTombstones(bytes.NewReader(file("newest.tombstones")))
	n.Succeeds(err)
	_, _, err = r.SubmitShare(n.Share)
	n.Succeeds(err)
	_, err = r.Prepare(false)
	n.Succeeds(err)
	rebuilt, err := r.Commit()
	n.Succeeds(err)
	n.Root = rebuilt.RootToken.Reveal()
	n.Open()
	t.Cleanup(func() { n.Succeeds(n.Close()) })
	n.Unseal()

	members, err := n.Core.Machine.Membership()
	n.Succeeds(err)
	if members.Level < feature.LostKeys {
		t.Errorf("the membership record has feature level %d", members.Level)
	}
	_, err = n.Snapshot.RestoreBackup(t.Context(), n.RootCall("sys/storage/raft/snapshot-force"), bytes.NewReader(file("later.snapshot")), snapshot.RestoreOptions{Force: true})
	n.Succeeds(err)
	for _, name := range []string{"old", "young"} {
		if v := n.Latest(name); !n.Core.Replica.View().AwaitsEnable(v) {
			t.Errorf("%s is %+v", name, v)
		}
	}
}
