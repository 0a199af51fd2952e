package transitcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/keyusage"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

// usageTimeout limits how long a prompt waits for the audit log. The user may be responding to a leak.
const usageTimeout = 10 * time.Second

// keyLastUse returns the line of a prompt that says when a key was last used.
func keyLastUse(ctx context.Context, c *cli.Env, cmd *cobra.Command, name string) string {
	return lastUse(ctx, c, cmd, name, keyusage.ByKey, func(key wire.AuditKey) wire.KeyUsage { return key.Usage })
}

// versionsLastUse is like keyLastUse for the versions from first to last.
func versionsLastUse(ctx context.Context, c *cli.Env, cmd *cobra.Command, name string, first, last int) string {
	return lastUse(ctx, c, cmd, name, keyusage.ByVersion, func(key wire.AuditKey) wire.KeyUsage {
		return combinedUsage(key.Versions, first, last)
	})
}

// lastUse never fails, because a user who can't read the audit log must still be able to confirm.
func lastUse(
	ctx context.Context, c *cli.Env, cmd *cobra.Command, name, detail string, pick func(wire.AuditKey) wire.KeyUsage,
) string {
	ctx, cancel := context.WithTimeout(ctx, usageTimeout)
	defer cancel()

	path := cli.KeyPath{Mount: cmd.Flag("mount").Value.String(), Name: name}
	var inventory wire.AuditInventory
	cl, err := c.Connect()
	if err == nil {
		query := client.InventoryQuery{Mount: path.Mount, Key: name, Usage: detail, KeysOnly: true}
		inventory, err = cl.Sys().KeyInventory(ctx, query)
	}

	usage := wire.KeyUsage{Status: wire.UsageUnknown}
	switch {
	case err == nil && len(inventory.Keys) > 0:
		usage = pick(inventory.Keys[0])
	case err == nil:
		usage.Reason = "the key is deleted or doesn't exist; check with: signet audit count --kind use --key " +
			path.Args()
	case cli.CodeOf(err) == wire.PermissionDenied:
		usage.Reason = "your token needs read and sudo on sys/audit/inventory and sys/audit/count to see it"
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		usage.Reason = "reading the audit log took too long; check with: signet audit report --key " + path.Args()
	default:
		usage.Reason = cli.Describe(err)
	}
	return "\nlast use: " + describeUsage(usage, inventory.Usage.From)
}

// combinedUsage returns the usage of a range of versions. Its status is the one that most deserves a second look.
func combinedUsage(versions []wire.AuditKeyVersion, first, last int) (sum wire.KeyUsage) {
	seen := map[string]bool{}
	for _, v := range versions {
		if first <= v.Version && v.Version <= last {
			seen[v.Usage.Status] = true
			sum.Add(v.Usage.AuditTally)
			sum.Reason = cmp.Or(sum.Reason, v.Usage.Reason)
		}
	}

	for _, status := range []string{wire.UsageUsed, wire.UsageUnknown, wire.UsageUnused, wire.UsageNever} {
		if seen[status] {
			sum.Status = status
			return sum
		}
	}
	return wire.KeyUsage{Status: wire.UsageUnknown, Reason: "the key has no such version"}
}

func describeUsage(usage wire.KeyUsage, from time.Time) string {
	since := "since " + from.UTC().Format(time.DateOnly)
	reason := cli.Printable(strings.TrimSpace(usage.Reason))

	switch usage.Status {
	case wire.UsageNever:
		return "never"
	case wire.UsageUnused:
		return "none " + since
	case wire.UsageUsed:
		requests := cli.Count(int(usage.Requests), "request", "requests").Terminal
		text := fmt.Sprintf("%s (%s %s)", cli.Cell(usage.Last), requests, since)
		if reason != "" {
			text += ", or possibly later, because " + reason
		}
		return text
	}
	return "unknown, because " + reason
}
