package device

import (
	"io"
	"time"

	"github.com/signet-kms/signet/seal/wrap"
)

// Config configures one device. The server's configuration supplies the defaults and validates the values.
type Config struct {
	Name        string
	Command     []string      // an absolute path, followed by its arguments
	KeyPrefix   string        // only keys whose labels begin with this can be used
	Timeout     time.Duration // for one operation
	MaxParallel int           // the number of operations that may be in progress
	DataDir     string        // where a rejected PIN is remembered

	Launch func() (Program, error) // set only by tests, in place of Command
}

// A Program is a running process that speaks the protocol. [wrap.Child] describes the methods. The program must exit
// soon after Close.
type Program interface {
	io.ReadWriteCloser
	Kill()
	Exited() <-chan struct{}
	Outcome() string
	Messages() string
}

func (c *Config) launch() (Program, error) {
	if c.Launch != nil {
		return c.Launch()
	}
	return wrap.StartChild(c.Command)
}
