package api

import "github.com/signet-kms/signet/client/wire"

// jwtRoutes returns the routes that issue, verify and revoke JWTs.
func (s *Server) jwtRoutes() []*route {
	return []*route{
		{"POST PUT", "jwt/sign/{issuer}/{profile}", dataBody, quick, token, signetAPI, "jwt/sign",
			"Issue a JWT, or a batch of JWTs.", handle(signJWT)},
		{"POST PUT", "jwt/verify/{issuer}", dataBody, quick, token, signetAPI, "jwt/verify",
			"Verify a JWT, or a batch of JWTs.", handle(verifyJWT)},
		{"POST PUT", "jwt/decrypt/{issuer}", dataBody, quick, token, signetAPI, "jwt/decrypt",
			"Decrypt a nested JWT and verify the signed token inside it.", handle(decryptJWT)},
		{"POST PUT", "jwt/status/{issuer}", dataBody, commit, token, signetAPI, "jwt/status",
			"Report a JWT's state and history, and whether it was issued here. Repeat with the id until it is done. Needs sudo.",
			writeNamed(s.kms.Provenance.Status)},
		{"GET HEAD POST", "jwt/authorize/{issuer}", noBody, quick, gateway, signetAPI, "jwt/authorize",
			"Authorize an end user's request for a gateway. The HTTP status is the decision.", authorizeJWT},
		{"POST", "jwt/introspect/{issuer}", formBody, quick, client, signetAPI, "jwt/introspect",
			"Report whether a JWT is active, and return its claims (RFC 7662).", introspectJWT},
		{"POST", "jwt/revocation/{issuer}", formBody, commit, client, signetAPI, "jwt/revocation",
			"Revoke a JWT as the client it was issued to (RFC 7009).", revocationJWT},
		{"POST PUT", "jwt/revoke/{issuer}", dataBody, commit, token, signetAPI, "jwt/revoke",
			"Revoke individual tokens, a user's grant to a client, or the tokens of a subject or an application.",
			handle(revokeJWT)},
	}
}

// jwtIssuerRoutes returns the routes that manage issuers and their profiles.
func (s *Server) jwtIssuerRoutes() []*route {
	k := s.kms
	return []*route{
		{"LIST", "jwt/issuers", noBody, quick, token, signetAPI, "jwt/issuers/list",
			"List the issuers. With `?detail=true` it [describes them](access.md#lists-with-details).",
			handle(listIssuers)},
		{"GET", "jwt/issuers/{issuer}", noBody, quick, token, signetAPI, "jwt/issuers/read",
			"Describe an issuer and the versions of its key.", readNamed(k.JWT.ReadIssuer)},
		{"POST PUT", "jwt/issuers/{issuer}", controlBody, making, token, signetAPI, "jwt/issuers/write",
			"Create an issuer and its key, or change its settings.", writeBack[wire.IssuerData](writeIssuer)},
		{"DELETE", "jwt/issuers/{issuer}", controlBody, commit, token, signetAPI, "jwt/issuers/delete",
			"Delete an issuer, if its settings allow it. The issuer and its key are destroyed after the grace period.",
			handle(deleteIssuer)},
		{"POST PUT", "jwt/issuers/{issuer}/undelete", controlBody, commit, token, signetAPI, "jwt/issuers/undelete",
			"Recover a deleted issuer.", trigger(k.JWT.UndeleteIssuer)},
		{"LIST", "jwt/issuers/{issuer}/profiles", noBody, quick, token, signetAPI, "jwt/profiles/list",
			"List an issuer's profiles.", listNamed(k.JWT.ListProfiles)},
		{"GET", "jwt/issuers/{issuer}/profiles/{profile}", noBody, quick, token, signetAPI, "jwt/profiles/read",
			"Read a profile, which restricts the claims of its tokens.", handle(readProfile)},
		{"POST PUT", "jwt/issuers/{issuer}/profiles/{profile}", controlBody, commit, token, signetAPI,
			"jwt/profiles/write", "Write a profile.", writeBack[wire.ProfileData](writeProfile)},
		{"DELETE", "jwt/issuers/{issuer}/profiles/{profile}", noBody, commit, token, signetAPI, "jwt/profiles/delete",
			"Delete a profile; its tokens stay valid.", handle(deleteProfile)},
	}
}

// jwtKeyRoutes returns the routes for the versions of an issuer's key.
func (s *Server) jwtKeyRoutes() []*route {
	k := s.kms
	return []*route{
		{"POST PUT", "jwt/issuers/{issuer}/state", controlBody, commit, token, signetAPI, "jwt/issuers/state",
			"Suspend or re-enable a version of an issuer's key, or destroy one that is no longer in use. " +
				"Destroying needs sudo.",
			writeNamed(k.JWT.SetIssuerState)},
		{"POST PUT", "jwt/rotate/{issuer}", controlBody, making, token, signetAPI, "jwt/rotate",
			"Publish the next version of an issuer's key. It starts signing after its lead time, and may have another algorithm.",
			writeNamed(k.JWT.RotateIssuer)},
		{"GET", "jwt/rotation/{issuer}", noBody, quick, token, signetAPI, "jwt/rotation/read",
			"Read the past and scheduled rotation events of an issuer's key.", readNamed(k.JWT.Rotation)},
		{"POST PUT", "jwt/rotation/{issuer}/cancel", controlBody, commit, token, signetAPI, "jwt/rotation/cancel",
			"Cancel a pending rotation.", trigger(k.JWT.CancelRotation)},
		{"POST PUT", "jwt/rotation/{issuer}/activate", controlBody, commit, token, signetAPI, "jwt/rotation/activate",
			"Choose the version of an outbound issuer that signs.", writeNamed(k.JWT.Activate)},
		{"GET", "jwt/issuers/{issuer}/versions/{version}", noBody, quick, token, signetAPI, "jwt/versions/read",
			"Read a version of an issuer's key, with its public key and certificate.", handle(readIssuerVersion)},
		{"POST PUT", "jwt/issuers/{issuer}/versions/{version}", controlBody, commit, token, signetAPI, "jwt/versions/write",
			"Set the kid, iss or certificate that an outbound issuer's partner has on record for a version.", handle(writeIssuerVersion)},
		{"POST PUT", "jwt/compromise/{issuer}", controlBody, making, token, signetAPI, "jwt/compromise",
			"Mark a key version as compromised, immediately and permanently, or preview the effect. Needs sudo.",
			writeNamed(k.JWT.CompromiseVersion)},
	}
}

func readIssuerVersion(rq *request, _ *nothing) (wire.IssuerKeyData, error) {
	return rq.s.kms.JWT.ReadVersion(rq.call, rq.vars["issuer"], rq.vars["version"])
}

func writeIssuerVersion(rq *request, in *wire.IssuerVersionRequest) (wire.IssuerKeyData, error) {
	ctx, cancel := rq.context()
	defer cancel()
	return rq.s.kms.JWT.WriteVersion(ctx, rq.call, rq.vars["issuer"], rq.vars["version"], *in)
}
