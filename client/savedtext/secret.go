package savedtext

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Prefixes that commonly precede a secret: "share 1: ", "Unseal Key 1: ", "client_token ", "export
// SIGNET_TOKEN=", `"token": `, "token = ", "Bearer ". Shares and tokens never contain spaces.
var (
	label      = regexp.MustCompile(`^(?:[A-Za-z][A-Za-z0-9 _-]*?(?::[ \t]+|[ \t]+=[ \t]+|\t+|[ \t]{2,})|"[\w -]+"[ \t]*:[ \t]*)`)
	assignment = regexp.MustCompile(`^(?:export[ \t]+|set[ \t]+|\$[Ee]nv:)?(?:SIGNET|VAULT|BAO)_[A-Z_]+(?:[ \t]+=[ \t]*|=)`)
	bearer     = regexp.MustCompile(`^(?i:bearer)[ \t]+`)
	// shareFirst matches a share in base64 that has more text after it, and would otherwise pass for a label.
	shareFirst = regexp.MustCompile(`A[Q-Za-f][A-Za-z0-9]{62}[ \t]`)
	// after matches the comma that follows a string in JSON, and a line break that echo left escaped.
	after = regexp.MustCompile(`(["'])[,;]$|(?:\\r)?\\n$`)
)

// Secret extracts a share or token from line by removing surrounding whitespace, a leading label,
// "Bearer", enclosing quotes and what [Plain] and [Pasted] remove. Multi-line text keeps its labels.
// Do not use it for user-chosen secrets, because it could strip characters that belong to the secret.
func Secret(line string) string {
	_, secret := splitLabel(line)
	return secret
}

// jwt matches a token in compact form (RFC 7515, RFC 7516) whose decoded header begins with "{".
var jwt = regexp.MustCompile(`^e[wy][\w-]+(?:\.[\w-]*){2,4}$`)

// JWT extracts a JWT from an "Authorization: Bearer …" header, a token endpoint response or
// line-wrapped text. If it finds no JWT or several, it returns the result of [Secret]. It never
// repairs a malformed token. An opaque access token counts as a JWT.
func JWT(text string) string {
	text = plainPasted(text)
	if found := opaqueToken.FindAllStringSubmatch(text, -1); found != nil {
		return opaqueIn(text, found)
	}
	parts := strings.FieldsFunc(text, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune("\"'`,;:{}", r) })
	heads, found := 0, []string(nil)
	for _, part := range parts {
		if name, value, ok := strings.Cut(part, "="); ok && !strings.Contains(name, ".") {
			part = value // keep only the value of an assignment such as JWT=eyJ…
		}
		if strings.HasPrefix(part, "ey") || strings.HasPrefix(part, "ew") {
			heads++
		}
		if jwt.MatchString(part) {
			found = append(found, part)
		}
	}
	// Join wrapped lines only if they hold a single token. Counting JWT headers can overcount,
	// because a continuation line may look like a header by chance. So text with exactly two dots
	// (header.payload.signature) also counts as a single token.
	one := heads == 1 || strings.Count(text, ".") == 2
	if joined := strings.Join(strings.Fields(text), ""); one && isLineWrapped(text) && jwt.MatchString(joined) {
		return joined
	}
	if len(found) == 1 {
		return found[0]
	}
	return Secret(text)
}

// The length of an opaque access token is a multiple of opaqueStep.
const opaqueStep = 256

var (
	opaqueToken = regexp.MustCompile(`(?:^|[^\w.-])(sgo\.[\w-]{32,})`)
	// signedToken matches the beginning of a JWT, with its label if that says it is an ID token.
	signedToken = regexp.MustCompile(`((?i:id[ _]?token)\W+|^|[^\w.-])eyJ[\w-]+\.`)
)

// opaqueIn is JWT for a text in which opaqueToken has these matches. The ID token of a token response
// does not count as a second token.
func opaqueIn(text string, found [][]string) string {
	joined := strings.Join(strings.Fields(text), "")
	if isLineWrapped(text) && len(joined)%opaqueStep == 0 && strings.HasPrefix(joined, "sgo.") && opaqueToken.FindString(joined) == joined {
		return joined
	}
	if slices.ContainsFunc(found, func(m []string) bool { return m[1] != found[0][1] }) ||
		slices.ContainsFunc(signedToken.FindAllStringSubmatch(text, -1), func(m []string) bool { return len(m[1]) < len("idtoken") }) {
		return Secret(text)
	}
	return found[0][1]
}

// grantToken matches a refresh token or an authorization code. The first group keeps it from
// matching inside a JWT.
var grantToken = regexp.MustCompile(`(^|[^\w.-])(sg[rc]\.[\w-]+)`)

// GrantTokens returns the distinct refresh tokens and authorization codes in text, such as a token
// endpoint response, a command's output or one line-wrapped token. It does not check their length.
func GrantTokens(text string) []string {
	text = plainPasted(text)
	if joined := strings.Join(strings.Fields(text), ""); isLineWrapped(text) && grantToken.FindString(joined) == joined {
		text = joined
	}
	var found []string
	seen := map[string]bool{}
	for _, match := range grantToken.FindAllStringSubmatch(text, -1) {
		if !seen[match[2]] {
			found, seen[match[2]] = append(found, match[2]), true
		}
	}
	return found
}

// isLineWrapped reports whether all lines have the same length, except for a shorter last one.
func isLineWrapped(text string) bool {
	lines := strings.Fields(text)
	for _, line := range lines[:max(len(lines)-1, 0)] {
		if len(line) != len(lines[0]) || len(lines[len(lines)-1]) > len(line) {
			return false
		}
	}
	return true
}

// Labelled picks secrets out of a command's pasted output. It returns those whose label ends with
// suffix: "token" matches "root token: …" and "client_token …". Lines that hold a single word are
// included, since they may be secrets pasted without a label. If no label matches, it returns nil.
func Labelled(text, suffix string) []string {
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
		name, secret := splitLabel(line)
		switch {
		case secret == "" || strings.ContainsAny(secret, " \t"):
		case name == "":
			out = append(out, secret)
		case suffix == "token" && strings.HasSuffix(letters(name), "jointoken"): // init prints one beside the root token
		case strings.HasSuffix(letters(name), letters(suffix)):
			out, labelled = append(out, secret), true
		}
	}
	if !labelled {
		return nil
	}
	return out
}

// splitLabel splits a line into its label, which may be empty, and the secret.
func splitLabel(line string) (name, secret string) {
	secret = strings.TrimSpace(plainPasted(line))
	if strings.ContainsAny(secret, "\r\n") || shareFirst.MatchString(label.FindString(secret)) {
		return "", secret
	}
	for _, before := range []*regexp.Regexp{assignment, label} {
		// A base64 secret such as "abc==" looks like an assignment to abc, so strip the prefix only
		// if more than padding follows it.
		if at := before.FindString(secret); strings.Trim(secret[len(at):], "= ") != "" {
			name, secret = at, secret[len(at):]
			if at != "" {
				break
			}
		}
	}
	secret = unquoted(after.ReplaceAllString(secret, "$1"))
	secret = bearer.ReplaceAllString(strings.TrimSpace(secret), "")
	return name, after.ReplaceAllString(unquoted(secret), "$1")
}
