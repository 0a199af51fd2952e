package api

import (
	"reflect"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
)

// jwtRoutes returns the routes that issue, verify and revoke JWTs.
func jwtRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "POST PUT", pattern: "jwt/sign/{issuer}/{profile}", action: "jwt/sign",
			body: dataBody, timeout: quick,
			doc:   "Issue a JWT, or a batch of JWTs.",
			serve: batched[wire.JWTSignData, wire.JWTSignResult](signJWT)},
		{methods: "POST PUT", pattern: "jwt/verify/{issuer}", action: "jwt/verify",
			body: dataBody, timeout: quick,
			doc:   "Verify a JWT, or a batch of JWTs.",
			serve: batched[wire.JWTVerifyData, wire.JWTVerifyResult](verifyJWT)},
		{methods: "POST PUT", pattern: "jwt/decrypt/{issuer}", action: "jwt/decrypt",
			body: dataBody, timeout: quick,
			doc:   "Decrypt a nested JWT and verify the signed token inside it.",
			serve: handle(decryptJWT).returning(responseOf[wire.JWTDecryptData]())},
		{methods: "POST PUT", pattern: "jwt/status/{issuer}", action: "jwt/status", body: dataBody,
			doc: "Report a JWT's state and history, and whether it was issued here. Repeat with the id until it is " +
				"done. Needs sudo.",
			serve: writeNamed(k.Provenance.Status)},
		{methods: "GET HEAD POST", pattern: "jwt/authorize/{issuer}", action: "jwt/authorize",
			auth: gateway, body: noBody, timeout: quick,
			doc:   "Authorize an end user's request for a gateway. The HTTP status is the decision.",
			serve: direct(authorizeJWT, rawResponse("")).withQuery(reflect.TypeFor[gatewayQuery]())},
		{methods: "POST", pattern: "jwt/introspect/{issuer}", action: "jwt/introspect",
			auth: client, body: formBody, timeout: quick,
			doc: "Report whether a JWT is active, and return its claims (RFC 7662).", serve: introspection()},
		{methods: "POST", pattern: "jwt/revocation/{issuer}", action: "jwt/revocation",
			auth: client, body: formBody,
			doc: "Revoke a JWT as the client it was issued to (RFC 7009).", serve: revocation()},
		{methods: "POST PUT", pattern: "jwt/revoke/{issuer}", action: "jwt/revoke", body: dataBody,
			doc: "Revoke individual tokens, a user's grant to a client, or the tokens of a subject or an application.",
			serve: handlePrepared(findEmptyFields, revokeJWT).
				returning(responseOf[wire.JWTRevokeData](), responseOf[wire.JWTRevokeBatch]())},
	}
}

// jwtIssuerRoutes returns the routes that manage issuers and their profiles.
func jwtIssuerRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "LIST", pattern: "jwt/issuers", action: "jwt/issuers/list",
			doc: "List the issuers. With `?detail=true` it [describes them](access.md#lists-with-details).",
			serve: handleQuery(listIssuers).returning(responseOf[wire.Keys](),
				responseOf[wire.DetailedList[wire.IssuerData]](), responseOf[wire.DeletedIssuers]())},
		{methods: "GET", pattern: "jwt/issuers/{issuer}", action: "jwt/issuers/read",
			doc: "Describe an issuer and the versions of its key.", serve: readNamed(k.JWT.ReadIssuer)},
		{methods: "POST PUT", pattern: "jwt/issuers/{issuer}", action: "jwt/issuers/write", timeout: making,
			doc:   "Create an issuer and its key, or change its settings.",
			serve: writeBack[wire.IssuerData](writeIssuer)},
		{methods: "DELETE", pattern: "jwt/issuers/{issuer}", action: "jwt/issuers/delete", body: controlBody,
			doc:   "Delete an issuer, if its settings allow it. The issuer and its key are destroyed after the grace period.",
			serve: handleQuery(deleteIssuer)},
		{methods: "POST PUT", pattern: "jwt/issuers/{issuer}/undelete", action: "jwt/issuers/undelete",
			doc: "Recover a deleted issuer.", serve: trigger(k.JWT.UndeleteIssuer)},
		{methods: "LIST", pattern: "jwt/issuers/{issuer}/profiles", action: "jwt/profiles/list",
			doc: "List an issuer's profiles.", serve: listNamed(k.JWT.ListProfiles)},
		{methods: "GET", pattern: "jwt/issuers/{issuer}/profiles/{profile}", action: "jwt/profiles/read",
			doc: "Read a profile, which restricts the claims of its tokens.", serve: handle(readProfile)},
		{methods: "POST PUT", pattern: "jwt/issuers/{issuer}/profiles/{profile}", action: "jwt/profiles/write",
			doc: "Write a profile.", serve: writeBack[wire.ProfileData](writeProfile)},
		{methods: "DELETE", pattern: "jwt/issuers/{issuer}/profiles/{profile}", action: "jwt/profiles/delete",
			doc: "Delete a profile; its tokens stay valid.", serve: handle(deleteProfile)},
	}
}

