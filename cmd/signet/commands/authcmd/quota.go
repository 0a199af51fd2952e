package authcmd

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

func newQuotaCommand(c *cli.Env) *cobra.Command {
	return cli.Group("quota", "write, read, list and delete rate limits",
		newQuotaWriteCommand(c), newQuotaReadCommand(c), newQuotaListCommand(c), newQuotaDeleteCommand(c))
}

// quotaSettings is the part of wire.QuotaRequest that Signet honours.
type quotaSettings struct {
	Path       wire.String   `json:"path,omitzero"`
	Per        wire.String   `json:"per,omitzero"`
	Rate       wire.Float    `json:"rate,omitzero"`
	Interval   wire.Duration `json:"interval,omitzero"`
	Block      wire.Duration `json:"block_interval,omitzero"`
	CountItems wire.Bool     `json:"count_items,omitzero"`
}

func newQuotaWriteCommand(c *cli.Env) *cobra.Command {
	var rate, interval, block = wire.Float{}, wire.DurationOf(time.Second), wire.Duration{}
	var path string
	var countItems bool
	per, pers := wire.QuotaPerSource, []string{wire.QuotaPerSource, wire.QuotaPerToken, wire.QuotaPerApplication}
	cmd := &cobra.Command{
		Use: "write NAME --rate N", Short: "create or replace a rate limit", Args: cli.ExactArgs("NAME"),
		Long: `Creates or replaces a rate limit: the number of requests per interval for each source
address, each token, or each application across all its tokens. That number is both
the sustained rate and the burst size. Capacity refills evenly, so after a pause one
interval can admit almost twice as many requests.

A request must pass every limit that covers its path, so two limits on one path give
two windows. A path covers itself and everything below it. A trailing "*" matches any
suffix, and an empty path covers everything. Requests over a limit get status 429 and
the time to retry. A batch is one request, unless --count-items is given.

Unseal, seal and status requests are never limited. Tokens that may write limits can
always manage them.`,
		Example: `  signet quota write burst --rate 10 --per token --path transit
  signet quota write daily --rate 5000 --interval 24h --per token --path transit
  signet quota write everybody --rate 200 --block 1m`,
	}
	f := cmd.Flags()
	f.Var(cli.FloatFlag{To: &rate}, "rate", "requests per interval, greater than 0 (required without --file)")
	f.Var(cli.DurationFlag{To: &interval}, "interval", "the interval, 1ms to 24h")
	f.StringVar(&path, "path", "", "path to limit, such as transit or transit/sign/web* (default: everything)")
	f.Var(cli.ChoiceFlag{To: &per, Choices: pers}, "per", "count requests per source (address), token or application")
	f.Var(cli.DurationFlag{To: &block}, "block", "block a client for this long once it exceeds the limit")
	f.BoolVar(&countItems, "count-items", false, "count each item of a batch as a request")
	addFileFlag(cmd, "quota")
	return c.Action(cmd, func(ctx context.Context, args []string) error {
		q := quotaSettings{Rate: rate, Block: block}
		cli.SetIfChanged(f.Changed("path"), &q.Path, wire.StringOf(path))
		cli.SetIfChanged(f.Changed("per"), &q.Per, wire.StringOf(per))
		cli.SetIfChanged(f.Changed("interval"), &q.Interval, interval)
		cli.SetIfChanged(f.Changed("count-items"), &q.CountItems, wire.BoolOf(countItems))
		if !rate.Set && !f.Changed("file") {
			return cli.Usage(cmd, "--rate is missing")
		}
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		if q, err = withFile(c, cmd, q, func() (wire.QuotaData, error) { return cl.Sys().ReadQuota(ctx, args[0]) }); err != nil {
			return err
		}
		if per = cmp.Or(q.Per.Value, per); !slices.Contains(pers, per) {
			return cli.Usage(cmd, "per must be source, token or application")
		}
		err = cl.Sys().WriteQuota(ctx, args[0], client.Quota{
			Path: q.Path.Value, PerToken: per == wire.QuotaPerToken, PerApplication: per == wire.QuotaPerApplication, Rate: q.Rate.Value,
			Interval: cmp.Or(q.Interval.Value, interval.Value), Block: q.Block.Value, CountItems: q.CountItems.Value,
		})
		if err != nil {
			return err
		}
		return c.Print(map[string]string{"written": args[0]}, cli.Line("written: "+cli.Printable(args[0])))
	})
}

func newQuotaReadCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "read NAME", Short: "show a rate limit", Args: cli.ExactArgs("NAME")}
	return c.Action(cmd, func(ctx context.Context, args []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		q, err := cl.Sys().ReadQuota(ctx, args[0])
		if err != nil {
			return err
		}
		return c.Print(q, quotaTable(q))
	})
}

func quotaTable(q wire.QuotaData) func(io.Writer) error {
	path, block, counted := q.Path, "no", "requests"
	if q.CountItems {
		counted = "items"
	}
	if path == "" {
		path = "everything"
	}
	if q.BlockInterval.Value != 0 {
		block = q.BlockInterval.Value.String()
	}
	return cli.Columns(
		cli.Row{"name", q.Name},
		cli.Row{"path", path},
		cli.Row{"for each", q.Per},
		cli.Row{counted, strconv.FormatFloat(q.Rate, 'g', -1, 64)},
		cli.Row{"in", q.Interval.Value.String()},
		cli.Row{"blocks for", block},
	)
}

func newQuotaListCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "list the rate limits", Args: cli.ExactArgs()}
	return c.Action(cmd, func(ctx context.Context, _ []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		names, err := cl.Sys().ListQuotas(ctx)
		if err != nil {
			return err
		}
		return c.Print(wire.Keys{Keys: names}, cli.Lines(names))
	})
}

func newQuotaDeleteCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "delete NAME", Short: "delete a rate limit", Args: cli.ExactArgs("NAME")}
	return c.Action(cmd, func(ctx context.Context, args []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		_, readErr := cl.Sys().ReadQuota(ctx, args[0])
		if err := cl.Sys().DeleteQuota(ctx, args[0]); err != nil {
			return err
		}
		return c.PrintDeleted(args[0], "rate limit", readErr)
	})
}
