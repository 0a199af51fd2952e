package stateerr

import "strconv"

// Quote formats caller input for an error message. It quotes a short value but gives only the
// length of a long one. A long value could be a token or unseal share pasted into the wrong field,
// and must not end up in client logs.
func Quote(word string) string {
	const longest = 24 // shorter than a token (47 characters) or an unseal share (64 or 96)
	if len(word) > longest {
		return "(a value of " + strconv.Itoa(len(word)) + " characters, not repeated)"
	}
	return strconv.QuoteToASCII(word)
}
