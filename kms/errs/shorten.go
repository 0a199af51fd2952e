package errs

import (
	"fmt"
	"strings"
)

const (
	// maxMessage is the length in bytes of the longest error or warning that is sent in full.
	maxMessage = 8 << 10

	// keptAtEachEnd is how many bytes remain at each end of a longer message.
	keptAtEachEnd = 512
)

// Shorten removes the middle of a message that is too long, usually because it quotes a huge value from the request.
// It keeps both ends, which say what failed and how to fix it.
//
// Redact secrets first, because part of a secret can't be recognized.
func Shorten(message string) string {
	if len(message) <= maxMessage {
		return message
	}

	// A cut may split a character, and the JSON encoder rejects invalid UTF-8.
	beginning := strings.ToValidUTF8(message[:keptAtEachEnd], "")
	end := strings.ToValidUTF8(message[len(message)-keptAtEachEnd:], "")
	omitted := len(message) - len(beginning) - len(end)
	return fmt.Sprintf("%s[%d bytes omitted]%s", beginning, omitted, end)
}
