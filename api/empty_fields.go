package api

import (
	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
)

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

	Items []emptyFields `json:"batch_input"`
}

type isEmpty bool

// UnmarshalJSON accepts any value.
func (e *isEmpty) UnmarshalJSON(raw []byte) error {
	*e = string(raw) == `""` || string(raw) == "null"
	return nil
}

// findEmptyFields decodes a body again, if in is a request for which empty fields matter. Otherwise
// it returns nil.
func findEmptyFields(body []byte, in any) (*emptyFields, error) {
	switch in.(type) {
	case *wire.JWTRevokeRequest, *wire.ConsentRequest:
		empty := &emptyFields{}
		if body = trimJSON(body); len(body) == 0 {
			return empty, nil
		}
		return empty, json.Unmarshal(body, empty)
	}
	return nil, nil
}
