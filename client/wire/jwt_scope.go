package wire

import (
	"errors"

	"github.com/go-json-experiment/json/jsontext"
)

// JWTSignBody asks for one token, or for several in `batch_input`.
//
// It is the form in which a [JWTSignRequest] is sent, with one JSON field for both kinds of scope.
type JWTSignBody struct {
	JWTSignRequest
	// The token's scopes, separated by spaces. If the profile's `scope_format` is `list`, send a list instead.
	Scope      Scope                  `json:"scope,omitzero"`
	BatchInput Batch[JWTSignBodyItem] `json:"batch_input,omitzero"` // Up to 1,000 tokens to issue.
}

// JWTSignBodyItem is one token to issue in a batch.
//
// It is the form in which a [JWTSignItem] is sent.
type JWTSignBodyItem struct {
	JWTSignItem
	// The token's scopes, separated by spaces. If the profile's `scope_format` is `list`, send a list instead.
	Scope Scope `json:"scope,omitzero"`
}

// Body returns the request as it travels.
func (r JWTSignRequest) Body() JWTSignBody {
	body := JWTSignBody{JWTSignRequest: r, Scope: Scope{r.Scope, r.ScopeList}}
	if r.BatchInput != nil {
		body.BatchInput = make(Batch[JWTSignBodyItem], len(r.BatchInput))
	}
	for i, item := range r.BatchInput {
		body.BatchInput[i] = JWTSignBodyItem{item, Scope{item.Scope, item.ScopeList}}
	}
	return body
}

// Scope is the scopes of a token to issue: a string, or a list of strings.
type Scope struct {
	Text string   // The scopes, if they are sent as a string.
	List []string // The scopes, if they are sent as a list. Otherwise it is nil.
}

// IsZero reports whether the field is absent.
func (s Scope) IsZero() bool { return s.Text == "" && s.List == nil }

// UnmarshalJSONFrom returns [ErrWantAudience] for a value of any other type.
func (s *Scope) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	if *s = (Scope{}); dec.PeekKind() != '"' {
		return (*Audience)(&s.List).UnmarshalJSONFrom(dec)
	}
	text, err := dec.ReadToken()
	if err == nil {
		s.Text = text.String()
	}
	return err
}

// MarshalJSONTo fails if both Text and List are set.
func (s Scope) MarshalJSONTo(enc *jsontext.Encoder) error {
	switch {
	case s.List == nil:
		return enc.WriteToken(jsontext.String(s.Text))
	case s.Text != "":
		return errors.New("set either Scope or ScopeList")
	}
	return Audience(s.List).MarshalJSONTo(enc)
}
