package server

import (
	"context"
	"errors"
)

// macOS can execute a program only by its path, where an upgrade may have put another version.
var errNoRestart = errors.New("a node can restart itself only on Linux")

func receiveHandover() (*handover, error) { return nil, nil }

func (*handover) rehearse(context.Context) error { return errNoRestart }

func waitsForDisk() bool { return false }

func (*handover) exec() error { return errNoRestart }
