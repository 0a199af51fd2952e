package ship

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/go-json-experiment/json"
)

const (
	maxReason = 300 // bytes of a receiver's text in one error
	// secretPart is the length from which a piece of a secret is hidden, since a receiver may cut what it echoes.
	secretPart = 8
)

// response is a receiver's answer.
type response struct {
	status int
	header http.Header
	body   []byte
	quote  func(string) string // makes its text fit for the server log
}

var (
	webPage      = regexp.MustCompile(`(?is)^[\s\x{feff}]*(<!--.*?-->\s*|<\?xml[^>]*>\s*)*<(!doctype html|html|head|body|meta|title|form|script|h1|div)\b`)
	pageTitle    = regexp.MustCompile(`(?is)<title[^>]*>([^<]*)`)
	pageThatIsOK = regexp.MustCompile(`(?i)^(<[^>]*>|\s)*((20\d|ok|success|accepted|created)(<[^>]*>|[\s.!])*)+$`)
	randomText   = regexp.MustCompile(`[A-Za-z0-9+]{20}`)
)

// isWebPage goes by the body, because web frameworks label a bare "OK" as text/html too.
func (r response) isWebPage() bool { return webPage.Match(r.body) && !pageThatIsOK.Match(r.body) }

// reason returns the part of the response that is meant to explain it, not yet quoted.
func (r response) reason() string {
	if to, err := url.Parse(r.header.Get("Location")); r.status/100 == 3 && err == nil && *to != (url.URL{}) {
		// The path is a word of its own, so that it can be hidden alone. A login's query is secret.
		return "to " + cmp.Or((&url.URL{Scheme: to.Scheme, Host: to.Host}).String(), "the same host") + ", path " + cmp.Or(to.Path, "/")
	}
	if r.isWebPage() {
		if title := pageTitle.FindSubmatch(r.body); title != nil {
			return html.UnescapeString(string(title[1]))
		}
		return ""
	}
	var value any
	if json.Unmarshal(r.body, &value) == nil {
		return reasonIn(value)
	}
	line, _, _ := bytes.Cut(bytes.TrimSpace(r.body), []byte("\n"))
	return string(line)
}

// reasonIn joins the members in which JSON APIs explain an error. Others may echo the request.
func reasonIn(value any) string {
	switch value := value.(type) {
	case string:
		return value
	case []any:
		if len(value) > 0 {
			return reasonIn(value[0])
		}
	case map[string]any:
		var parts []string
		for _, name := range strings.Fields("type error errors reason message msg text detail caused_by") {
			if part := reasonIn(value[name]); part != "" {
				parts = append(parts, part[:min(len(part), 2*maxReason)])
			}
		}
		return strings.Join(parts, ": ")
	}
	return ""
}

// secretsOf returns what may be secret in a request, in each form in which a receiver may echo it.
func (t *httpTransport) secretsOf(req *http.Request) (forms []string) {
	var secrets []string
	words := strings.Fields(req.Header.Get(cmp.Or(t.TokenHeader, "Authorization")))
	if len(words) > 1 {
		words = words[1:] // the scheme
	}
	for _, token := range words {
		secrets = append(secrets, token)
		if pair, err := base64.StdEncoding.DecodeString(token); err == nil && utf8.Valid(pair) { // user:password, or id:api_key
			_, secret, _ := strings.Cut(string(pair), ":")
			secrets = append(secrets, secret)
		}
	}
	for _, part := range strings.FieldsFunc(req.URL.RequestURI(), func(r rune) bool { return strings.ContainsRune("/?&=", r) }) {
		if plain, _ := url.QueryUnescape(part); len(part) > 5 && !strings.Contains(t.api.path, part) {
			secrets = append(secrets, part, plain)
		}
	}
	for _, s := range secrets {
		if s != "" {
			forms = append(forms, s, url.QueryEscape(s), html.EscapeString(s), strings.Trim(quote(s), `"`), base64.RawStdEncoding.EncodeToString([]byte(s)))
		}
	}
	return forms
}

// quoteWithout returns text as one bounded line of ASCII. It hides each word that has a piece of a
// secret, or that looks like a token of the receiver's own.
func quoteWithout(text string, secrets []string) string {
	text = text[:min(len(text), 2*maxReason)]
	masked := []byte(text)
	for _, secret := range secrets {
		n := min(len(secret), secretPart)
		for i := 0; i+n <= len(text); i++ {
			if strings.Contains(secret, text[i:i+n]) {
				clear(masked[i : i+n])
			}
		}
	}
	words := strings.Fields(string(masked))
	for i, word := range words {
		if strings.Contains(word, "\x00") || randomText.MatchString(word) && strings.ContainsAny(word, "0123456789") {
			words[i] = "[hidden]"
		}
	}
	text = strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, strings.Join(words, " "))
	if len(text) > maxReason {
		return text[:maxReason] + "..."
	}
	return text
}
