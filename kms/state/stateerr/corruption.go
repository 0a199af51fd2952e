package stateerr

import "fmt"

// Corruption reports data that a healthy leader cannot have written: it does not decode, is unknown
// to this build, or is out of sequence. The node must stop, because applying further commands would
// make its state diverge silently.
type Corruption struct{ Err error }

func (c *Corruption) Error() string { return "replicated state is corrupt: " + c.Err.Error() }

func (c *Corruption) Unwrap() error { return c.Err }

// Corruptf returns a *Corruption with a formatted message.
func Corruptf(format string, args ...any) error {
	return &Corruption{fmt.Errorf(format, args...)}
}
