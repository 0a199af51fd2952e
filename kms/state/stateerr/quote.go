package stateerr

import "strconv"

// Quote formats caller input for an error message, quoting short values and omitting long ones.
// People paste tokens and unseal shares into the wrong field, and clients log error responses.
func Quote(word string) string {
	const longest = 24 // a token has 47 characters, a share 64 or 96
	if len(word) > longest {
		return "(a value of " + strconv.Itoa(len(word)) + " characters, not repeated)"
	}
	return strconv.QuoteToASCII(word)
}
