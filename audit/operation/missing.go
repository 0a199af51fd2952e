package operation

import "slices"

// MissingCodes returns the error codes which say that an object, or the mount for it, does not exist.
// token_not_found is not among them, because the caller may have guessed the token or accessor.
func MissingCodes() []string {
	return []string{"not_found", "key_not_found", "key_deleted", "issuer_not_found", "profile_not_found", "unsupported_path"}
}

// MayMiss reports whether it is harmless for the operation to find that its object does not exist.
func (op Op) MayMiss() bool { return op.Kind == Read && !op.Guessable }

// FoundNothing reports whether a record with the outcome "refused" and the given fields is a permitted read
// of an object that does not exist. Searches and tables show such a record as a success, because nothing
// was denied. A record without an accessor has no caller, so no policy permitted its request.
func FoundNothing(name, code, accessor string) bool {
	op, _ := Named(name)
	return op.MayMiss() && accessor != "" && slices.Contains(MissingCodes(), code)
}
