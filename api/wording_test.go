package api

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

var labeledMessage = regexp.MustCompile(`^((?:[\w.]+ )+)\| (.*)$`)

// says reports whether text has the message that want describes. text is a message, or a response's body that may be
// followed by the warnings of its header.
//
// want is a part of the message. It may begin with the error's code and field, as in "bad_request ttl | too long".
func says(t testing.TB, text, want string) bool {
	parts := labeledMessage.FindStringSubmatch(want)
	if parts == nil {
		if strings.Contains(text, want) {
			return true
		}
		parts = []string{want, "", want}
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
		text = strings.Join(append(messages, strings.TrimSpace(text[dec.InputOffset():])), "\n")
	}
	for label := range strings.FieldsSeq(parts[1]) {
		if label != string(body.Code) && label != body.Field {
			return false
		}
	}
	return strings.Contains(text, parts[2])
}
