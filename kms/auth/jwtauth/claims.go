package jwtauth

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/rawjson"
	"github.com/signet-kms/signet/kms/internal/claimvalue"
)

// claims maps the names in a JSON object to their valid JSON. Unlike jose.Claims it needs no exp, and
// has no opinion on the claims that a role does not name.
type claims map[string]jsontext.Value

func parseClaims(object []byte) (claims, error) {
	if err := rawjson.CheckObject(object); err != nil {
		return nil, err
	}
	return membersOf(object), nil
}

func membersOf(object []byte) claims {
	found := make(claims, 32)
	for m := rawjson.Members(object); ; {
		name, value, ok := m.Next()
		if !ok {
			return found
		}
		if jsontext.Value(value).Kind() != 'n' { // null counts as absent
			found[string(rawjson.Name(name))] = value
		}
	}
}

// find returns a claim, or nil. A name that begins with a slash is a JSON pointer (RFC 6901).
func (c claims) find(name string) jsontext.Value {
	if !strings.HasPrefix(name, "/") {
		return c[name]
	}
	first, rest := name, ""
	if at := strings.IndexByte(name[1:], '/'); at >= 0 {
		first, rest = name[:at+1], name[at+1:]
	}
	return claimvalue.Find(c[jsontext.Pointer(first).LastToken()], rest)
}

// text returns a claim that is a string, or "".
func (c claims) text(name string) string {
	text, _ := claimvalue.String(c[name])
	return text
}

// date returns a NumericDate in Unix seconds, or 0 if it is absent. ok is false if it is no such number.
func (c claims) date(name string) (unix float64, ok bool) {
	if c[name] == nil {
		return 0, true
	}
	unix, err := strconv.ParseFloat(string(c[name]), 64)
	return unix, err == nil && unix > 0 && unix < 1<<53
}

// show quotes a claim for the detail of a check. It is short, so that the detail has room for the rule too.
func show(v jsontext.Value) string {
	const most = 200
	switch {
	case v == nil:
		return "none"
	case len(v) > most:
		return fmt.Sprintf("%.*s…", most, string(v))
	}
	return string(v)
}
