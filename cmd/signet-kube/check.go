//go:build linux || darwin

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/signet-kms/signet/client"
)

// check does with each key what the sockets would, and prints the result. It touches no directory, so it
// can run beside the service.
func check(ctx context.Context, c *config, signet *client.Client, out io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	var errs []error
	if c.signingKey != (keyName{}) {
		errs = append(errs, checkSigning(ctx, c, signet.Transit(c.signingKey.mount), out))
		if errors.Is(errs[0], client.ErrUnavailable) {
			return errs[0]
		}
	}
	if c.encryptionKey != (keyName{}) {
		errs = append(errs, checkEncryption(ctx, c, signet, out))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return checkAddresses(ctx, out)
}

// checkAddresses warns of each address that does not answer, which otherwise shows only when it is needed.
func checkAddresses(ctx context.Context, out io.Writer) error {
	settings := client.FromEnvironment()
	for _, address := range settings.Addresses {
		settings.Addresses, settings.Retry = []string{address}, client.Retry{Attempts: 1}
		node, err := client.New(settings)
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*time.Second)
		if _, err := node.Sys().Health(ctx); err != nil {
			fmt.Fprintf(out, "warning: %s of SIGNET_ADDR cannot be used: %v\n", address, err)
		}
		cancel()
		node.Close()
	}
	return nil
}

func checkSigning(ctx context.Context, c *config, transit client.Transit, out io.Writer) error {
	key, err := readSigningKey(ctx, transit, c)
	if err != nil {
		return explain(err)
	}
	now := time.Now()
	v := c.schedule().signer(key, now)
	if err := key.check(v, c); err != nil {
		return err
	}
	// A token that has expired, and names no service account.
	if _, err := sign(ctx, transit, c.signingKey, v, []byte(`{"sub":"signet-kube --check","exp":1}`)); err != nil {
		return err
	}
	alg, _, _ := v.alg()
	published := keySet{versions: c.schedule().published(key, now), withdrawn: key.withdrawn(c.publicKeys, nil)}
	if warning := published.leftOut(c); warning != "" {
		fmt.Fprintln(out, "warning:", warning)
	}
	_, err = fmt.Fprintf(out, "signing: ok, version %d of %s, %s with kid %s; published: %s\n", v.number, c.signingKey, alg, v.kid(), kids(published.keys(c)))
	return err
}

func checkEncryption(ctx context.Context, c *config, signet *client.Client, out io.Writer) error {
	data, err := readKey(ctx, signet.Transit(c.encryptionKey.mount), c.encryptionKey, cipherVersions)
	if err != nil {
		return explain(err)
	}
	id, err := defaultID(data, c.encryptionKey)
	if err != nil {
		return err
	}
	if _, err := encrypt(ctx, signet, id, []byte(probeText)); err != nil {
		return err
	}
	_, err = fmt.Fprintf(out, "encryption: ok, version %d of %s, with key id %s\n", id.version, id.key, id)
	return err
}
