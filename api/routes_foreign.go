package api

import "github.com/signet-kms/signet/client/wire"

// foreignIssuerRoutes returns the routes that manage issuers outside Signet.
func (s *Server) foreignIssuerRoutes() []*route {
	k := s.kms
	return []*route{
		{"LIST", "jwt/foreign", noBody, quick, token, signetAPI, "jwt/foreign/list",
			"List the foreign issuers. With `?detail=true` it [describes them](access.md#lists-with-details).", handle(listForeignIssuers)},
		{"GET", "jwt/foreign/{issuer}", noBody, quick, token, signetAPI, "jwt/foreign/read",
			"Describe a foreign issuer, and say why this node cannot fetch its keys.", readNamed(k.JWT.ReadForeign)},
		{"POST PUT", "jwt/foreign/{issuer}", controlBody, commit, token, signetAPI, "jwt/foreign/write",
			"Create or replace a foreign issuer, whose tokens jwt/verify, jwt/authorize and jwt/revoke then take.",
			writeBack[wire.ForeignIssuerData](writeForeignIssuer)},
		{"DELETE", "jwt/foreign/{issuer}", noBody, commit, token, signetAPI, "jwt/foreign/delete",
			"Delete a foreign issuer; the revocations of its tokens stay.", remove(k.JWT.DeleteForeign)},
	}
}

func listForeignIssuers(rq *request, _ *nothing) (any, error) {
	return namesOrDetails(rq, rq.s.kms.JWT.ListForeign, rq.s.kms.JWT.ForeignListing())
}

func writeForeignIssuer(rq *request, in *wire.ForeignIssuer) (wire.ForeignIssuerData, error) {
	ctx, cancel := rq.context()
	defer cancel()
	return rq.s.kms.JWT.WriteForeign(ctx, rq.call, rq.vars["issuer"], *in)
}
