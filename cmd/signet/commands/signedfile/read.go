package signedfile

import (
	"context"
	"fmt"
	"io"

	"github.com/signet-kms/signet/cmd/signet/cli"
)

// Read returns the content of a file that may be a signature, or of stdin if name is "-". Packages are often larger
// than cli.MaxInput, so the error for such a file names its format.
func Read(c *cli.Env, name string) ([]byte, error) {
	in, err := c.OpenInput(name)
	if err != nil {
		return nil, err
	}
	defer in.Close()

	content, err := in.ReadAtMost(cli.MaxInput)
	if !cli.IsTooLarge(err) {
		return content, err
	}

	head, readErr := io.ReadAll(io.LimitReader(in.Stream(context.Background(), "reading"), HeadSize))
	if format := Identify(head); readErr == nil && format.Opaque {
		return nil, cli.UsageError(format.CannotRead(name), "verify it with "+format.Verifier)
	}
	return nil, err
}

// CannotRead says that a command can't read the signature in the named file, which has the format f.
func (f Format) CannotRead(name string) string {
	return fmt.Sprintf("%s is %s, and this command can't read signatures in that format",
		cli.Printable(cli.InputName(name)), f.Name)
}
