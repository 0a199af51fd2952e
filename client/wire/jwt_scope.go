package wire

import (
	"errors"

	"github.com/go-json-experiment/json/jsontext"
)

// JWTSignBody is a [JWTSignRequest] as it travels. Its scope is one JSON field, which is a string or a list.
type JWTSignBody struct {
	JWTSignRequest
	Scope      Scope                  `json:"scope,omitzero"`
	BatchInput Batch[JWTSignBodyItem] `json:"batch_input,omitzero"`
}

// JWTSignBodyItem is a [JWTSignItem] as it travels.
type JWTSignBodyItem struct {
	JWTSignItem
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

// Scope is the scope field of a request to sign: a string or a list of strings.
type Scope struct {
	Text string
	List []string // nil unless the field is a list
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
