package errs

// Invalid returns a BadRequest in the named field, as [InField] marks it. The message is the quoted name followed by
// the formatted text, as in "'leeway' must be 0 to 60 s".
func Invalid(field, format string, args ...any) error {
	return InField(field, Errorf(BadRequest, "'"+field+"' "+format, args...))
}
