package client

// JWT provides the endpoints for JWT issuers, their profiles and the tokens they issue. For the
// tokens that authenticate to Signet itself, see [Token].
type JWT struct{ c *Client }

// JWT returns the API for JWT issuers and their tokens.
func (c *Client) JWT() JWT { return JWT{c} }
