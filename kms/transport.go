package kms

import "github.com/signet-kms/signet/kms/state"

// Quote formats a word of the caller for an error message, unless it may be a misplaced secret.
func Quote(word string) string { return state.Quote(word) }
