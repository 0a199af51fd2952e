//go:build linux || darwin

package main

import (
	"cmp"
	"context"
	"errors"
	"math"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/cmd/internal/service"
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
		source, err = service.AppRoleSource(signet.AppRoleAt(cmp.Or(login.Mount, "approle")), c.roleIDFile, c.secretIDFile, warn)
	case c.roleIDFile == "" && settings.ClientCert != "" && (login.Method == "" || login.Method == "cert"):
		source = signet.CertAuth(login.Mount).TokenSource(login.Role)
	default:
		err = errors.New("no credentials are configured; set SIGNET_CLIENT_CERT and SIGNET_CLIENT_KEY, " +
			"or pass --role-id-file and --secret-id-file (signet-kube doesn't support tokens or other values of " +
			"SIGNET_AUTH_METHOD)")
	}
	return signet, err
}
