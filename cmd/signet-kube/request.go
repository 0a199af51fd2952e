//go:build linux || darwin

package main

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

// readKey returns a key with its newest versions.
func readKey(ctx context.Context, transit client.Transit, key keyName, versions int) (*wire.KeyData, error) {
	data, err := transit.ReadKeyNewest(ctx, key.name, versions)
	if isMissingKey(err) {
		err = fmt.Errorf("there is no key %s: %w", key, err)
	}
	return &data, err
}

// isMissingKey reports whether the read of a key, rather than the login before it, found nothing. A 404 that doesn't
// come from Signet is an outage, because some proxies respond with it while they have no backend.
func isMissingKey(err error) bool {
	refusal, ok := errors.AsType[*client.Error](err)
	return ok && errors.Is(err, client.ErrNotFound) && !errors.Is(err, client.ErrBadAnswer) && refusal.Method == "GET"
}

// explain puts the cause of a failed request first, since kube-apiserver's messages are long already.
func explain(err error) error {
	_, unknownCA := errors.AsType[x509.UnknownAuthorityError](err)
	switch {
	case err == nil:
		return nil
	case unknownCA:
		return fmt.Errorf("set SIGNET_CACERT to the file with the CA certificate of the Signet nodes: %w", err)
	case strings.Contains(err.Error(), "HTTP request to an HTTPS server"): // net/http's refusal, which has no code
		return fmt.Errorf("the server requires TLS, so use https:// in SIGNET_ADDR: %w", err)
	case errors.Is(err, client.ErrSealed):
		return fmt.Errorf("can't use the key because Signet is sealed; run 'signet operator unseal': %w", err)
	case errors.Is(err, client.ErrUnavailable):
		return fmt.Errorf("no Signet node is available: %w", err)
	case errors.Is(err, client.ErrPermissionDenied) && !errors.Is(err, client.ErrInvalidToken):
		return fmt.Errorf("access was denied, so check the key's name and the policies of signet-kube's role: %w", err)
	}
	return err
}

// kindOf returns a text that is the same for failures with the same cause. Messages differ in request id and node.
func kindOf(err error) string {
	if refusal, ok := errors.AsType[*client.Error](err); ok {
		return fmt.Sprint(refusal.Path, refusal.Status, refusal.Code)
	}
	if errors.Is(err, client.ErrUnavailable) {
		return "unavailable"
	}
	return err.Error()
}
