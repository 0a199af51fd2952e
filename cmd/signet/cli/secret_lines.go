package cli

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/savedtext"
)

const byteOrderMark = "\ufeff"

var (
	jsonStart         = regexp.MustCompile(`^[ \t]*[{\[]\s*(?:"|$)`)
	comment           = regexp.MustCompile(`^\s*#.*|\s#\s.*`)
	shareLike         = regexp.MustCompile(`\b(?:01[0-9a-fA-F]{94}|A[Q-Za-f][A-Za-z0-9+/]{62})(?:[\s"',\x60]|$)`)
	generatedSecretID = regexp.MustCompile(`sgs\.[\w-]{43,}`)
	longWord          = regexp.MustCompile(`[A-Za-z0-9+/]{24,}`)
)

// secretLine is a line of stdin, or one secret of a JSON value on stdin.
type secretLine struct {
	text  string
	place string // for messages, such as "line 2"
}

// secretLines splits saved text, which may be several concatenated files, into lines without
// comments. A JSON value yields one line for each secret of the given kind. After invalid or
// incomplete JSON, it returns the preceding lines and an error.
func secretLines(text, kind string) (lines []secretLine, err error) {
	files := strings.Split(text, byteOrderMark)
	for i := range files {
		files[i] = savedtext.Plain(files[i])
	}
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(strings.Join(files, byteOrderMark))
	for number := 1; text != ""; {
		place, end := fmt.Sprintf("line %d", number), len(text)
		if jsonStart.MatchString(text) {
			var value any
			dec := jsontext.NewDecoder(strings.NewReader(text))
			if json.UnmarshalDecode(dec, &value) != nil { // the decoder's message could quote a secret
				return lines, UsageError("the JSON that starts on "+place+" of stdin is incomplete or invalid", "pipe in the whole output, or one "+kind+" per line")
			}
			for i, secret := range secretsInJSON(value, kind) {
				lines = append(lines, secretLine{secret, fmt.Sprintf("%s (JSON item %d)", place, i+1)})
			}
			end = int(dec.InputOffset())
		} else {
			// A byte order mark starts another file, even if the previous one had no final newline.
			for _, separator := range []string{"\n", byteOrderMark} {
				if i := strings.Index(text[:end], separator); i >= 0 {
					end = i + len(separator)
				}
			}
			lines = append(lines, secretLine{comment.ReplaceAllString(strings.TrimSuffix(text[:end], byteOrderMark), ""), place})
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

// hasLabels reports whether any line names the kind of secret, as "share 1: …" does.
func hasLabels(lines []secretLine, kind string) bool {
	for _, line := range lines {
		if savedtext.Labelled(line.text, kind) != nil {
			return true
		}
	}
	return false
}

// secretOn returns the secret on a line, or "". If the input has labels, it is a command's saved
// output, so prose and other secrets are skipped.
func (c *Env) secretOn(line secretLine, kind string, labelled bool) string {
	// The added first line makes Labelled judge this one as part of such output.
	if !labelled || len(savedtext.Labelled(kind+": x\n"+line.text, kind)) > 1 {
		return parseSecret(kind, line.text)
	}
	if kind == "share" && shareLike.MatchString(line.text) {
		c.Note("warning: " + line.place + ` of stdin was skipped; if it holds a share, write it as "share: …" on a line of its own`)
	}
	return ""
}

// soleShare returns the share on a line, whatever label or punctuation surrounds it. It returns the
// line unchanged if another word on it is long enough to be a piece of a secret.
func soleShare(line string) string {
	if words := longWord.FindAllString(line, 2); len(words) == 1 && shareLike.FindString(words[0]) == words[0] {
		return words[0]
	}
	return line
}

// secretsIn returns the secrets in all of stdin. Some may be empty.
func (c *Env) secretsIn(text, kind string) (secrets []string, err error) {
	if kind == "secret id" { // a custom secret id may look like a comment or JSON
		if found := generatedSecretID.FindAllString(text, 2); len(found) == 1 && jsonStart.MatchString(text) {
			return found, nil
		}
		if secrets = savedtext.Labelled(text, kind); secrets == nil {
			for line := range strings.Lines(text) {
				secrets = append(secrets, parseSecret(kind, line))
			}
		}
		return secrets, nil
	}
	lines, err := secretLines(text, kind)
	labelled := hasLabels(lines, kind)
	for _, line := range lines {
		secrets = append(secrets, c.secretOn(line, kind, labelled))
	}
	if kind == "wrapping token" && err == nil {
		return wrappingTokensAmong(lines, secrets)
	}
	return secrets, err
}
