package seal

// hide stores v in a closure, so that fmt and other users of reflection cannot print it.
//
// Embedding redact.Secret is not enough, because fmt does not call the methods of a value in an
// unexported field. A pointer is not enough either: given a mismatched verb such as %s, fmt prints
// the value pointed to. For a func, fmt prints only the address.
func hide[T any](v *T) func() *T { return func() *T { return v } }
