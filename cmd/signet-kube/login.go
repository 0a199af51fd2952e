//go:build linux || darwin

package main

import (
	"cmp"
	"errors"
	"math"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/client"
)

// connect returns a client that logs in when it is first used. It never takes SIGNET_TOKEN or a stored
// token, with which an operator's --check would pass where the service fails.
func connect(c *config, log hclog.Logger) (*client.Client, error) {
	settings := client.FromEnvironment()
	if len(settings.Addresses) == 0 {
		return nil, errors.New("set SIGNET_ADDR to the addresses of all Signet nodes, with commas between them")
	}
	var warned sync.Map // a warning would otherwise come with every token
	settings.Warn = func(warning string) {
		if _, seen := warned.LoadOrStore(warning, nil); !seen {
			log.Warn(warning)
		}
	}
	// Retry for as long as kube-apiserver waits, also if the one address is a load balancer's.
	settings.Retry = client.Retry{Attempts: math.MaxInt, MaxWait: time.Second}

	login, err := chooseLogin(c, settings.ClientCert != "")
	if err != nil {
		return nil, err
	}
	settings.Token, err = login.TokenSource()
	if err != nil {
		return nil, err
	}
	return client.New(settings)
}

// chooseLogin returns the login that the flags and the environment describe. Each flag overrides its variable.
func chooseLogin(c *config, hasCertificate bool) (client.LoginSettings, error) {
	login := client.LoginFromEnvironment()
	login.RoleIDFile = cmp.Or(c.roleIDFile, login.RoleIDFile)
	login.SecretIDFile = cmp.Or(c.secretIDFile, login.SecretIDFile)

	hasFlags := c.roleIDFile != "" || c.secretIDFile != ""
	switch {
	case login.Method == "approle", login.Method == "" && login.RoleIDFile != "":
		login.Method = "approle"
	case hasCertificate && !hasFlags && cmp.Or(login.Method, "cert") == "cert":
		login.Method = "cert"
	default:
		return login, errors.New("no credentials are configured; set SIGNET_ROLE_ID_FILE and SIGNET_SECRET_ID_FILE, " +
			"or SIGNET_CLIENT_CERT and SIGNET_CLIENT_KEY (signet-kube doesn't support tokens, and " +
			"SIGNET_AUTH_METHOD must be unset or name the method of those credentials)")
	}
	return login, nil
}
