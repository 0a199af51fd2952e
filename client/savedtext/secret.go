package savedtext

import (
	"regexp"
	"strings"
	"unicode"
)

// What commands and people write in front of a secret: "share 1: ", "Unseal Key 1: ",
// "client_token    ", "export SIGNET_TOKEN=". Neither a share nor a token has spaces in it.
var (
	label      = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9 _-]*?(?::[ \t]+|\t+|[ \t]{2,})`)
	assignment = regexp.MustCompile(`^(?:export[ \t]+|set[ \t]+)?(?:SIGNET|VAULT|BAO)_[A-Z_]+=`)
)

// Secret returns the share or token in a line: without the space around it, the label in
// front of it, and the quotes that it stands in. A text of several lines stays one. Secrets that
// people choose, which may have such characters themselves, are not for it.
func Secret(line string) string {
	_, secret := cut(line)
	return secret
}

// jwt is a token in compact form (RFC 7515, RFC 7516); its header begins with {.
var jwt = regexp.MustCompile(`^e[wy][\w-]+(?:\.[\w-]*){2,4}$`)

// JWT returns the JWT in a text: of a header such as "Authorization: Bearer …", of the answer
// of a token endpoint, or broken into lines. Where there is not exactly one it is Secret: a
// token that is malformed stays so.
func JWT(text string) string {
	parts := strings.FieldsFunc(text, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`"',;:{}`, r) })
	heads, found := 0, []string(nil)
	for _, part := range parts {
		if name, value, ok := strings.Cut(part, "="); ok && !strings.Contains(name, ".") {
			part = value // JWT=eyJ…
		}
		if strings.HasPrefix(part, "ey") || strings.HasPrefix(part, "ew") {
			heads++
		}
		if jwt.MatchString(part) {
			found = append(found, part)
		}
	}
	// By chance a later line may begin as a token does; two dots are still one token.
	one := heads == 1 || strings.Count(text, ".") == 2
	if joined := strings.Join(strings.Fields(text), ""); one && broken(text) && jwt.MatchString(joined) {
		return joined
	}
	if len(found) == 1 {
		return found[0]
	}
	return Secret(text)
}

// broken reports whether a text was broken into lines of one length, the last one aside.
func broken(text string) bool {
	lines := strings.Fields(text)
	for _, line := range lines[:max(len(lines)-1, 0)] {
		if len(line) != len(lines[0]) || len(lines[len(lines)-1]) > len(line) {
			return false
		}
	}
	return true
}

// Labelled returns the secrets of a text that has lines whose label ends with what, such as
// "token" in "root token: …" and "client_token    …"; nil if there is none. So everything that a
// command printed can stand for the secrets in it. Lines of one word without a label count too,
// so that none is left out.
func Labelled(text, what string) []string {
	letters := func(s string) string {
		return strings.Map(func(r rune) rune {
			if unicode.IsLetter(r) {
				return unicode.ToLower(r)
			}
			return -1
		}, s)
	}
	var out []string
	labelled := false
	for line := range strings.Lines(text) {
		name, secret := cut(line)
		switch {
		case secret == "" || strings.ContainsAny(secret, " \t"):
		case name == "":
			out = append(out, secret)
		case strings.HasSuffix(letters(name), letters(what)):
			out, labelled = append(out, secret), true
		}
	}
	if !labelled {
		return nil
	}
	return out
}

// cut takes a line apart into its label, "" if it has none, and the secret.
func cut(line string) (name, secret string) {
	secret = strings.TrimSpace(line)
	if strings.ContainsAny(secret, "\r\n") {
		return "", secret
	}
	for _, before := range []*regexp.Regexp{assignment, label} {
		// What is left of a text in base64 after its first "=" is no secret.
		if at := before.FindString(secret); strings.Trim(secret[len(at):], "= ") != "" {
			name, secret = at, secret[len(at):]
			if at != "" {
				break
			}
		}
	}
	return name, strings.TrimSpace(unquoted(secret))
}

// unquoted takes one pair of quotes off a text that stands in them.
func unquoted(s string) string {
	if n := len(s); n > 1 && s[0] == s[n-1] && (s[0] == '"' || s[0] == '\'') {
		return s[1 : n-1]
	}
	return s
}
