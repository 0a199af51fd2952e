package transitcmd

import (
	"errors"
	"io"
	"os"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/signet-kms/signet/cmd/signet/cli"
)

// output is where sign, encrypt, decrypt, and rewrap write: the file of --out, or stdout.
type output struct {
	c    *cli.Env
	cmd  *cobra.Command
	path *string
}

func outFlag(c *cli.Env, cmd *cobra.Command) *output {
	return &output{c, cmd, cli.AddNonEmptyFlag(cmd, "out", "write to this new `FILE`, which appears only when it is complete")}
}

// save writes a result to the file of --out, and otherwise returns it to be printed.
func (o *output) save(r result, err error) (result, error) {
	if err != nil || *o.path == "" {
		return r, err
	}
	return result{}, o.stream(false, r.table)
}

// canDiscard reports whether stream can take back what was written.
func (o *output) canDiscard() bool {
	if *o.path != "" {
		return true
	}
	f, _ := o.c.Stdout.(*os.File)
	info, err := f.Stat()
	return err == nil && info.Mode().IsRegular()
}

// stream runs write, and discards its output if it fails and canDiscard. binary keeps the output from a terminal.
func (o *output) stream(binary bool, write func(io.Writer) error) error {
	if format, _ := o.c.Format(); format == "json" && (*o.path == "" || o.cmd.Flags().Changed("output") || o.cmd.Flags().Changed("field")) {
		return cli.Usage(o.cmd, "a stream and the file of --out are bytes, not JSON; leave out --field, and use -o table")
	}
	if *o.path != "" {
		_, err := cli.SaveFile(*o.path, write)
		return err
	}
	f, _ := o.c.Stdout.(*os.File)
	if binary && f != nil && term.IsTerminal(int(f.Fd())) {
		return cli.Usage(o.cmd, "a stream is binary: give --out FILE, or redirect it")
	}
	if !o.canDiscard() {
		return write(o.c.Stdout)
	}
	before, err := f.Stat()
	if err != nil {
		return err
	}
	if err = write(f); err != nil {
		_, failed := f.Seek(before.Size(), io.SeekStart) // or the next write, such as with 2>&1, restores the length
		if failed = errors.Join(failed, f.Truncate(before.Size())); failed != nil {
			return errors.Join(err, failed)
		}
	}
	return err
}
