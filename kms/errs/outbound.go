package errs

// OutboundIssuer returns base with the reason why an outbound issuer refuses a request.
func OutboundIssuer(base *Error, name string) error {
	return Errorf(base, "%s is an outbound issuer, which only signs tokens for a partner: it has no JWKS, discovery "+
		"document, or OAuth clients, and only the partner can verify or revoke its tokens", name)
}
