package barrier

import "github.com/signet-kms/signet/client/redact"

// hide stores v in a closure, which reflection cannot inspect. redact.Secret alone is not enough:
// fmt skips the methods of unexported fields, and with a mismatched verb such as %s it follows a
// pointer and prints the contents. For a func it prints only the address.
func hide[T any](v *T) func() *T { return func() *T { return v } }

// hiddenWriter and hiddenReader hide a stream's buffered plaintext in the same way.
type hiddenWriter struct {
	redact.Secret
	write func([]byte) (int, error)
	close func() error
}

func (w hiddenWriter) Write(p []byte) (int, error) { return w.write(p) }
func (w hiddenWriter) Close() error                { return w.close() }

type hiddenReader struct {
	redact.Secret
	read func([]byte) (int, error)
}

func (r hiddenReader) Read(p []byte) (int, error) { return r.read(p) }
