package rootkey

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
)

// maxListedBackups limits wire.RekeyNode.OldBackups.
const maxListedBackups = 100

// Report describes the last rekey and each member's cleanup. It returns nil if there was no rekey.
// While unsealed nodes are still at work, it waits for them, but no longer than wait.
func (s *Service) Report(ctx context.Context, wait time.Duration) *wire.RekeyResult {
	for deadline := time.Now().Add(wait); ; clock.Sleep(ctx, cleanupPoll/2) {
		out := s.report(ctx)
		if out == nil || ctx.Err() != nil || !time.Now().Before(deadline) {
			return out
		}
		if out.KeysPending == 0 && !slices.ContainsFunc(out.Nodes, func(n wire.RekeyNode) bool { return n.State == wire.RekeyCleaning }) {
			return out
		}
	}
}

// quickTimeout is how long QuickReport waits for the members.
const quickTimeout = 100 * time.Millisecond

// QuickReport is like Report, for a response that must not be delayed. Slow members appear as
// unreachable.
func (s *Service) QuickReport(ctx context.Context) *wire.RekeyResult {
	ctx, cancel := context.WithTimeout(ctx, quickTimeout)
	defer cancel()
	return s.report(ctx)
}

func (s *Service) report(ctx context.Context) *wire.RekeyResult {
	record := s.node.Machine.SharesRecord()
	if record.Rekey == nil {
		return nil
	}
	out := &wire.RekeyResult{
		Generation: uint64(record.Generation), Time: time.Unix(0, record.Created).UTC(), Index: record.Rekey.After, Term: record.Rekey.KeyVersion,
	}
	ids := s.members()
	for i, response := range s.askAll(ctx, peerTimeout, ids, opReport, fmt.Append(nil, record.Generation)) {
		var n wire.RekeyNode
		if json.Unmarshal(response, &n) != nil {
			n = wire.RekeyNode{State: wire.RekeyUnreachable}
		}
		n.Node = ids[i]
		out.Nodes = append(out.Nodes, n)
	}
	if v := s.node.Replica.View(); v != nil {
		out.KeysPending = len(retiredKeys(v.State, record))
	}
	return out
}

// handleReport describes this node. The request is the generation of shares that the sender has.
func (s *Service) handleReport(_ context.Context, _ string, body []byte) ([]byte, error) {
	var generation uint32
	record := s.node.Machine.SharesRecord()
	if json.Unmarshal(body, &generation) != nil || record == nil {
		return nil, replica.PeerError(errs.BadRequest)
	}
	out := wire.RekeyNode{State: wire.RekeyCleaning}
	switch mark, _ := s.node.Machine.Obsolete(); {
	case record.Generation >= generation && mark != 0 && mark == s.purged.Load():
		out.State = wire.RekeyDone
	case s.node.Replica.View() == nil:
		out.State = wire.RekeySealed
	}
	old, err := s.oldBackups(record.ClusterID, generation)
	if err != nil { // an empty list would wrongly say that the earlier shares open nothing here
		s.node.Log.Warn("can't list the backup directory for the rekey report", "error", err)
		return nil, err
	}
	out.OldBackupCount, out.OldBackups = len(old), old[max(0, len(old)-maxListedBackups):]
	return json.Marshal(out)
}
