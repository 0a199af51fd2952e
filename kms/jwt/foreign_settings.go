package jwt

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/claimvalue"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keysource"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/kms/state/issuerstate"
)

const (
	subjectPlaceholder = "{{sub}}"

	maxForeignPrefix = 64 // bytes
	maxForeignValues = 64 // audiences, claim rules, and values of one rule
	maxForeignText   = 2048
)

// foreignRules checks the settings of a foreign issuer, except for what keysource knows of jwks_url and its CA.
func foreignRules(c *node.Call, req *wire.ForeignIssuer) (*issuerstate.ForeignRules, error) {
	r := &issuerstate.ForeignRules{
		URLs: req.Issuer, JWKSURL: strings.TrimSpace(req.JWKSURL.Value), JWKSCA: req.JWKSCAPEM.Value, Algs: req.Algs, Audiences: req.Audience,
		MaxTTL: int64(req.MaxTTL.Value / time.Second), AudienceClaim: req.AudienceClaim.Value,
		Leeway: int64(cmp.Or(req.Leeway, settings.Defaults[wire.ForeignIssuer]().Leeway).Value / time.Second),
	}
	var missing []string
	for field, given := range map[string]bool{
		"issuer": len(r.URLs) != 0, "jwks_url": r.JWKSURL != "", "algs": len(r.Algs) != 0, "audience": len(r.Audiences) != 0, "subject": req.Subject.Value != "", "max_ttl": req.MaxTTL.Set,
	} {
		if !given {
			missing = append(missing, field)
		}
	}
	slices.Sort(missing)
	switch {
	case missing != nil:
		return nil, errs.InField(missing[0],
			errs.Errorf(errs.BadRequest, "required settings are missing: %s; "+
				"a write replaces all settings of a foreign issuer, so send them all", strings.Join(missing, ", ")))
	case slices.ContainsFunc(r.Algs, func(alg string) bool { return !slices.Contains(keysource.Algs(), jose.Alg(alg)) }):
		return nil, errs.Invalid("algs", "must contain only algorithms from %v", keysource.Algs())
	case r.MaxTTL < 1 || r.MaxTTL > issuerstate.MaxForeignTTL || req.MaxTTL.Value%time.Second != 0:
		return nil, errs.Invalid("max_ttl", "must be whole seconds, from 1 s to 31 days")
	case r.Leeway < 0 || r.Leeway > jose.MaxLeeway || req.Leeway.Value%time.Second != 0:
		return nil, errs.Invalid("leeway", "must be whole seconds, from 0 to %d", jose.MaxLeeway)
	case len(req.Claims) > maxForeignValues:
		return nil, errs.Invalid("claims", "is limited to %d rules", maxForeignValues)
	}
	if err := keysource.CheckPEM(c, "jwks_ca_pem", r.JWKSCA); err != nil {
		return nil, err
	}
	r.JWKSCA = savedtext.Storable(r.JWKSCA)
	var err error
	r.Prefix, err = subjectPrefix(req.Subject.Value)
	err = cmp.Or(err, checkValues("issuer", "", r.URLs, issuerstate.MaxForeignURLs), checkValues("jwks_url", "", []string{r.JWKSURL}, 1),
		checkValues("algs", "", r.Algs, maxForeignValues), checkValues("audience", "", r.Audiences, maxForeignValues))
	if r.AudienceClaim != "" {
		err = cmp.Or(err, checkValues("audience_claim", "", []string{r.AudienceClaim}, 1), CheckAudienceClaim(r.AudienceClaim))
	}
	for _, pointer := range slices.Sorted(maps.Keys(req.Claims)) {
		if pointer == "" || !jsontext.Pointer(pointer).IsValid() {
			return nil, errs.InField("claims", errs.Errorf(errs.BadRequest,
				"a name in 'claims' is not a JSON pointer: write the claim typ as /typ, and in a claim's name / as ~1 and ~ as ~0"))
		}
		err = cmp.Or(err, checkValues("claims", "a name in ", []string{pointer}, 1), checkValues("claims", "a rule in ", req.Claims[pointer], maxForeignValues))
		r.Claims = append(r.Claims, issuerstate.ClaimRule{Pointer: pointer, Values: req.Claims[pointer]})
	}
	return r, err
}

// CheckAudienceClaim checks the audience_claim of a foreign issuer or a role.
func CheckAudienceClaim(name string) error {
	switch pointer := claimvalue.Pointer(name); {
	case !jsontext.Pointer(pointer).IsValid():
		return errs.Invalid("audience_claim", "must be a claim's name or a JSON pointer, such as client_id or /client_id")
	case pointer == "/iss":
		return errs.Invalid("audience_claim", "must not be iss, which is the same in all of the issuer's tokens")
	}
	return nil
}

