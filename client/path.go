package client

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
)

// ErrBadName is returned, before anything is sent, for a name that is invalid or would alter the
// request path.
var ErrBadName = errors.New("a name must have 1 to 128 letters, digits, dots, underscores, or dashes, " +
	"and begin with a letter or digit")

// join appends each name to the trusted prefix as one path segment, or returns [ErrBadName]. Valid
// names need no escaping, so the server authorises exactly the path the caller intended.
func join(prefix string, names ...string) (string, error) {
	var b strings.Builder
	b.WriteString(prefix)
	for _, name := range names {
		if !validName(name) {
			return "", fmt.Errorf("%q: %w%s", oneLine(name), ErrBadName, hiddenCharacter(name))
		}
		if b.Len() > 0 {
			b.WriteByte('/')
		}
		b.WriteString(name)
	}
	return b.String(), nil
}

// hiddenCharacter returns the end of a message about a name with a character that cannot be seen, or
// that may look like a valid one. For other names it returns "".
func hiddenCharacter(name string) string {
	for i, r := range name {
		if r <= ' ' || r > '~' {
			return fmt.Sprintf("; character %d is %U, which may be invisible: type the name again", i+1, r)
		}
	}
	return ""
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
