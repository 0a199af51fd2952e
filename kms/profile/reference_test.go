package profile

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/big"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/rawjson/rawjsontest"
)

// This file is an independent implementation of the profile rules, built on encoding/json. The
// property tests check every token against it.

// refCheck checks a built token against its request and profile.
func refCheck(p *Profile, q *Request, f *Facts, got *Issued) error {
	token, err := rawjsontest.Members(got.Payload)
	if err != nil {
		return err
	}
	for i, a := range token {
		for _, b := range token[:i] {
			if strings.EqualFold(a.Name, b.Name) {
				return fmt.Errorf("%q and %q", a.Name, b.Name)
			}
		}
	}
	most := p.MaxTokenBytes
	if most == 0 {
		most = 8192
	}
	if size := int64(f.Overhead + base64.RawURLEncoding.EncodedLen(len(got.Payload))); size > most {
		return fmt.Errorf("%d bytes", size)
	}
	own, err := refCheckServer(p, q, f, got, token)
	if err != nil {
		return err
	}
	if p.Claims.Schema != nil {
		if err := refCheckSchema(token); err != nil {
			return err
		}
	}
	return refCheckCaller(p, q, token, own)
}

// oddSchema is the schema that refCheckSchema implements by hand.
const oddSchema = `{"properties":{"role":{"enum":["clerk",1]},"x":{"maximum":9007199254740992}}}`

func refCheckSchema(token []rawjsontest.Member) error {
	for _, e := range token {
		v := rawjsontest.Value(e.Raw)
		exact := new(big.Rat)
		number, isNumber := v.(json.Number)
		if isNumber {
			exact.SetString(number.String())
		}
		switch {
		case e.Name == "role" && v != "clerk" && !(isNumber && exact.Cmp(big.NewRat(1, 1)) == 0):
			return fmt.Errorf("role %s", e.Raw)
		case e.Name == "x" && isNumber && exact.Cmp(big.NewRat(1<<53, 1)) > 0:
			return fmt.Errorf("x %s", e.Raw)
		}
	}
	return nil
}

// refCheckServer checks the server-written claims and returns the rest, which are the caller's.
func refCheckServer(p *Profile, q *Request, f *Facts, got *Issued, token []rawjsontest.Member) ([]rawjsontest.Member, error) {
	ttl, longest := q.TTL, p.MaxTTL
	if longest == 0 {
		longest = 3600
	}
	if ttl == 0 {
		if ttl = p.TTL; ttl == 0 {
			ttl = min(900, longest)
		}
	}
	if ttl <= 0 || ttl > longest || q.NotBefore < 0 || q.NotBefore > p.MaxNBF || got.Expires != f.Now+q.NotBefore+ttl {
		return nil, fmt.Errorf("lifetime: %d from %d", ttl, q.NotBefore)
	}
	want := map[string]any{
		"iss": f.Issuer, "jti": f.JTI, "client_id": f.ClientID, "iat": json.Number(fmt.Sprint(f.Now)),
		"nbf": json.Number(fmt.Sprint(f.Now + q.NotBefore)), "exp": json.Number(fmt.Sprint(got.Expires)),
	}
	if q.HasSubject || q.Subject != "" {
		want["sub"] = q.Subject
	}
	if q.Subject == "" && (p.Subject != "" || p.Typ == "" || p.Typ == "at+jwt") || p.Subject != "" && !regexp.MustCompile(p.Subject).MatchString(q.Subject) {
		return nil, fmt.Errorf("sub %q", q.Subject)
	}
	if err := judgeTargets(p, q, want); err != nil {
		return nil, err
	}
	for name, raw := range p.Claims.Forced {
		v, ok := expandTemplates(rawjsontest.Value(string(raw)), f)
		if !ok {
			return nil, fmt.Errorf("%q has no value", name)
		}
		want[name] = v
	}
	var own []rawjsontest.Member
	for _, e := range token {
		expected, ours := want[e.Name]
		if !ours {
			own = append(own, e)
			continue
		}
		if !reflect.DeepEqual(rawjsontest.Value(e.Raw), expected) {
			return nil, fmt.Errorf("%q is %s, not %v", e.Name, e.Raw, expected)
		}
		delete(want, e.Name)
	}
	if len(want) > 0 {
		return nil, fmt.Errorf("missing: %v", want)
	}
	return own, nil
}

