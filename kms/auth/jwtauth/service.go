package jwtauth

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/auth/internal/derived"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/keysource"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/outbound"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// Service serves the mounts of one type, jwt or oidc. It is safe for concurrent use.
type Service struct {
	*external.Method
	node  *node.Node
	auth  *auth.Service
	rules derived.Cache[authstate.JWTRule, *rule]

	issuers sync.Map // *authstate.JWTConfig → func() *issuer; a write of the settings changes the key
}

// New returns the method of the type typ, which is mounts.JWTMount or mounts.OIDCMount.
func New(n *node.Node, logins *auth.Service, typ string) *Service {
	return &Service{Method: external.New(n, logins, typ, "role"), node: n, auth: logins}
}

// issuer is what a node holds for one version of a mount's settings.
type issuer struct {
	keys *keysource.Source
	// client redeems codes. It is not the one that fetches keys, which callbacks could otherwise crowd out.
	client *outbound.Client
	err    error // why this node cannot use the settings, as when its configuration forbids loopback
	made   time.Time
}

func (s *Service) newIssuer(config *authstate.JWTConfig) *issuer {
	settings := keysource.Settings{
		Pasted: config.Keys, Discovery: keysource.Server{URL: config.DiscoveryURL, CA: config.DiscoveryCA}, Issuer: config.Issuer,
	}
	for _, set := range config.JWKS {
		settings.JWKS = append(settings.JWKS, keysource.Server(set))
	}
	for _, alg := range config.Algs {
		settings.Algs = append(settings.Algs, jose.Alg(alg))
	}
	i, policy := &issuer{made: clock.Now()}, s.node.Config.Outbound()
	if i.client, i.err = outbound.New(policy, config.DiscoveryCA); i.err == nil {
		i.keys, i.err = keysource.New(policy, settings)
	}
	return i
}

func (i *issuer) close() {
	if i.err == nil {
		i.keys.Close()
		i.client.Close()
	}
}

func (s *Service) issuer(config *authstate.JWTConfig) *issuer {
	get, ok := s.issuers.Load(config)
	if !ok {
		get, _ = s.issuers.LoadOrStore(config, sync.OnceValue(func() *issuer { return s.newIssuer(config) }))
	}
	return get.(func() *issuer)()
}

// configured returns the settings of the service's mounts, with the name of each mount. A sealed node has none.
func (s *Service) configured() map[*authstate.JWTConfig]string {
	found := map[*authstate.JWTConfig]string{}
	if v := s.node.Replica.View(); v != nil {
		for _, m := range v.Mounts().All() {
			if m.Type == s.Type() && v.ExternalConfig(m) != nil {
				found[v.ExternalConfig(m).JWT] = m.Name()
			}
		}
	}
	return found
}

// Run keeps the keys of every mount fresh until ctx ends, so that a node has them before its first
// login and before an issuer's outage. It drops those whose mount or settings have gone.
func (s *Service) Run(ctx context.Context) {
	for stopped := false; !stopped; {
		clock.Sleep(ctx, 2*time.Second)
		stopped = ctx.Err() != nil
		// Collect first: what a login adds for settings that are newer than current must not be dropped.
		held := maps.Collect(s.issuers.Range)
		var current map[*authstate.JWTConfig]string
		if !stopped {
			current = s.configured()
		}
		for config, get := range held {
			if current[config.(*authstate.JWTConfig)] == "" {
				s.issuers.Delete(config)
				get.(func() *issuer)().close()
			}
		}
		for config := range current {
			if i := s.issuer(config); i.err == nil {
				i.keys.Refresh()
			}
		}
	}
}

// KeyFailures returns the mounts whose keys this node cannot fetch, by name.
func (s *Service) KeyFailures() map[string]*keysource.Failure {
	found := map[string]*keysource.Failure{}
	for config, mount := range s.configured() {
		if i := s.issuer(config); i.err != nil {
			found[mount] = &keysource.Failure{Err: i.err, Since: i.made}
		} else if failure := i.keys.Failure(); failure != nil {
			found[mount] = failure
		}
	}
	return found
}