// jwtKeyRoutes returns the routes for the versions of an issuer's key.
func jwtKeyRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "POST PUT", pattern: "jwt/issuers/{issuer}/state", action: "jwt/issuers/state",
			doc: "Suspend or re-enable a version of an issuer's key, or destroy one that is no longer in use. " +
				"Destroying needs sudo.",
			serve: writeNamed(k.JWT.SetIssuerState)},
		{methods: "POST PUT", pattern: "jwt/rotate/{issuer}", action: "jwt/rotate", timeout: making,
			doc: "Publish the next version of an issuer's key. It starts signing after its lead time, and may have " +
				"another algorithm.",
			serve: writeNamed(k.JWT.RotateIssuer)},
		{methods: "GET", pattern: "jwt/rotation/{issuer}", action: "jwt/rotation/read",
			doc:   "Read the past and scheduled rotation events of an issuer's key.",
			serve: readNamed(k.JWT.Rotation)},
		{methods: "POST PUT", pattern: "jwt/rotation/{issuer}/cancel", action: "jwt/rotation/cancel",
			doc: "Cancel a pending rotation.", serve: trigger(k.JWT.CancelRotation)},
		{methods: "POST PUT", pattern: "jwt/rotation/{issuer}/activate", action: "jwt/rotation/activate",
			doc: "Choose the version of an outbound issuer that signs.", serve: writeNamed(k.JWT.Activate)},
		{methods: "GET", pattern: "jwt/issuers/{issuer}/versions/{version}", action: "jwt/versions/read",
			doc:   "Read a version of an issuer's key, with its public key and certificate.",
			serve: handle(readIssuerVersion)},
		{methods: "POST PUT", pattern: "jwt/issuers/{issuer}/versions/{version}", action: "jwt/versions/write",
			doc:   "Set the kid, iss or certificate that an outbound issuer's partner has on record for a version.",
			serve: handle(writeIssuerVersion)},
		{methods: "POST PUT", pattern: "jwt/compromise/{issuer}", action: "jwt/compromise", timeout: making,
			doc:   "Mark a key version as compromised, immediately and permanently, or preview the effect. Needs sudo.",
			serve: writeNamed(k.JWT.CompromiseVersion)},
	}
}

func readIssuerVersion(rq *request, _ *nothing) (wire.IssuerKeyData, error) {
	return rq.s.kms.JWT.ReadVersion(rq.call, rq.vars["issuer"], rq.vars["version"])
}

func writeIssuerVersion(rq *request, in *wire.IssuerVersionRequest) (wire.IssuerKeyData, error) {
	return rq.s.kms.JWT.WriteVersion(rq.context(), rq.call, rq.vars["issuer"], rq.vars["version"], *in)
}
