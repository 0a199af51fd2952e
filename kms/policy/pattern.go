package policy

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// MaxPattern is the maximum length of a rule's path, in bytes.
const MaxPattern = 512

// inPath is a read-only table of the bytes allowed in a path: "/" and RFC 3986 pchar (section 3.3).
// It excludes "%" because paths are matched after percent-decoding.
var inPath = func() (t [256]bool) {
	for c := range t {
		b := byte(c)
		t[c] = 'a' <= b && b <= 'z' || 'A' <= b && b <= 'Z' || '0' <= b && b <= '9' ||
			strings.IndexByte("-._~!$&'()*+,;=:@/", b) >= 0
	}
	return t
}()

// canonicalPattern validates a rule's path and, like Vault, strips one leading slash. It rejects a
// pattern that no request can match, because a deny rule with such a pattern would silently protect
// nothing.
func canonicalPattern(pattern string) (string, error) {
	p := strings.TrimPrefix(pattern, "/")
	switch {
	case p == "":
		return "", errors.New(`a path must not be empty; "*" means every path`)
	case len(p) > MaxPattern:
		return "", fmt.Errorf("a path must not be longer than %d bytes", MaxPattern)
	case strings.Contains(p, "{{"):
		return "", errors.New("templates are not supported in a path; write the path out")
	case strings.HasPrefix(p, "v1/"):
		return "", errors.New(`a path must not begin with "v1/"; remove that prefix`)
	}
	for i := range len(p) {
		if !inPath[p[i]] {
			_, size := utf8.DecodeRuneInString(p[i:])
			return "", fmt.Errorf("a path must not contain the character %s", quote(p[i:i+size]))
		}
	}
	if i := strings.IndexByte(p, '*'); i >= 0 && i != len(p)-1 {
		return "", errors.New("'*' is a wildcard only as the last character of a path; '+' stands for one segment")
	}
	return p, checkSegments(p)
}

func checkSegments(p string) error {
	segments := strings.Split(p, "/")
	for i, s := range segments {
		last := i == len(segments)-1
		switch {
		case s == "" && !last:
			return errors.New("a path must not contain an empty segment")
		case s == "." || s == "..":
			return errors.New(`a path must not contain "." or ".." as a segment`)
		case s != "+" && strings.Contains(s, "+"):
			return errors.New("'+' must be a whole segment of the path, as in transit/+/release")
		}
	}
	return nil
}

// canonicalPath reports whether path is in the form that the API produces. That form has no leading
// or doubled slash, no "." or ".." segment, and only bytes that inPath allows. Accepting other
// spellings would let a request bypass the rules for its path.
func canonicalPath(path string) bool {
	if path == "" || path[0] == '/' || strings.Contains(path, "//") {
		return false
	}
	for i := range len(path) {
		if !inPath[path[i]] {
			return false
		}
	}
	if strings.IndexByte(path, '.') < 0 {
		return true
	}
	for s := range strings.SplitSeq(path, "/") {
		if s == "." || s == ".." {
			return false
		}
	}
	return true
}

// ValidPattern returns an error if pattern is not a valid rule path.
func ValidPattern(pattern string) error {
	_, err := canonicalPattern(pattern)
	return err
}
