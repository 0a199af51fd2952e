package oauth

import (
	"context"
	"errors"
	"strings"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state/grant"
)

// tokenOperation names the token endpoint in audit records.
const tokenOperation = "jwt/token"

// TokenRequest holds the parameters of a request to the token endpoint. Absent ones are empty. Use one
// value for all attempts at a request.
type TokenRequest struct {
	redact.Secret
	GrantType    string
	Code         string
	RedirectURI  string
	CodeVerifier string
	RefreshToken string
	Scope        string
	Resources    []string  // distinct audiences of the access token (RFC 8707)
	Proof        jwt.Proof // the request's headers DPoP, which count only for a client with bound tokens

	countedProfile string // see limitSigning
}

// Token serves an issuer's token endpoint (RFC 6749, section 3.2). The caller must have been
// identified as one of the issuer's clients.
//
// Errors: errs.BadRequest, errs.InvalidCredentials, errs.UnsupportedGrantType,
// errs.UnauthorizedClient, errs.InvalidGrant, errs.InvalidScope, errs.InvalidTarget,
// errs.InvalidDPoPProof, errs.UseDPoPNonce, errs.NoSigningKey, errs.RateLimited; errors from [node.Node.Write].
func (s *Service) Token(ctx context.Context, c *node.Call, issuer string, req *TokenRequest) (wire.TokenResponse, error) {
	var ok bool
	var err error
	asked := req.Scope
	switch req.Scope, ok = profile.NormalScopes(asked); {
	case req.GrantType == "":
		err = missingParameter("grant_type")
	case !knownGrantType(req.GrantType):
		err = errs.UnsupportedGrantType
	case !ok:
		err = errs.Errorf(errs.InvalidScope, "scope %s", profile.ScopeFault(asked))
	case req.GrantType == grant.ClientCredentials:
		return s.clientCredentials(c, issuer, req)
	default:
		if err = req.joinWrapped(c, issuer); err == nil {
			out, err := s.turn(ctx, c, issuer, req)
			return out, req.explainMixUp(err)
		}
	}
	return wire.TokenResponse{}, s.node.Refuse(c, node.Operation{Name: tokenOperation, Need: policy.Update}, err)
}

// presented returns the name and the field of the parameter that the grant type exchanges.
func (req *TokenRequest) presented() (name string, text *string) {
	if req.GrantType == grant.AuthorizationCode {
		return "code", &req.Code
	}
	return "refresh_token", &req.RefreshToken
}

func (req *TokenRequest) joinWrapped(c *node.Call, issuer string) (err error) {
	_, text := req.presented()
	if i, missing := jwt.FindIssuer(c.View, issuer); missing == nil { // the operation reports a missing issuer
		*text, err = i.JoinWrapped(c, *text)
	}
	return err
}

// explainMixUp rephrases errs.InvalidGrant if the client presented another kind of token.
func (req *TokenRequest) explainMixUp(err error) error {
	if !errors.Is(err, errs.InvalidGrant) || errs.IsStale(err) {
		return err
	}
	const instead = ": send the refresh token (sgr.*) or the code (sgc.*) instead"
	var holds string
	name, text := req.presented()
	switch prefix, _, _ := strings.Cut(*text, "."); {
	case strings.HasPrefix(*text, "ey") && strings.Count(*text, ".") >= 2:
		holds = "a JWT, such as an access token" + instead
	case prefix == "sgo":
		holds = "an opaque access token" + instead
	case prefix == "sgt", prefix == "sgb", prefix == "sgw", prefix == "sgs":
		holds = "a token or a secret ID for Signet's own API" + instead
	case prefix == "sgc" && name != "code":
		holds = "an authorization code: send it as 'code', with grant_type=authorization_code"
	case prefix == "sgr" && name == "code":
		holds = "a refresh token: send it as 'refresh_token', with grant_type=refresh_token"
	default:
		return err
	}
	return errs.Errorf(errs.InvalidGrant, "'%s' contains %s", name, holds)
}

// provenKey checks the request's proof, and returns the thumbprint of its key. Errors: those of
// [jwt.Proof.Check].
func (req *TokenRequest) provenKey(c *node.Call, i *jwt.IssuerView) (string, error) {
	req.Proof.Method, req.Proof.URL = "POST", i.EndpointURL("token")
	thumbprint, err := req.Proof.Check(c)
	if errors.Is(err, errs.InvalidDPoPProof) { // the client may have called another address, such as a node's
		err = errs.Errorf(errs.InvalidDPoPProof, "%v; the proof must be for POST %s", err, req.Proof.URL)
	}
	return thumbprint, err
}

// warnOfProof warns a client whose tokens are not bound if it has sent a proof (RFC 9449, section 5).
func (req *TokenRequest) warnOfProof(c *node.Call) {
	if len(req.Proof.Proofs) != 0 {
		c.Warn("the DPoP header has no effect: the client's 'dpop_bound_access_tokens' is false")
	}
}

func missingParameter(name string) error {
	return errs.Errorf(errs.BadRequest, "the parameter '%s' is missing", name)
}

// callingClient returns the caller's client record, if it allows the grant type. Errors:
// errs.InvalidCredentials, errs.UnauthorizedClient.
func callingClient(c *node.Call, issuer, grantType string) (*grant.Client, error) {
	client := c.View.Grants.Client(issuer, c.Caller.Application)
	switch {
	case client == nil || c.Caller.Endpoint == "":
		return nil, errs.InvalidCredentials
	case !client.May(grantType):
		return nil, errs.Errorf(errs.UnauthorizedClient, "the client %s lacks the grant type %s", client.Name, grantType)
	}
	return client, nil
}

// oauthRefusal converts a profile's refusal of a claim to an error of the token endpoint. otherwise
// is the error for claims other than the scope and the audience.
func oauthRefusal(err error, otherwise *errs.Error) error {
	var refused *jwt.RefusedClaim
	switch {
	case !errors.As(err, &refused):
		return err
	case refused.Claim == "scope":
		otherwise = errs.InvalidScope
	case refused.Claim == "aud":
		otherwise = errs.InvalidTarget
	case refused.Opaque:
		return errs.Rephrase(otherwise,
			"the profile doesn't allow the token's claims or size; see the audit record for the claim")
	}
	return errs.Rephrase(otherwise, refused.Error())
}
