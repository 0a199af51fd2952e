package otherdata

import (
	"regexp"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
)

// maxRest is more than any command prints beside its value. It keeps large documents away from the patterns below.
const maxRest = 64 << 10

// punctuation is what JSON, YAML, and tables consist of, apart from their names and values.
const punctuation = " \t\r\n\"'`{}[],;:=-"

// field returns the pattern of a name and its value in JSON, YAML, or a table.
func field(names, values string) string {
	return `\b(?:` + names + `)["']?[ \t:=]+["']?(?:` + values + `)`
}

func anyOf(patterns ...string) *regexp.Regexp { return regexp.MustCompile(strings.Join(patterns, "|")) }

var (
	// resultFields matches what encrypt, rewrap, datakey, sign, and hmac print beside their result.
	resultFields = anyOf(
		`\bKey\s+Value\s+---`,
		`\b(?i:ciphertext|signature|hmac)\b`,
		field("key_version", `[\d.]+`),
		field("public_?key", `[\w+/]{43}=`),
		field("data|batch_results|reference", ""),

		// Warnings are in the file if stderr was redirected too.
		`(?m)^signet: warning: .*`,
		`WARNING! The following warnings were returned from Vault:(?:\s*\n  .*)+`,
	)

	// envelopeFields matches the fields around the data of an API response. Python prints null as None.
	envelopeFields = anyOf(
		field("request_id", `[\w-]*`),
		field("lease_id", ""),
		field("lease_duration", "0"),
		field("renewable", "false|False"),
		field("mount_type", "transit|"),
		field("wrap_info|auth|warnings", "null|None"),
		field("warnings|warning_subcodes", `\[(?:\s*(?:"(?:[^"\\]|\\.)*"|'[^']*'),?)*\s*\]`),
		`(?m)^warnings:(?:\n[- ] .*)+`,
	)

	// envelopeMark tells a response from a user's record that happens to have a field such as request_id.
	envelopeMark = anyOf(field("renewable", "false|False"))

	// dataKeyField matches the plaintext that datakey prints with key_version. Its ciphertext contains it too.
	dataKeyField = anyOf(field("plaintext", `[\w+/]{22}==|[\w+/]{43}=|[\w+/]{86}==`))

	// httpHeaders matches what curl -i prints before a body.
	httpHeaders = regexp.MustCompile(`^(?:HTTP/[\d.]+ \d{3}.*\n(?:[\w-]+:.*\n)*\s*)+`)

	// assignment matches a line of a .env file, even if its variable has the name of a result.
	assignment = regexp.MustCompile(`\b(?i:ciphertext|signature|hmac)\s*=`)
)

// BesideResult reports whether text has other data besides value, which is a ciphertext, a signature, or an HMAC. A
// wrong "no" would lose data, so every name and value that isn't known counts, even a comment or a variable's name.
func BesideResult(text, value string) bool {
	rest := without(text, value)
	if len(rest) > maxRest || assignment.MatchString(rest) {
		return true
	}

	rest = httpHeaders.ReplaceAllString(rest, "")
	if strings.Contains(rest, "key_version") {
		rest = dataKeyField.ReplaceAllString(rest, " ")
	}
	if envelopeMark.MatchString(rest) {
		rest = envelopeFields.ReplaceAllString(rest, " ")
	}
	rest = resultFields.ReplaceAllString(rest, " ")
	return strings.Trim(rest, punctuation) != ""
}

var (
	// credentialLabel matches a single label, such as "export SIGNET_TOKEN" or "Authorization: Bearer".
	credentialLabel = regexp.MustCompile(`^(?:\$[Ee]nv:)?[\w -]*(?:["':= ]+(?i:bearer))?$`)

	// credentialOutput matches a field that marks the output of a command that issues a credential.
	credentialOutput = anyOf(
		`accessor\b`,
		`\b(?:jti|kid|expires|expires_(?:at|in)|lease_duration|token[_ ]type)\b`,
		`\b(?:root|join|id|refresh)[_ ]token\b|\bRoot Token\b`,
	)
)

// BesideCredential reports whether text has other data besides value, which is a token or a secret ID. Commands print
// users' own metadata beside a credential, so one typical field is enough to recognize their output. Use the result
// only for a warning.
func BesideCredential(text, value string) bool {
	rest := strings.Trim(without(text, value), punctuation)
	if len(rest) > maxRest {
		return true
	}
	return !credentialLabel.MatchString(rest) && !credentialOutput.MatchString(rest)
}

// without returns text without value, and without what pasting adds. If value isn't part of text, it was joined from
// all of the lines, so nothing remains.
func without(text, value string) string {
	text = string(savedtext.Pasted([]byte(savedtext.Plain(text))))
	before, after, found := strings.Cut(text, savedtext.Plain(value))
	if !found {
		return ""
	}
	return before + ";" + strings.TrimPrefix(after, `\n`) // echo may leave its line break escaped
}