// checkValues checks texts that are compared with a token's claims, and shown to whoever reads the settings.
// part goes before the field's name in a message, and may be empty.
func checkValues(field, part string, values []string, most int) error {
	bad := func(why string, args ...any) error {
		return errs.InField(field, errs.Errorf(errs.BadRequest, "%s'%s' %s", part, field, fmt.Sprintf(why, args...)))
	}
	if len(values) == 0 || len(values) > most {
		return bad("must have 1 to %d values", most)
	}
	for _, text := range values {
		switch {
		case text == "" || len(text) > maxForeignText:
			return bad("has a value that is empty or longer than %d bytes", maxForeignText)
		case gate.LooksSecret(text):
			return bad("looks like a token or a share, and the settings are shown in plaintext")
		case padded(text) || profile.HasHiddenText(text):
			return bad("has white space around a value or an invisible character in it, and values are compared exactly")
		}
	}
	return nil
}

// subjectPrefix returns what a subject setting puts before a token's sub. The prefix also goes before the
// client_id, and ends with a character that no application's name has.
func subjectPrefix(form string) (string, error) {
	prefix, ok := strings.CutSuffix(form, subjectPlaceholder)
	switch {
	case !ok || len(prefix) < 2 || len(prefix) > maxForeignPrefix || !strings.ContainsAny(prefix[len(prefix)-1:], ":|/") ||
		strings.ContainsFunc(prefix, func(r rune) bool { return r <= ' ' || r > '~' || r == '{' || r == '}' }):
		return "", errs.Invalid("subject", "must be like corp:{{sub}}: up to %d visible ASCII characters that end with ':', '|' or '/', and then {{sub}}", maxForeignPrefix)
	case strings.HasPrefix(prefix, "token:"): // see anonymousClient
		return "", errs.Invalid("subject", "must not begin with token:, which is reserved for the client_id of "+
			"Signet callers that have no application")
	}
	return prefix, nil
}

// foreignWarnings returns the warnings about settings that were just written.
func foreignWarnings(c *node.Call, r *issuerstate.ForeignRules) (warnings []string) {
	if r.Claims == nil {
		warnings = append(warnings, "without a rule in 'claims', the issuer's ID tokens are accepted as access "+
			"tokens if they have one of these audiences; add a rule with --claim")
	}
	if names := profilesThatSign(c, r.Prefix); names != nil {
		if len(names) > 3 {
			names = append(names[:3], "others")
		}
		warnings = append(warnings, fmt.Sprintf("these profiles can also sign a sub that begins with %s: %s; "+
			"a gateway that accepts both issuers could confuse their users, "+
			"so give the profiles a subject pattern such as ^user:, and give this issuer a different prefix",
			r.Prefix, strings.Join(names, ", ")))
	}
	return warnings
}

// profilesThatSign returns the profiles that the caller may read, and whose pattern takes a typical subject
// with the prefix. A refusal would be wrong: a profile may be meant to sign for the foreign issuer's users.
func profilesThatSign(c *node.Call, prefix string) (names []string) {
	c.View.Issuers(func(stored *issuerstate.Issuer) {
		if stored.Outbound {
			return
		}
		i := viewOf(c.View, stored)
		for _, name := range slices.Sorted(maps.Keys(i.profiles)) {
			signs := func(sub string) bool { return !i.RefusesSubject([]string{name}, prefix+sub) }
			if len(names) <= 3 && c.Caller.Allow("jwt/issuers/"+i.Name+"/profiles/"+name, policy.Read) &&
				slices.ContainsFunc([]string{"1", "alice", "alice@example.com", "0b7f3c1e-5a2d-4e8f-9c6b-1d2e3f4a5b6c"}, signs) {
				names = append(names, i.Name+"/"+name)
			}
		}
	})
	return names
}

// foreignData returns the stored part of a foreign issuer's description.
func foreignData(f *issuerstate.Foreign) wire.ForeignIssuerData {
	r := &f.Rules
	out := wire.ForeignIssuerData{Name: f.Name, CreationTime: timeOf(f.Created), UpdateTime: timeOf(f.Updated), Closed: f.Closed, ForeignIssuer: wire.ForeignIssuer{
		Issuer: r.URLs, JWKSURL: wire.StringOf(r.JWKSURL), Algs: r.Algs, Audience: r.Audiences, Subject: wire.StringOf(r.Prefix + subjectPlaceholder),
		MaxTTL: secondsOf(r.MaxTTL), Leeway: secondsOf(r.Leeway), Claims: map[string][]string{},
	}}
	if r.JWKSCA != "" {
		out.JWKSCAPEM = wire.StringOf(r.JWKSCA)
	}
	if r.AudienceClaim != "" {
		out.AudienceClaim = wire.StringOf(r.AudienceClaim)
	}
	for _, rule := range r.Claims {
		out.Claims[rule.Pointer] = rule.Values
	}
	return out
}
