//go:build !linux && !darwin

package offline

import (
	"context"

	"github.com/signet-kms/signet/cmd/signet/cli"
)

func verifyAuditLog(context.Context, *cli.Env, string, []string) error { return cli.ErrUnsupportedOS }
