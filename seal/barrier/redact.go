package barrier

import "github.com/signet-kms/signet/client/redact"

// hide stores v in a closure, so that fmt and other users of reflection cannot print it.
//
// Embedding redact.Secret is not enough, because fmt does not call the methods of a value in an
// unexported field. A pointer is not enough either: given a mismatched verb such as %s, fmt prints
// the value pointed to. For a func, fmt prints only the address.
func hide[T any](v *T) func() *T { return func() *T { return v } }

// hiddenWriter and hiddenReader keep a stream behind func values, so that fmt cannot print its
// buffered plaintext.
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
