package api

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/scripts/wording"
)

var keyedMessage = regexp.MustCompile(`^((?:[\w.]+ )*)(@[a-z0-9-]+)$`)

// says reports whether text has the message that want describes. text is a message, or a response's body that may be
// followed by the warnings of its header.
//
// want is a key in testdata/wording.txt, as in "@too-long". Words before the key must be the error's code or field, as
// in "bad_request ttl @too-long". Any other want is a literal part of text. Write a message literally only if Vault's
// clients match on it, because it must then never change.
func says(t testing.TB, text, want string) bool {
	parts := keyedMessage.FindStringSubmatch(want)
	if parts == nil {
		return strings.Contains(text, want)
	}
	var body struct {
		wire.ErrorBody
		OAuth    string `json:"error_description"`
		Warnings []string
		Data     json.RawMessage
	}
	if dec := json.NewDecoder(strings.NewReader(text)); dec.Decode(&body) == nil {
		var batch struct {
			Results []wire.ItemError `json:"batch_results"`
		}
		_ = json.Unmarshal(body.Data, &batch) // most data is not a batch
		messages := slices.Concat(body.Errors, body.Warnings, []string{body.OAuth})
		for _, item := range batch.Results {
			messages = append(messages, item.Error)
		}
		// An update must record only the message, and not the IDs and the data around it.
		text = strings.Join(append(messages, strings.TrimSpace(text[dec.InputOffset():])), "\n")
	}
	for label := range strings.FieldsSeq(parts[1]) {
		if label != string(body.Code) && label != body.Field {
			return false
		}
	}
	return wording.Says(t, text, parts[2])
}
