//go:build slow

package auditlog_test

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// addSegment closes a segment that takes about 100 bytes for each item once it is compressed.
func addSegment(n *apitest.Node, items int) {
	batch := make([]object, items)
	for i := range batch {
		batch[i] = object{"plaintext": fixture.Base64(rand.Text())}
	}

	n.Must("transit/encrypt/box", object{"batch_input": batch})
	n.Must("sys/audit-rotate", nil)
}

func filesMatching(t *testing.T, n *apitest.Node, pattern string) []string {
	names, err := filepath.Glob(filepath.Join(n.AuditDir(), pattern))
	apitest.NoError(t, err)

	return names
}

func awaitCompression(t *testing.T, n *apitest.Node) {
	poll.Eventually(t, "the segments are compressed", func() bool {
		return len(filesMatching(t, n, "audit-*.log")) == 0
	})
}

func prunedSegments(n *apitest.Node) int { return strings.Count(n.Log(), "pruned a segment") }

// addKeepSize edits the node's configuration file.
func addKeepSize(t *testing.T, n *apitest.Node) {
	text := fixture.ReadFile(t, n.ConfigFile())
	text = bytes.Replace(text, []byte("audit {\n"), []byte("audit {\nkeep_size = \"1MiB\"\n"), 1)
	fixture.WriteFile(t, n.ConfigFile(), text)
}

// crowdedNode returns a node without retention, whose log of about 2 MiB shares a small disk with its data.
func crowdedNode(t *testing.T) (n *apitest.Node, mount string) {
	mount = fixture.Tmpfs(t, "32m")
	n = fixture.NodeWithKeys(t, apitest.DataDir(filepath.Join(mount, "data")),
		apitest.AuditDir(filepath.Join(mount, "audit")))
	for range 24 {
		addSegment(n, 1000)
	}
	awaitCompression(t, n)
	activeLog(t, n)

	return n, mount
}

func awaitSigning(t *testing.T, n *apitest.Node) {
	poll.Eventually(t, "the node signs", func() bool { return fixture.Sign(n, "web").Status == 200 })
}

// Raft can't write either, so the node is killed before it has told the cluster what it pruned.
func TestSIGHUPFreesAFullDisk(t *testing.T) {
	t.Parallel()
	n, mount := crowdedNode(t)
	for _, index := range filesMatching(t, n, "*.idx") {
		apitest.NoError(t, os.Truncate(index, 0)) // deleting it will free nothing
	}
	free := fixture.FillDisk(t, mount)
	poll.Eventually(t, "the node rejects requests", func() bool { return fixture.Sign(n, "web").Status == 503 })

	addKeepSize(t, n)
	n.Signal(syscall.SIGHUP)
	awaitSigning(t, n)

	n.Kill()
	free()
	n.Start()
	n.Unseal()
	fixture.WantLogsWhole(t, n, 1)
}

func TestANearlyFullNodePrunesOnceItIsUnsealed(t *testing.T) {
	t.Parallel()
	n, mount := crowdedNode(t)
	n.Stop()

	// This is less than the 8 MiB that Raft needs for a write, so only pruning can make the node work.
	const left = 7<<20 + 512<<10
	spare := fixture.WriteFile(t, filepath.Join(mount, "spare"), make([]byte, left))
	fixture.FillDisk(t, mount)
	apitest.NoError(t, os.Truncate(spare, 0))

	addKeepSize(t, n)
	n.Start()
	poll.Eventually(t, "the sealed node has tried to prune", func() bool {
		return len(filesMatching(t, n, "*.idx")) < len(filesMatching(t, n, "*.gz"))
	})
	n.Stop()
	if pruned := prunedSegments(n); pruned > 0 {
		t.Fatalf("the sealed node pruned %d segments", pruned)
	}

	n.Start()
	n.Unseal()
	awaitSigning(t, n)
	fixture.WantLogsWhole(t, n, 1)
}

func TestPruningOnAShortDiskDoesNotCoverUpARemovedSegment(t *testing.T) {
	t.Parallel()
	n, _ := crowdedNode(t)
	n.Tampers()
	apitest.NoError(t, os.Remove(filesMatching(t, n, "*.gz")[0]))

	addKeepSize(t, n)
	n.Signal(syscall.SIGHUP)
	poll.Eventually(t, "the node prunes", func() bool { return prunedSegments(n) > 0 })

	findings := fixture.FindingsAfterVerify(t, n)
	if len(findings) != 1 {
		t.Fatalf("got the findings %+v, want one", findings)
	}
	if got := findings[0].Kind; got != wire.AuditRemoved {
		t.Errorf("the finding's kind is %s, want %s", got, wire.AuditRemoved)
	}
}

// The Helm chart sets keep_size to three quarters of the volume. The records of key reads compress so well that their
// hash tiles take nearly as much space.
func TestTheChartsVolumeNeverFills(t *testing.T) {
	t.Parallel()
	const (
		volume      = 4 << 20
		recordBytes = 70 // on disk, with the index and the tiles
		readers     = 8
	)
	reads := volume * 5 / 4 / recordBytes // the records themselves are six times as large as the volume
	if os.Getenv("SIGNET_TEST_LONG") != "" {
		reads = 3 * volume / recordBytes
	}

	mount := fixture.Tmpfs(t, fmt.Sprint(volume))
	settings := apitest.AuditBlock(`keep_size = "3MiB"`, `rotate_size = "128KiB"`)
	n := fixture.NodeWithKeys(t, apitest.AuditDir(filepath.Join(mount, "audit")), settings)
	transit := n.Client(n.Root()).Transit("transit")

	// The node frees space once a second. At this rate, the chart's smallest volume would get 1 GB in that time.
	limit := rate.NewLimiter(rate.Every(time.Millisecond), readers)
	group, ctx := errgroup.WithContext(t.Context())
	for range readers {
		group.Go(func() error {
			for range reads / readers {
				if err := limit.Wait(ctx); err != nil {
					return err
				}
				if _, err := transit.ReadKey(ctx, "box"); err != nil {
					return err
				}
			}
			return nil
		})
	}
	apitest.NoError(t, group.Wait())

	apitest.WantStatus(t, fixture.Sign(n, "web"), 200)
	if prunedSegments(n) == 0 {
		t.Error("nothing was pruned, so the test wrote too little")
	}
	fixture.WantLogsWhole(t, n, 1)
}
