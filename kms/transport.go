package kms

import (
	"github.com/signet-kms/signet/kms/internal/config"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Aliases that make types of internal packages available to the server and the API.
type (
	Config       = config.Config
	BackupPlan   = config.BackupPlan
	Peer         = config.Peer
	Call         = node.Call
	BeginOptions = node.BeginOptions
	Origin       = node.Origin
	Token        = credential.Token
	SecretIDText = credential.SecretIDText
)

// MinBackupEvery is the shortest interval between scheduled backups.
const MinBackupEvery = config.MinBackupEvery

// TokenFrom converts a string from a request body to a Token.
func TokenFrom(text string) Token { return credential.TokenFrom(text) }

// SecretIDFrom converts a string from a request body to a SecretIDText.
func SecretIDFrom(text string) SecretIDText { return credential.SecretIDFrom(text) }

// Quote formats a caller-supplied value for an error message. If the value looks like a secret that
// was sent in the wrong field, Quote hides it.
func Quote(word string) string { return stateerr.Quote(word) }

// Listing is a kind of object that Core.ListDetails can list. Areas such as kms/transit make them.
type Listing = node.Listing
