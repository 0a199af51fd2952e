package jwtapi

import (
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/api/internal/rest"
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

func revokeJWT(rq *rest.Request, in *wire.JWTRevokeRequest, empty emptyInBody) (any, error) {
	if empty.err != nil {
		return nil, empty.err
	}
	items, batch := make([]jwt.RevokeRequest, 0, max(1, len(in.BatchInput))), in.BatchInput != nil
	switch {
	case !batch:
		items = append(items, revocationOf(&in.JWTRevocation, &empty.emptyFields))
	case !in.Token.IsZero() || in.JTI != "" || in.Expires.Set || in.Subject != "" || in.ClientID != "" || in.IssuedBefore.Set || in.SID != "" || in.Family != "":
		return nil, errOutsideBatch
	}
	for i := range in.BatchInput {
		items = append(items, revocationOf(&in.BatchInput[i].JWTRevocation, &empty.Items[i]))
	}
	results, err := rq.Server.KMS.JWT.Revoke(rq.Context(), rq.Call, rq.Vars["issuer"], items, batch)
	if err != nil {
		return nil, err
	}
	if !batch {
		return revokedData(&results[0]), nil
	}
	rq.ReportFailedItems(len(results), func(i int) error { return results[i].Err })

	out := &wire.JWTRevokeBatch{Results: make([]wire.JWTRevokeResult, len(results))}
	for i := range results {
		to := &out.Results[i]
		if to.Reference = in.BatchInput[i].Reference; results[i].Err != nil {
			_, code, texts := rest.DescribeError(results[i].Err)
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

// emptyFields tells which fields a body has as "" or null, which the types of package wire decode like
// absent ones. Omitting one of these fields selects another action, which an unset variable in the
// caller's program must not do.
type emptyFields struct {
	Subject             isEmpty `json:"sub"`
	ClientID            isEmpty `json:"client_id"`
	SID                 isEmpty `json:"sid"`
	Family              isEmpty `json:"family"`
	RedirectURI         isEmpty `json:"redirect_uri"`
	CodeChallenge       isEmpty `json:"code_challenge"`
	CodeChallengeMethod isEmpty `json:"code_challenge_method"`
}

// emptyInBody has the empty fields of a request body, and of each item in its batch.
type emptyInBody struct {
	emptyFields
	Items wire.Batch[emptyFields] `json:"batch_input"`

	err error // matters only if the request's own decoder, whose errors say more, accepts the body
}

type isEmpty bool

// UnmarshalJSON accepts any value.
func (e *isEmpty) UnmarshalJSON(raw []byte) error {
	*e = string(raw) == `""` || string(raw) == "null"
	return nil
}

// findEmptyFields decodes a body a second time, for the requests in which empty fields matter.
func findEmptyFields(text []byte) (_ []byte, empty emptyInBody, _ error) {
	if body := rest.TrimJSON(text); len(body) != 0 && !rest.TooDeep(body) {
		empty.err = json.Unmarshal(body, &empty)
	}
	return text, empty, nil
}
