//go:build !linux && !darwin

package agentcmd

import (
	"context"
	"errors"

	"github.com/signet-kms/signet/cmd/signet/agent"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

func run(context.Context, *cli.Env, *agent.Agent, options, []string) error {
	return errors.New("the agent runs only on Linux and macOS")
}
