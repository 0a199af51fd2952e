package secrettext

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/savedtext"
)

const byteOrderMark = "\ufeff"

var (
	jsonStart = regexp.MustCompile(`^[ \t]*[{\[]\s*(?:"|$)`)
	comment   = regexp.MustCompile(`^\s*#.*|\s#\s.*`)
	shareLike = regexp.MustCompile(`\b(?:01[0-9a-fA-F]{94}|A[Q-Za-f][A-Za-z0-9+/]{62})(?:[\s"',\x60]|$)`)
	longWord  = regexp.MustCompile(`[A-Za-z0-9+/]{24,}`)
	// damagedShare matches the numbered label of a share, or the first half of one.
	damagedShare = regexp.MustCompile(`^\W*(?i:(?:recovery )?share|(?:unseal|recovery) key) ?\d+ ?:|` +
		`(?:^|[\s:="'])(?:01[0-9a-fA-F]{46}|A[Q-Za-f][A-Za-z0-9+/]{30})`)
)

// Line is a line of stdin, or one secret of a JSON value on stdin.
type Line struct {
	Text  string
	Place string // for messages, such as "line 2"
}

// Lines splits saved text, which may be several concatenated files, into lines without
// comments or Markdown. A JSON value yields one line for each secret of the given kind. After invalid or
// incomplete JSON, it returns the preceding lines and an error.
func Lines(text, kind string) (lines []Line, err error) {
	files := strings.Split(text, byteOrderMark)
	for i := range files {
		files[i] = savedtext.Plain(files[i])
	}
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(strings.Join(files, byteOrderMark))
	text = string(savedtext.Pasted([]byte(text)))
	for number := 1; text != ""; {
		place, end := fmt.Sprintf("line %d", number), len(text)
		if jsonStart.MatchString(text) {
			var value any
			dec := jsontext.NewDecoder(strings.NewReader(text))
			if json.UnmarshalDecode(dec, &value) != nil { // the decoder's message could quote a secret
				return lines, errors.New("the JSON that starts on " + place + " of stdin is incomplete or invalid")
			}
			for i, secret := range secretsInJSON(value, kind) {
				lines = append(lines, Line{secret, fmt.Sprintf("%s (JSON item %d)", place, i+1)})
			}
			end = int(dec.InputOffset())
		} else {
			// A byte order mark starts another file, even if the previous one had no final newline.
			for _, separator := range []string{"\n", byteOrderMark} {
				if i := strings.Index(text[:end], separator); i >= 0 {
					end = i + len(separator)
				}
			}
			lines = append(lines, Line{comment.ReplaceAllString(strings.TrimSuffix(text[:end], byteOrderMark), ""), place})
		}
		number, text = number+strings.Count(text[:end], "\n"), text[end:]
	}
	return lines, nil
}

// secretsInJSON returns the secrets in the output of Signet's or Vault's commands and APIs. Only
// the first field that has any counts, because the others repeat them in another encoding.
func secretsInJSON(value any, kind string) (secrets []string) {
	switch value := value.(type) {
	case string:
		return []string{value}
	case []any:
		for _, item := range value {
			secrets = append(secrets, secretsInJSON(item, kind)...)
		}
	case map[string]any:
		fields := []string{"token", "data"}
		switch kind {
		case "share":
			fields = []string{
				"keys", "keys_base64", "unseal_keys_hex", "unseal_keys_b64",
				"recovery_keys", "recovery_keys_base64", "recovery_keys_hex", "recovery_keys_b64", "data",
			}
		case "wrapping token":
			fields = []string{"token", "wrap_info"}
		case "join token":
			fields = []string{"join_token", "token", "data"}
		case "token":
			fields = []string{"root_token", "client_token", "auth", "cluster"}
		}
		for _, field := range fields {
			if secrets = secretsInJSON(value[field], kind); len(secrets) > 0 {
				break
			}
		}
	}
	return secrets
}

// HasLabels reports whether any line names the kind of secret, as "share 1: …" does.
func HasLabels(lines []Line, kind string) bool {
	for _, line := range lines {
		if savedtext.Labelled(line.Text, kind) != nil {
			return true
		}
	}
	return false
}

// soleShare returns the share on a line, whatever label or punctuation surrounds it. It returns the
// line unchanged if another word on it is long enough to be a piece of a secret.
func soleShare(line string) string {
	if words := longWord.FindAllString(line, 2); len(words) == 1 && shareLike.FindString(words[0]) == words[0] {
		return words[0]
	}
	return line
}

// Secret returns the secret on the line. If the input has labels, it is a command's saved output, so
// lines with prose or other secrets yield "" and false.
func (l Line) Secret(kind string, labeled bool) (secret string, ok bool) {
	// The added first line makes Labelled judge this one as part of such output.
	if labeled && len(savedtext.Labelled(kind+": x\n"+l.Text, kind)) <= 1 {
		return "", false
	}
	return Parse(kind, l.Text), true
}

// LooksLikeShare reports whether the line seems to contain an unseal key share, even a damaged one.
func (l Line) LooksLikeShare() bool {
	return shareLike.MatchString(l.Text) || damagedShare.MatchString(l.Text)
}

// IsJSON reports whether text begins like a JSON object or array.
func IsJSON(text string) bool { return jsonStart.MatchString(text) }

// Parse extracts the secret from an input line. For an AppRole secret id it only trims the
// line, because a custom secret id may contain any character.
func Parse(kind, line string) string {
	if kind == "secret id" {
		return strings.TrimSpace(line)
	}
	line = savedtext.Plain(line)
	if kind == "share" {
		line = soleShare(line)
	}
	return savedtext.Secret(line)
}
