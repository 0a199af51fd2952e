//go:build !linux && !darwin

package main

import (
	"context"
	"errors"

	"github.com/spf13/cobra"
)

// errNoNode refuses what runs a node or works on its files.
var errNoNode = &advice{errors.New("a node runs on Linux and macOS alone"), []string{"every other command works here: SIGNET_ADDR says where the node is"}}

func newServerCommand() *cobra.Command {
	return &cobra.Command{
		Use: "server", Short: "run a node (on Linux and macOS)", DisableFlagParsing: true,
		RunE: func(*cobra.Command, []string) error { return errNoNode },
	}
}

func addRecovery(*cli, *cobra.Command) {}

func (f *emptyRestore) run(context.Context, *cobra.Command, *cli, string) error { return errNoNode }

func verifyAuditLog(context.Context, *cli, string, []string) error { return errNoNode }
