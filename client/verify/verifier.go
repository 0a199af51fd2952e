package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/jose"
)

// Verifier checks the tokens of one issuer for one service. It is safe for concurrent use. The zero value
// accepts no token.
type Verifier struct {
	settings
	remote      *remote
	keys        *keySource
	revocations *revocations // nil without CheckRevocation
	proofs      *proofs      // nil without DPoP
}

// New returns a Verifier for the issuer with this URL, which is the iss of its tokens. It fails only for wrong
// settings: the keys are fetched in the background, so a service can start while Signet is down. Make one
// Verifier for the life of the service, and Close it afterwards.
func New(issuer string, options ...Option) (*Verifier, error) {
	s, err := newSettings(issuer, options)
	if err != nil {
		return nil, fmt.Errorf("verify: %w", err)
	}
	v := &Verifier{settings: s, remote: newRemote(s.client, s.log.With("issuer", issuer))}
	if s.revocation != nil {
		if v.revocations, err = newRevocations(v.remote, issuer, cmp.Or(s.jwksURL, issuer), *s.revocation); err != nil {
			v.remote.close()
			return nil, fmt.Errorf("verify: %w", err)
		}
	}
	if s.publicURL != "" {
		v.proofs = newProofs(s.nonceKey)
	}
	v.revocation, v.nonceKey = nil, nil // they hold secrets, which fmt would print
	v.keys = newKeySource(v.remote, issuer, s.jwksURL, func() { v.revocations.probe() })
	return v, nil
}

// Close ends the Verifier's requests and goroutines. Afterwards every token gets [ErrUnavailable].
func (v *Verifier) Close() {
	if v != nil && v.keys != nil {
		v.remote.close()
		v.keys.cache.Close()
	}
}

// usable returns an error unless New has made v, and it is not closed.
func (v *Verifier) usable() error {
	if v == nil || v.keys == nil {
		return unavailable(errors.New("the Verifier must be created with verify.New"))
	}
	if v.remote.ctx.Err() != nil {
		return unavailable(errClosed)
	}
	return nil
}

// Ready returns nil if the Verifier has keys. Otherwise it waits for one attempt to fetch them, and returns an
// [ErrUnavailable] with the cause. It suits a readiness probe, and shows a wrong URL at the start.
//
// With [Accept], Ready also fails as long as the introspection endpoint has never responded; see [Outage].
func (v *Verifier) Ready(ctx context.Context) error {
	if err := v.usable(); err != nil {
		return err
	}
	found, err := v.keys.await(ctx, func(set *keySet) bool { return len(set.byKID) > 0 })
	if err == nil && !found {
		err = unavailable(errors.New("the issuer publishes no keys; if it signs with a shared secret, only Signet can verify its tokens"))
	}
	if err != nil {
		return err
	}
	return v.revocations.ready(ctx)
}

// Verify returns the claims of a bearer token that is valid and has all the scopes. Otherwise the error has a
// [Reason], or is an [ErrUnavailable]. The text of an error is for the service's log, not for the sender.
//
// It has no proof to check, so it refuses a bound token, except with [BehindGateway].
func (v *Verifier) Verify(ctx context.Context, token string, scopes ...string) (*Claims, error) {
	if err := v.usable(); err != nil {
		return nil, err
	}
	return v.check(ctx, &presented{token: token}, scopes)
}

// check runs the checks in the server's order, so that both give the same reason.
func (v *Verifier) check(ctx context.Context, p *presented, scopes []string) (*Claims, error) {
	t, err := jose.ParseKnown(p.token, v.keys.knownHeader)
	if err != nil {
		return nil, notJWT(p.token, err)
	}
	if err := v.keys.checkSignature(ctx, t); err != nil {
		return nil, err
	}
	c, err := jose.ParseClaims(t.Payload)
	if err != nil {
		return nil, refuse(Malformed, err.Error())
	}
	kind := c.Kind()
	switch {
	case kind == jose.IDToken:
		return nil, refuse(WrongType, "it is an ID token, which is for the client alone; the client must send its access token")
	case v.typ != "" && !jose.TypeEqual(v.typ, cmp.Or(t.Header.Typ, "JWT")):
		return nil, refuse(WrongType, "its typ is not "+v.typ)
	}
	if err := v.checkValidity(c); err != nil {
		return nil, err
	}
	if v.revocations != nil {
		if err := v.revocations.check(ctx, p.token); err != nil {
			return nil, err
		}
	}
	claims := newClaims(c)
	if kind == jose.Bound {
		claims.KeyThumbprint = c.KeyThumbprint()
	}
	if err := v.checkHolder(p, kind == jose.Bound, claims.KeyThumbprint); err != nil {
		return nil, err
	}
	return withScopes(claims, scopes)
}

func (v *Verifier) checkValidity(c *jose.Claims) error {
	required := v.required
	required.Now = time.Now().Unix()
	switch reason := Reason(c.CheckValidity(&required)); reason {
	case "":
		return nil
	case WrongIssuer:
		return refuse(reason, "its iss is not "+required.Issuer)
	case WrongAudience:
		return refuse(reason, "its aud claim doesn't include "+required.Audience)
	default:
		return refuse(reason, "it is not valid at "+time.Unix(required.Now, 0).UTC().Format(time.RFC3339))
	}
}

func withScopes(claims *Claims, scopes []string) (*Claims, error) {
	for _, scope := range scopes {
		if !claims.HasScope(scope) {
			return nil, tell(InsufficientScope, insufficientScope, "it lacks the scope "+scope)
		}
	}
	return claims, nil
}

// notJWT returns the refusal for a text that is no signed JWT, with the way out if its form shows one.
func notJWT(text string, cause error) error {
	scheme, _, _ := strings.Cut(text, " ")
	switch {
	case strings.HasPrefix(text, "sgo."):
		return tell(Malformed, invalidToken, "it is an opaque token, which only Signet can read: have a gateway exchange it for the JWT (jwt=1), or send it to jwt/verify")
	case strings.HasPrefix(text, "eyJ") && strings.Count(text, ".") == 4:
		return tell(Malformed, invalidToken, "it is an encrypted token: decrypt it with the recipient's key and verify the JWT inside, or send it to jwt/decrypt")
	case strings.HasPrefix(text, "sgr.") || strings.HasPrefix(text, "sgc."):
		return tell(WrongType, invalidToken, "it is a refresh token or an authorization code: exchange it at the token endpoint for an access token")
	case strings.EqualFold(scheme, bearerScheme) || strings.EqualFold(scheme, dpopScheme):
		return tell(Malformed, invalidToken, "it has a scheme such as Bearer in front: give only what follows it")
	}
	return refuse(Malformed, cause.Error())
}
