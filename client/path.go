package client

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
)

// ErrBadName is returned, before anything is sent, for a name that is invalid or would alter the
// request path.
var ErrBadName = errors.New("a name is 1 to 128 letters, digits, dots, underscores and dashes, and begins with a letter or digit")

// join appends each name to the trusted prefix as one path segment, or returns [ErrBadName]. Valid
// names need no escaping, so the server authorises exactly the path the caller intended.
func join(prefix string, names ...string) (string, error) {
	var b strings.Builder
	b.WriteString(prefix)
	for _, name := range names {
		if !validName(name) {
			return "", fmt.Errorf("%q: %w", oneLine(name), ErrBadName)
		}
		if b.Len() > 0 {
			b.WriteByte('/')
		}
		b.WriteString(name)
	}
	return b.String(), nil
}

func validName(name string) bool {
	if len(name) == 0 || len(name) > 128 {
		return false
	}
	for i := range len(name) {
		c := name[i]
		alnum := ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || ('0' <= c && c <= '9')
		if !alnum && (i == 0 || (c != '.' && c != '_' && c != '-')) {
			return false
		}
	}
	return true
}

// listQuery returns the query that turns a GET into a LIST. Some proxies reject the LIST method.
func listQuery() url.Values { return url.Values{"list": {"true"}} }
