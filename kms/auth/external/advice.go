package external

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// advised is a refusal with a second text. Clients compare the first, which is Vault's.
type advised struct {
	error
	advice string
}

func (a advised) Unwrap() error  { return a.error }
func (a advised) Advice() string { return a.advice }

// WithAdvice returns told with a second text for the client, who has not authenticated.
func WithAdvice(told error, advice string) error { return advised{told, advice} }

// NoVerdict marks a refusal that says nothing about the credential, because another server failed. SDKs before
// 0.6.0 recognize the text up to its colon, so that part must not change.
func NoVerdict(told error) error {
	return WithAdvice(errs.WithSubcode(wire.SubcodeNoVerdict, told),
		"the node could not get a verdict on the credential: a retry may help, and the audit log has the cause")
}
