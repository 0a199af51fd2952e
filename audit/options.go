package audit

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/hashicorp/go-hclog"
)

// Durability is what an acknowledged record has reached.
type Durability string

const (
	// DurabilitySync: the disk. Every group of records is followed by one
	// fdatasync. The default, also as the empty string.
	DurabilitySync Durability = "sync"

	// DurabilityOS: the page cache, which survives the process but not the
	// machine; the log is synced every five seconds and at Close.
	DurabilityOS Durability = "os"
)

// Options of Open. Only Dir is needed.
type Options struct {
	Dir        string // directory of the log, made if it is missing
	Durability Durability
	Node       string           // written into every record
	Logger     hclog.Logger     // nil: silent
	Now        func() time.Time // nil: time.Now

	Mode fs.FileMode // of the files; 0: 0600
	GID  *int        // group of the files and the directory; nil: left to the system

	RotateSize  int64         // bytes at which a segment is closed; 0: 64 MiB
	RotateEvery time.Duration // age at which a segment is closed; 0: a day
	KeepSize    int64         // bytes of closed segments that stay; 0: all
	KeepFor     time.Duration // how long a closed segment stays after its newest record; 0: for ever
}

// complete fills in the defaults.
func (o *Options) complete() error {
	o.Durability = cmp.Or(o.Durability, DurabilitySync)
	if o.Durability != DurabilitySync && o.Durability != DurabilityOS {
		return fmt.Errorf("audit durability %q is unknown; use %q or %q", o.Durability, DurabilitySync, DurabilityOS)
	}
	if o.Dir == "" {
		return errors.New("the audit log needs a directory")
	}
	if o.RotateSize < 0 || o.RotateEvery < 0 || o.KeepSize < 0 || o.KeepFor < 0 {
		return errors.New("sizes and ages of audit segments cannot be negative")
	}
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	o.Mode = cmp.Or(o.Mode, 0o600)
	o.RotateSize = cmp.Or(o.RotateSize, 64<<20)
	o.RotateEvery = cmp.Or(o.RotateEvery, 24*time.Hour)
	return nil
}
