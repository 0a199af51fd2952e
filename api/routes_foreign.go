package api

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
)

// foreignIssuerRoutes returns the routes that manage issuers outside Signet.
func foreignIssuerRoutes(k *kms.Service) []*route {
	return []*route{
		{methods: "LIST", pattern: "jwt/foreign", action: "jwt/foreign/list",
			doc:   "List the foreign issuers. With `?detail=true` it [describes them](access.md#lists-with-details).",
			serve: listDetailed[wire.ForeignIssuerData](k.JWT.ListForeign, k.JWT.ForeignListing())},
		{methods: "GET", pattern: "jwt/foreign/{issuer}", action: "jwt/foreign/read",
			doc:   "Describe a foreign issuer, and say why this node cannot fetch its keys.",
			serve: readNamed(k.JWT.ReadForeign)},
		{methods: "POST PUT", pattern: "jwt/foreign/{issuer}", action: "jwt/foreign/write",
			doc:   "Create or replace a foreign issuer, whose tokens jwt/verify, jwt/authorize and jwt/revoke then take.",
			serve: writeBack[wire.ForeignIssuerData](writeForeignIssuer)},
		{methods: "DELETE", pattern: "jwt/foreign/{issuer}", action: "jwt/foreign/delete",
			doc:   "Delete a foreign issuer; the revocations of its tokens stay.",
			serve: remove(k.JWT.DeleteForeign)},
	}
}

func writeForeignIssuer(rq *request, in *wire.ForeignIssuer) (wire.ForeignIssuerData, error) {
	return rq.s.kms.JWT.WriteForeign(rq.context(), rq.call, rq.vars["issuer"], *in)
}
