//go:build linux || darwin

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
)

// connect returns a client that logs in when it is first used. It never takes SIGNET_TOKEN or a stored
// token, with which an operator's --check would pass where the service fails.
func connect(c *config, log hclog.Logger) (*client.Client, error) {
	settings, login := client.FromEnvironment(), client.LoginFromEnvironment()
	if len(settings.Addresses) == 0 {
		return nil, errors.New("set SIGNET_ADDR to the addresses of all Signet nodes, with commas between them")
	}
	var warned sync.Map // a warning would otherwise come with every token
	warn := func(warning string) {
		if _, seen := warned.LoadOrStore(warning, nil); !seen {
			log.Warn(warning)
		}
	}
	settings.Warn = func(warning string) { warn("Signet warns: " + warning) }
	// Retry for as long as kube-apiserver waits, also if the one address is a load balancer's.
	settings.Retry = client.Retry{Attempts: math.MaxInt, MaxWait: time.Second}
	var source client.TokenSource
	settings.Token = func(ctx context.Context) (client.Secret, error) { return source(ctx) }
	signet, err := client.New(settings)
	if err != nil {
		return nil, err
	}
	switch {
	case c.roleIDFile != "" && (login.Method == "" || login.Method == "approle"):
		source, err = appRoleSource(signet.AppRoleAt(cmp.Or(login.Mount, "approle")), c, warn)
	case c.roleIDFile == "" && settings.ClientCert != "" && (login.Method == "" || login.Method == "cert"):
		source = signet.CertAuth(login.Mount).TokenSource(login.Role)
	default:
		err = errors.New("no login: set SIGNET_CLIENT_CERT and SIGNET_CLIENT_KEY, or give --role-id-file and --secret-id-file; tokens and other values of SIGNET_AUTH_METHOD are not used")
	}
	return signet, err
}

// appRoleSource logs in with the ids that are in the files at the time, so that they can be replaced.
func appRoleSource(method client.AppRole, c *config, warn func(string)) (client.TokenSource, error) {
	var (
		mu               sync.Mutex
		roleID, secretID client.Secret // those of source
		source           client.TokenSource
	)
	current := func() (client.TokenSource, error) {
		role, roleErr := readID(c.roleIDFile, "role_id", false)
		secret, secretErr := readID(c.secretIDFile, "secret_id", true)
		err := errors.Join(roleErr, secretErr)
		mu.Lock()
		defer mu.Unlock()
		if err == nil && (role.Reveal() != roleID.Reveal() || secret.Reveal() != secretID.Reveal()) {
			roleID, secretID, source = role, secret, method.TokenSource(role.Reveal(), secret)
		}
		return source, err
	}
	_, err := current()
	return func(ctx context.Context) (client.Secret, error) {
		source, unread := current() // while a file is being replaced, the last ids serve
		token, err := source(ctx)
		switch {
		case unread != nil && err != nil:
			err = fmt.Errorf("%v; with the former ids: %w", unread, err)
		case unread != nil:
			warn(fmt.Sprint("the former ids stay in use: ", unread))
		}
		return token, err
	}, err
}

// readID returns the id in a file, which may also hold the whole output of the command that made it.
// Without a path the id is zero.
func readID(path, label string, private bool) (id client.Secret, err error) {
	if path == "" {
		return id, nil
	}
	f, err := os.Open(path)
	if err != nil {
		// The path is not quoted, since it may be the id itself.
		return id, fmt.Errorf("cannot open the file with the %s: %w", label, errors.Unwrap(err))
	}
	defer f.Close()
	info, err := f.Stat()
	if err == nil && private {
		err = savedtext.CheckPrivate(path, info)
	}
	if err != nil {
		return id, err
	}
	text, err := io.ReadAll(io.LimitReader(f, 16<<10))
	if err == nil {
		text, err = savedtext.Decode(text)
	}
	if err != nil {
		return id, fmt.Errorf("%s: %w", path, err)
	}
	text = savedtext.Pasted(text)
	ids := savedtext.Labelled(string(text), label)
	if members := map[string]any{}; json.Unmarshal(text, &members) == nil {
		member, _ := members[label].(string)
		ids = strings.Fields(member)
	} else if ids == nil {
		ids = strings.Fields(savedtext.Secret(string(text)))
	}
	if len(ids) != 1 {
		return id, fmt.Errorf("%s must hold one %s, and nothing else", path, label)
	}
	return wire.SecretOf(ids[0]), nil
}
