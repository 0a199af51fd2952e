package jose

// NewJTI encodes 128 random bits as 22 base64url characters. Every token Signet issues has a jti of
// this form, which callers cannot influence.
func NewJTI(random *[16]byte) string { return b64.EncodeToString(random[:]) }

// issuedHere reports whether jti has the form that NewJTI produces, which suggests that Signet
// issued the token. Other issuers typically use UUIDs, custom formats, or no jti.
func issuedHere(jti string) bool {
	_, err := b64.DecodeString(jti)
	return err == nil && len(jti) == b64.EncodedLen(16)
}
