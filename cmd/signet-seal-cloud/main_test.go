package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/aws/smithy-go"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// No test here opens a key: an SDK would look for credentials on the network.

const (
	awsKey    = "arn:aws:kms:eu-west-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab"
	googleKey = "projects/p/locations/global/keyRings/r/cryptoKeys/k"
	azureKey  = "v.vault.azure.net/keys/k/0123456789abcdef0123456789abcdef"
)

func TestKeyForms(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]key{
		awsKey:                                   {"awskms:///" + awsKey + "?region=eu-west-1", awsKey},
		" " + awsKey + "?context_a=b\n":          {"awskms:///" + awsKey + "?context_a=b&region=eu-west-1", awsKey},
		"awskms:///" + awsKey + "?region=other":  {"awskms:///" + awsKey + "?region=other", awsKey},
		"awskms://alias/signet?region=eu-west-1": {"awskms://alias/signet?region=eu-west-1", "alias/signet"},
		googleKey:                                {"gcpkms://" + googleKey, googleKey},
		"gcpkms://" + googleKey:                  {"gcpkms://" + googleKey, googleKey},
		"https://" + azureKey:                    {"azurekeyvault://" + azureKey, azureKey},
		"azurekeyvault://" + azureKey:            {"azurekeyvault://" + azureKey, azureKey},
	} {
		if got, err := parseKey(text); got != want || err != nil {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
}

func TestRefusedKeys(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"":                                  "must be an AWS KMS",
		"awskms://":                         "must be an AWS KMS",
		"awskms://id:hidden@alias/a":        "must be an AWS KMS",
		"base64key://hidden":                "must be an AWS KMS",
		"hashivault://hidden":               "must be an AWS KMS",
		awsKey + "?a=%zz":                   "malformed",
		googleKey + "/cryptoKeyVersions/1":  "without its version",
		"https://v.vault.azure.net/keys/k":  "with its version",
		"https://v.vault.azure.net/keys/k/": "with its version",
	} {
		_, err := parseKey(text)
		if f, _ := errors.AsType[failure](err); f.status != exitUsage || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hidden") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestRefusedCalls(t *testing.T) {
	t.Parallel()
	const awsKey = awsKey + "?unknown=1" // cannot be opened, should a refusal be missing
	for _, c := range []struct {
		args, stdin string
		want        int
	}{
		{"", "x", exitUsage},
		{"wrap", "x", exitUsage},
		{"serve", "", exitUsage},
		{"serve awskms://?unknown=1 extra", "", exitUsage},
		{"encrypt " + awsKey, "x", exitUsage},
		{"wrap " + awsKey, "", exitRejected},
		{"unwrap " + awsKey, strings.Repeat("x", maxInput+1), exitRejected},
	} {
		err := run(strings.Fields(c.args), strings.NewReader(c.stdin), io.Discard)
		if f, _ := errors.AsType[failure](err); f.status != c.want {
			t.Errorf("%q: status %d, %v", c.args, f.status, err)
		}
	}
}

func TestExitStatus(t *testing.T) {
	t.Parallel()
	for err, want := range map[error]int{
		&smithy.GenericAPIError{Code: "AccessDeniedException"}: exitDenied,
		&smithy.GenericAPIError{Code: "DisabledException"}:     exitNoKey,
		&smithy.GenericAPIError{Code: "IncorrectKeyException"}: exitRejected,
		&smithy.GenericAPIError{Code: "ThrottlingException"}:   exitUnavailable,
		&net.OpError{Op: "dial", Err: io.EOF}:                  exitUnavailable,
		context.DeadlineExceeded:                               exitUnavailable,
		status.Error(codes.Unavailable, ""):                    exitUnavailable,
		status.Error(codes.Unauthenticated, ""):                exitDenied,
		io.EOF:                                                 1,
	} {
		if got := exitStatus(fmt.Errorf("call: %w", err)); got != want {
			t.Errorf("%v: status %d, want %d", err, got, want)
		}
	}
}
