package operatorcmd

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

func newAutopilotCommand(c *cli.Env) *cobra.Command {
	config := newAutopilotConfigCommand(c)
	config.AddCommand(newAutopilotSetCommand(c))
	return cli.Group("autopilot", "inspect and configure automatic membership management", newAutopilotStateCommand(c), config)
}

func newAutopilotStateCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "state", Short: "show the leader's view of node health", Args: cli.ExactArgs(),
		Long: `Shows the leader's view of the cluster: which nodes respond, which are healthy
and since when, and how many voters can fail before writes stop. For each
address that can't be reached, a warning gives the error.

A node is healthy if it responds, can write its audit log, has heard from the
leader recently, and isn't far behind. An unsealed node must also be able to get
a lease from the leader. For the thresholds, see
"signet operator raft autopilot config". The timers restart when the leader
changes.`,
	}
	return c.Action(cmd, func(ctx context.Context, _ []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		st, err := cl.Raft().AutopilotState(ctx)
		if err != nil {
			return err
		}
		rows := []cli.Row{{"healthy", st.Healthy}, {"failure tolerance", st.FailureTolerance}, {"leader", st.Leader}, {"voters", strings.Join(st.Voters, ", ")}, {},
			{"NODE", "STATUS", "ALIVE", "HEALTHY", "SINCE", "LAST CONTACT", "TERM", "INDEX", "VERSION"}}
		ids := slices.Sorted(maps.Keys(st.Servers))
		for _, id := range ids {
			s := st.Servers[id]
			rows = append(rows, cli.Row{id, s.Status, s.NodeStatus == "alive", s.Healthy, s.StableSince, s.LastContact, s.LastTerm, s.LastIndex, s.Version})
		}
		err = c.Print(st, cli.Columns(rows...))
		for _, id := range ids {
			warnAboutNode(c, id, st.Servers[id].Error)
		}
		return err
	})
}

func newAutopilotConfigCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "config", Short: "show or change the autopilot settings", Args: cli.ExactArgs(),
		Long: `Shows the autopilot settings. For a description of each setting, see
"signet operator raft autopilot config set --help".`,
	}
	return c.Action(cmd, func(ctx context.Context, _ []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		a, err := cl.Raft().AutopilotConfig(ctx)
		if err != nil {
			return err
		}
		return c.Print(a, cli.Columns(
			cli.Row{"cleanup dead servers", a.CleanupDeadServers}, cli.Row{"dead server last contact threshold", a.DeadServerLastContactThreshold}, cli.Row{"min quorum", a.MinQuorum},
			cli.Row{"last contact threshold", a.LastContactThreshold}, cli.Row{"max trailing logs", a.MaxTrailingLogs}, cli.Row{"server stabilization time", a.ServerStabilizationTime},
		))
	})
}

func newAutopilotSetCommand(c *cli.Env) *cobra.Command {
	var req wire.AutopilotConfigRequest
	cmd := &cobra.Command{
		Use: "set", Short: "change the autopilot settings", Args: cli.ExactArgs(),
		Long: `Changes the given autopilot settings, and keeps all others.

With --cleanup-dead-servers, the leader permanently removes a node that hasn't
responded for --dead-server-last-contact-threshold. The node can still rejoin
with an empty data directory and a standing (reusable) join token, which isn't
possible after "signet operator raft remove".

The leader removes one node at a time, and only while a quorum of voters
responds. It always keeps at least --min-quorum voters. The timers restart when
the leader changes.`,
		Example: "  signet operator raft autopilot config set --cleanup-dead-servers --min-quorum 3 --dead-server-last-contact-threshold 24h",
	}
	f := cmd.Flags()
	cli.AddBoolFlag(cmd, &req.CleanupDeadServers, "cleanup-dead-servers", "remove dead nodes automatically")
	f.Var(cli.DurationFlag{To: &req.DeadServerLastContactThreshold}, "dead-server-last-contact-threshold",
		"how long a node must be unreachable to count as dead, at least 1m")
	f.Var(cli.DurationFlag{To: &req.LastContactThreshold}, "last-contact-threshold",
		"how long a node can go without hearing from the leader and still count as healthy")
	f.Var(cli.CountFlag{To: &req.MaxTrailingLogs}, "max-trailing-logs",
		"how many log entries a node can be behind and still count as healthy")
	f.Var(cli.CountFlag{To: &req.MinQuorum}, "min-quorum",
		"minimum number of voters to keep when removing dead nodes, from 3 to 7")
	f.Var(cli.DurationFlag{To: &req.ServerStabilizationTime}, "server-stabilization-time", "how long a node must be healthy before it becomes a voter")
	return c.Action(cli.Idempotent(cmd), func(ctx context.Context, _ []string) error {
		if req == (wire.AutopilotConfigRequest{}) {
			return cli.Usage(cmd, "nothing to set: pass at least one flag, such as --min-quorum")
		}
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		if err := cl.Raft().SetAutopilotConfig(ctx, req); err != nil {
			return err
		}
		return c.Print(map[string]bool{"set": true}, resultLine("set", "updated the autopilot settings"))
	})
}
