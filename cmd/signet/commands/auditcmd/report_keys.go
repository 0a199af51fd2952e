package auditcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/keyusage"
	"github.com/signet-kms/signet/client/wire"
)

// unusedKey is a key for which no use was found.
type unusedKey struct {
	wire.AuditKey
	Finding string `json:"finding"`
}

// Values of unusedKey.Finding, from the strongest claim to the weakest.
const (
	neverUsed      = "never used"
	unusedInPeriod = "not used in the period"
	notInLogs      = "no use in the logs that were read"
)

// readInventory asks for the usage in the command's period.
func (r *run) readInventory(ctx context.Context, q client.InventoryQuery) (wire.AuditInventory, error) {
	q.From = r.filter.From
	q.To = r.filter.To
	q.Nodes = r.filter.Nodes
	q.SkipRemoved = r.filter.SkipRemoved

	show := r.Progress()
	q.Progress = func(percent int) { show(fmt.Sprintf("counting key usage: %d%%", percent), 0, 0) }
	return r.sys.KeyInventory(ctx, q)
}

// startReport returns a report with the parts that come from the inventory, and all keys.
func (r *run) startReport(ctx context.Context) (*report, []wire.AuditKey, error) {
	inventory, err := r.readInventory(ctx, client.InventoryQuery{Usage: keyusage.ByOperation})
	oldServer := errors.Is(err, client.ErrNoKeyInventory)
	if oldServer {
		r.Note("warning: " + err.Error() + "; the report omits that section")
		inventory, err = r.inventoryOfOldServer(ctx)
	}
	if err != nil {
		return nil, nil, err
	}

	rep := &report{
		From:          inventory.Usage.From,
		To:            inventory.Usage.To,
		AuditCoverage: inventory.Usage.AuditCoverage,
		KeysByUse:     inventory.Usage.Uses,
		UnusedKeys:    unusedKeys(inventory),
		LateRotations: inventory.LateRotations,
		RootTokens:    inventory.RootTokens,
		SharedKeys:    inventory.SharedKeys,
		NeverExpiring: inventory.NeverExpiring,
	}
	if !oldServer {
		rep.Keys = inventory.Keys
	}
	return rep, inventory.Keys, nil
}

// inventoryOfOldServer does the counting that a server before 0.7.0 leaves to its clients.
func (r *run) inventoryOfOldServer(ctx context.Context) (wire.AuditInventory, error) {
	inventory, err := r.sys.AuditInventory(ctx)
	if err != nil {
		return inventory, err
	}

	f := r.filter
	f.Outcome = "ok"
	f.Kind = "use"
	f.Exclude = []string{"operation:" + keyusage.NotAUse}
	var counts keyusage.Counts
	var counted report
	if err := r.countPages(ctx, &counted, f, keyusage.Columns(keyusage.ByOperation), counts.Add); err != nil {
		return inventory, err
	}

	assumeRecentMoves(&inventory)
	inventory.Usage = wire.AuditUsage{From: f.From, To: cmp.Or(f.To, inventory.Time), AuditCoverage: counted.AuditCoverage}
	counts.Apply(&inventory, len(f.Nodes) > 0 || f.SkipRemoved)
	inventory.Usage.Uses = counts.Uses()
	return inventory, nil
}

// assumeRecentMoves makes the safest assumption for a server that doesn't say when a mount was moved.
func assumeRecentMoves(inventory *wire.AuditInventory) {
	for i, k := range inventory.Keys {
		if k.FormerName != "" && k.Moved.IsZero() {
			inventory.Keys[i].Moved = inventory.Time
			inventory.Keys[i].Reused = true
		}
	}
}

func unusedKeys(inventory wire.AuditInventory) (unused []unusedKey) {
	findings := map[string]string{wire.UsageNever: neverUsed, wire.UsageUnused: unusedInPeriod}
	end := inventory.Usage.To

	for _, k := range inventory.Keys {
		createdLater := end.Before(inventory.Time) && !k.Created.Before(end)
		if k.Usage.Status != wire.UsageUsed && !createdLater {
			unused = append(unused, unusedKey{k, cmp.Or(findings[k.Usage.Status], notInLogs)})
		}
	}
	return unused
}
