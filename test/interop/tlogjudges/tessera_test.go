package tlogjudges

import (
	"bytes"
	"context"
	"encoding/binary"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/transparency-dev/merkle/proof"
	"github.com/transparency-dev/merkle/rfc6962"
	"github.com/transparency-dev/tessera/api"
	"github.com/transparency-dev/tessera/client"
	"github.com/transparency-dev/tessera/fsck"
	"golang.org/x/mod/sumdb/note"
)

// monitor returns Tessera's fetcher for a log, with a token that may read only its tiles.
func (n *node) monitor(l auditLog) (*client.HTTPFetcher, note.Verifier) {
	n.call("PUT", "sys/policies/acl/monitor", map[string]string{"policy": `path "sys/audit-tiles/*" { capabilities = ["read"] }`}, nil)
	var created struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	check(n.t, n.Call(n.t.Context(), "POST", "auth/token/create", map[string]any{"policies": []string{"monitor"}}, &created))
	prefix, err := url.Parse(n.URL + "/v1/sys/audit-tiles/" + l.ID + "/")
	check(n.t, err)
	fetcher, err := client.NewHTTPFetcher(prefix, nil)
	check(n.t, err)
	fetcher.SetAuthorizationHeader("Bearer " + created.Auth.Token)
	key, err := note.NewVerifier(l.Key)
	check(n.t, err)
	return fetcher, key
}

// records returns the lines of a log that was never rotated, without the file's header.
func (n *node) records() [][]byte {
	text, err := os.ReadFile(filepath.Join(n.dir, "audit", "audit.log"))
	check(n.t, err)
	return slices.DeleteFunc(bytes.Split(text, []byte("\n")), func(line []byte) bool { return !bytes.HasPrefix(line, []byte(`{"seq":`)) })
}

func TestTesseraFollowsTheLog(t *testing.T) {
	t.Parallel()
	n, ctx := startNode(t, ""), t.Context()
	l := n.status()
	fetcher, key := n.monitor(l)
	tracker, err := client.NewLogStateTracker(ctx, fetcher.ReadTile, nil, key, l.Origin, client.UnilateralConsensus(fetcher.ReadCheckpoint))
	check(t, err)
	for i, records := range []int{1, 100, 200, 3, 300} {
		before := tracker.Latest().Size
		if n.write(records); i == 3 {
			n.kill()
			n.start()
		}
		n.prove()
		_, _, _, err := tracker.Update(ctx) // checks the consistency proof
		check(t, err)
		head := tracker.Latest()
		if head.Size < before+uint64(records) {
			t.Fatalf("the log grew by %d records, and the checkpoint from %d to %d", records, before, head.Size)
		}
		builder, err := client.NewProofBuilder(ctx, head.Size, fetcher.ReadTile)
		check(t, err)
		lines := n.records()
		for _, index := range []uint64{0, before, head.Size - 1} {
			path, err := builder.InclusionProof(ctx, index)
			check(t, err)
			check(t, proof.VerifyInclusion(rfc6962.DefaultHasher, index, head.Size, rfc6962.DefaultHasher.HashLeaf(lines[index]), path, head.Hash))
		}
	}
}

// withBundles adds the entry bundles that Signet does not serve.
type withBundles struct {
	*client.HTTPFetcher
	lines func() [][]byte
}

func (f withBundles) ReadEntryBundle(_ context.Context, i uint64, width uint8) (bundle []byte, _ error) {
	for _, line := range f.lines()[i*256:][:int(width-1)+1] { // 0 means 256
		bundle = append(binary.BigEndian.AppendUint16(bundle, uint16(len(line))), line...)
	}
	return bundle, nil
}

func leafHashes(data []byte) (hashes [][]byte, _ error) {
	var bundle api.EntryBundle
	err := bundle.UnmarshalText(data)
	for _, entry := range bundle.Entries {
		hashes = append(hashes, rfc6962.DefaultHasher.HashLeaf(entry))
	}
	return hashes, err
}

func TestFsckAcceptsTheTree(t *testing.T) {
	t.Parallel()
	n := startNode(t, "")
	l := n.status()
	fetcher, key := n.monitor(l)
	n.write(600)
	n.prove()
	judge := func(lines func() [][]byte) error {
		return fsck.New(l.Origin, key, withBundles{fetcher, lines}, leafHashes, fsck.Opts{N: 4}).Check(t.Context())
	}
	check(t, judge(n.records))
	if size := n.status().Size; size < 600 {
		t.Errorf("the tree has only %d leaves", size)
	}
	err := judge(func() [][]byte {
		lines := n.records()
		lines[300] = append(lines[300], ' ')
		return lines
	})
	if err == nil {
		t.Error("fsck accepts a changed record too")
	}
}
