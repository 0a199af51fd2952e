package seal

// hide stores v in a closure, which reflection cannot inspect. redact.Secret alone is not enough:
// fmt skips the methods of unexported fields, and with a mismatched verb such as %s it follows a
// pointer and prints the contents. For a func it prints only the address.
func hide[T any](v *T) func() *T { return func() *T { return v } }
