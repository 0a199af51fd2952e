package api

import (
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/jwt"
)

func revocationOf(in *wire.JWTRevocation, empty *emptyFields) jwt.RevokeRequest {
	token, err := jwtToRevoke(in.Token.Reveal())
	return jwt.RevokeRequest{
		Token: token, JTI: in.JTI, Expires: in.Expires.Value, Subject: in.Subject, ClientID: in.ClientID, IssuedBefore: in.IssuedBefore.Value,
		SID: in.SID, Family: in.Family, EmptyLogin: bool(empty.SID || empty.Family), EmptySubject: bool(empty.Subject), EmptyClientID: bool(empty.ClientID), Err: err,
	}
}

func revokeJWT(rq *request, in *wire.JWTRevokeRequest, empty emptyFields) (any, error) {
	if empty.err != nil {
		return nil, empty.err
	}
	items, batch := make([]jwt.RevokeRequest, 0, max(1, len(in.BatchInput))), in.BatchInput != nil
	switch {
	case !batch:
		items = append(items, revocationOf(&in.JWTRevocation, &empty))
	case !in.Token.IsZero() || in.JTI != "" || in.Expires.Set || in.Subject != "" || in.ClientID != "" || in.IssuedBefore.Set || in.SID != "" || in.Family != "":
		return nil, errOutsideBatch
	}
	for i := range in.BatchInput {
		items = append(items, revocationOf(&in.BatchInput[i].JWTRevocation, &empty.Items[i]))
	}
	results, err := rq.s.kms.JWT.Revoke(rq.context(), rq.call, rq.vars["issuer"], items, batch)
	if err != nil {
		return nil, err
	}
	if !batch {
		return revokedData(&results[0]), nil
	}
	out := &wire.JWTRevokeBatch{Results: make([]wire.JWTRevokeResult, len(results))}
	for i := range results {
		to := &out.Results[i]
		if to.Reference = in.BatchInput[i].Reference; results[i].Err != nil {
			_, code, texts := describeError(results[i].Err)
			to.ItemError = wire.ItemError{Error: texts[0], Code: code}
			continue
		}
		to.JWTRevokeData = *revokedData(&results[i])
	}
	return out, nil
}

func revokedData(r *jwt.RevokeResult) *wire.JWTRevokeData {
	d := &wire.JWTRevokeData{JTI: r.JTI, IssuedBefore: r.IssuedBefore, Expired: r.Expired, Effective: wire.EffectiveEverywhere}
	if !r.KeptUntil.IsZero() {
		until := r.KeptUntil.Truncate(time.Second)
		d.KeptUntil = &until
	}
	return d
}
