package api

import (
	"slices"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/jwt"
)

func decryptJWT(rq *request, in *wire.JWTDecryptRequest) (any, error) {
	out, err := rq.s.kms.JWT.Decrypt(rq.call, rq.vars["issuer"], jwt.VerifyOptions{
		Audience: in.Audience, Typ: in.Typ, Profile: in.Profile, Scope: in.Scope, MaxAge: in.MaxAge.Value, SingleUse: in.SingleUse, Explain: in.Explain,
		AllowBound: in.AllowBound,
	}, in.Token.Reveal())
	if err != nil {
		return nil, err
	}
	return decryptedJWT{&out}, nil
}

// decryptedJWT is the response to jwt/decrypt. Like batchResponse, it writes its own JSON instead
// of using the encoder.
type decryptedJWT struct{ *jwt.Verdict }

func (o decryptedJWT) SizeHint() int { return verdict(o).SizeHint() + 32 }

func (o decryptedJWT) AppendData(b []byte) []byte {
	const active = `"active":true,`
	at := len(b) + 1 + len(active)
	b = appendVerdict(append(b, '{'), o.Verdict)
	if o.Active {
		b = slices.Insert(b, at, []byte(`"signed":true,"encrypted":true,`)...)
	}
	b[len(b)-1] = '}' // close the JSON object by overwriting the comma after its last field
	return b
}
