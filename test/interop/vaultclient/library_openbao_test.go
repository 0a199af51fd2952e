//go:build openbao

package vaultclient

import "github.com/openbao/openbao/api/v2"

// The types of OpenBao's library.
type (
	client        = api.Client
	secret        = api.Secret
	initRequest   = api.InitRequest
	tokenRequest  = api.TokenCreateRequest
	responseError = api.ResponseError
	watcherInput  = api.LifetimeWatcherInput
	watcher       = api.LifetimeWatcher

	rekeyRequest       = api.RotateInitRequest
	rekeyStatus        = api.RotateStatusResponse
	rekeyUpdate        = api.RotateUpdateResponse
	verificationStatus = api.RotateVerificationStatusResponse
	verificationUpdate = api.RotateVerificationUpdateResponse
	rootStatus         = api.GenerateRootStatusResponse
)

// Error handling modes of a watcher.
const (
	errorOnErrors = api.RenewBehaviorErrorOnErrors
	ignoreErrors  = api.RenewBehaviorIgnoreErrors
)

// newClient returns a client that never retries. Any address, token or namespace set in the
// environment is ignored.
func newClient(address, token string) (*client, error) {
	config := api.DefaultConfig()
	if config.Error != nil {
		return nil, config.Error
	}
	config.Address, config.MaxRetries = address, 0
	c, err := api.NewClient(config)
	if err != nil {
		return nil, err
	}
	c.ClearNamespace()
	c.SetToken(token)
	return c, nil
}
