package api

import (
	"github.com/go-json-experiment/json"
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

	err error // matters only if the request's own decoder, whose errors say more, accepts the body
}

type isEmpty bool

// UnmarshalJSON accepts any value.
func (e *isEmpty) UnmarshalJSON(raw []byte) error {
	*e = string(raw) == `""` || string(raw) == "null"
	return nil
}

// findEmptyFields decodes a body a second time, for the requests in which empty fields matter.
func findEmptyFields(text []byte) (_ []byte, empty emptyFields, _ error) {
	if body := trimJSON(text); len(body) != 0 && !tooDeep(body) {
		empty.err = json.Unmarshal(body, &empty)
	}
	return text, empty, nil
}