func judgeTargets(p *Profile, q *Request, want map[string]any) error {
	aud := q.Audience
	if aud == nil && len(p.Audience) == 1 {
		aud = p.Audience
	}
	if aud == nil && (len(p.Audience) > 0 || p.Typ == "" || p.Typ == "at+jwt") {
		return fmt.Errorf("no aud")
	}
	var all []any
	for _, a := range aud {
		if len(p.Audience) > 0 && !slices.Contains(p.Audience, a) {
			return fmt.Errorf("aud %q", a)
		}
		all = append(all, a)
	}
	if len(all) == 1 {
		want["aud"] = all[0]
	} else if len(all) > 1 {
		want["aud"] = all
	}
	if q.Scope != "" {
		parts := strings.Split(q.Scope, " ")
		for i, s := range parts {
			if !slices.Contains(p.Scopes, s) || slices.Contains(parts[:i], s) {
				return fmt.Errorf("scope %q", s)
			}
		}
		want["scope"] = q.Scope
	}
	return nil
}

// refCheckCaller compares the caller's claims in the token with those in the request.
func refCheckCaller(p *Profile, q *Request, token, own []rawjsontest.Member) error {
	var sent []rawjsontest.Member
	if len(q.Claims) > 0 {
		var err error
		if sent, err = rawjsontest.Members(q.Claims); err != nil {
			return err
		}
	}
	if !slices.Equal(own, sent) {
		return fmt.Errorf("in the token %q, sent %q", own, sent)
	}
	closed := slices.Concat([]string{"iss", "sub", "aud", "exp", "nbf", "iat", "jti", "client_id", "scope"}, p.Claims.Forbidden)
	for name := range p.Claims.Forced {
		closed = append(closed, name)
	}
	for _, e := range own {
		if slices.ContainsFunc(closed, func(c string) bool { return strings.EqualFold(c, e.Name) }) {
			return fmt.Errorf("%q is closed", e.Name)
		}
		if slices.Contains(p.Claims.Allowed, e.Name) {
			continue
		}
		if p.Claims.Allowed != nil || e.Name == "" || strings.ContainsFunc(e.Name, func(r rune) bool { return r < 0x21 || r > 0x7e }) {
			return fmt.Errorf("%q is not allowed", e.Name)
		}
	}
	for _, name := range p.Claims.Required {
		if !slices.ContainsFunc(token, func(e rawjsontest.Member) bool { return e.Name == name }) {
			return fmt.Errorf("%q is missing", name)
		}
	}
	return nil
}

var templates = regexp.MustCompile(`\{\{ *([^}]*?) *\}\}`)

// expandTemplates replaces the templates in a decoded JSON value with their values from f.
func expandTemplates(v any, f *Facts) (any, bool) {
	ok := true
	switch v := v.(type) {
	case string:
		return templates.ReplaceAllStringFunc(v, func(s string) string {
			name, text := templates.FindStringSubmatch(s)[1], ""
			switch {
			case name == "application.Name":
				text = f.Application
			case name == "application.owner":
				text = f.Owner
			case strings.HasPrefix(name, "application.metadata."):
				text = f.Metadata[strings.TrimPrefix(name, "application.metadata.")]
			case strings.HasPrefix(name, "token.metadata."):
				text = f.TokenMetadata[strings.TrimPrefix(name, "token.metadata.")]
			}
			ok = ok && text != ""
			return text
		}), ok
	case []any:
		for i := range v {
			var good bool
			v[i], good = expandTemplates(v[i], f)
			ok = ok && good
		}
	case map[string]any:
		for k := range v {
			var good bool
			v[k], good = expandTemplates(v[k], f)
			ok = ok && good
		}
	}
	return v, ok
}
