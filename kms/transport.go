package kms

import (
	"github.com/signet-kms/signet/kms/internal/config"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Types of internal packages that the server and the API need.
type (
	Config       = config.Config
	BackupPlan   = config.BackupPlan
	Call         = node.Call
	BeginOptions = node.BeginOptions
	Origin       = node.Origin
	Token        = credential.Token
	SecretIDText = credential.SecretIDText
)

// MinBackupEvery is the shortest interval between scheduled backups.
const MinBackupEvery = config.MinBackupEvery

// TokenFrom wraps a token from a request body.
func TokenFrom(text string) Token { return credential.TokenFrom(text) }

// SecretIDFrom wraps a secret id from a request body.
func SecretIDFrom(text string) SecretIDText { return credential.SecretIDFrom(text) }

// Quote formats a caller-supplied value for an error message. It hides a value that may be a secret
// sent in the wrong field.
func Quote(word string) string { return stateerr.Quote(word) }
