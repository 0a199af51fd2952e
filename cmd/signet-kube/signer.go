//go:build linux || darwin

package main

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/timestamppb"
	externaljwt "k8s.io/externaljwt/apis/v1"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
)

// signer serves ExternalJWTSigner (KEP-740).
type signer struct {
	externaljwt.UnimplementedExternalJWTSignerServer
	config  *config
	transit client.Transit
	state   stateDir
	log     hclog.Logger

	key       *watcher[*signingKey]
	published atomic.Pointer[keySet] // its time is zero until the key, or the saved keys, have been read
}

// A keySet is what FetchKeys answers.
type keySet struct {
	versions  []publicKey             // the published versions of Signet's key
	withdrawn []publicKey             // keys of --public-key-file that Signet has withdrawn
	at        time.Time               // when Signet confirmed it
	appeared  map[publicKey]time.Time // see keyVersion.appeared
	unsaved   error                   // why the state directory lacks it
}

// keys returns the versions, and then the keys of --public-key-file.
func (set *keySet) keys(c *config) []publicKey {
	keys := slices.Clone(set.versions)
	for _, key := range c.publicKeys {
		if !slices.Contains(keys, key) && !slices.Contains(set.withdrawn, key) {
			keys = append(keys, key)
		}
	}
	return keys
}

// leftOut returns a warning if a key of --public-key-file is not published.
func (set *keySet) leftOut(c *config) string {
	keys := slices.DeleteFunc(slices.Clone(c.publicKeys), func(k publicKey) bool { return !slices.Contains(set.withdrawn, k) })
	if len(keys) == 0 {
		return ""
	}
	return fmt.Sprintf("the kid %s of --public-key-file is not published, since its version is compromised, suspended, destroyed or below min_decryption_version", kids(keys))
}

func newSigner(c *config, signet *client.Client, state stateDir, log hclog.Logger) (_ *signer, err error) {
	s := &signer{config: c, transit: signet.Transit(c.signingKey.mount), state: state, log: log.With("key", c.signingKey.String())}
	s.key = newWatcher(c.signingKey, s.log, s.load)
	saved := &keySet{}
	if saved.withdrawn, _, err = state.readKeys(withdrawnFile); err != nil {
		return nil, fmt.Errorf("%w; delete that file, and remove every --public-key-file whose key has leaked", err)
	}
	if saved.versions, saved.at, err = state.readKeys(publicKeysFile); err != nil {
		s.log.Warn("ignoring the saved public keys", "error", err)
	}
	s.published.Store(saved)
	return s, nil
}

// load reads the key and publishes its versions. So no version signs before FetchKeys has it.
func (s *signer) load(ctx context.Context) (*signingKey, error) {
	now := time.Now()
	key, err := readSigningKey(ctx, s.transit, s.config)
	if err != nil {
		return nil, err
	}
	old := s.published.Load()
	set := &keySet{
		versions: s.config.schedule().published(key, now), withdrawn: key.withdrawn(s.config.publicKeys, old.withdrawn),
		at: now, appeared: map[publicKey]time.Time{},
	}
	before := old.keys(s.config)
	for i := range key.versions {
		v := &key.versions[i]
		v.appeared = old.appeared[v.publicKey]
		if !old.at.IsZero() && !slices.Contains(before, v.publicKey) && slices.Contains(set.versions, v.publicKey) {
			v.appeared = time.Now()
		}
		set.appeared[v.publicKey] = v.appeared
	}
	if err := s.state.writeKeySet(set); err != nil {
		if set.unsaved = fmt.Errorf("tokens are signed, but the public keys cannot be saved: %w", err); old.unsaved == nil {
			s.log.Error(set.unsaved.Error())
		}
	}
	if s.published.Store(set); old.at.IsZero() || !slices.Equal(before, set.keys(s.config)) {
		s.log.Info("publishing", "kids", kids(set.keys(s.config)))
		if warning := set.leftOut(s.config); warning != "" {
			s.log.Warn(warning)
		}
	}
	return key, nil
}

func readSigningKey(ctx context.Context, transit client.Transit, c *config) (*signingKey, error) {
	data, err := readKey(ctx, transit, c.signingKey, maxVersions)
	if err != nil {
		return nil, err
	}
	return parseSigningKey(data)
}

func kids(keys []publicKey) string {
	var kids []string
	for _, k := range keys {
		kids = append(kids, k.kid())
	}
	return strings.Join(kids, ",")
}

// health returns the version that signs, or why none does.
func (s *signer) health() keyHealth {
	r := s.key.last()
	h := keyHealth{read: r.at, err: r.err}
	if r.value != nil {
		v := s.config.schedule().signer(r.value, time.Now())
		if h.version = v.number; h.err == nil {
			h.err = cmp.Or(r.value.check(v, s.config), s.published.Load().unsaved)
		}
	}
	return h
}

// check returns what an operator has to mend about the key, whose version v signs.
func (k *signingKey) check(v *keyVersion, c *config) error {
	if newest := k.versions[0]; !v.signs && newest.pending {
		return fmt.Errorf("version %d of the key %s cannot sign, and version %d is pending: activate it with 'signet key state'",
			v.number, c.signingKey, newest.number)
	}
	if !v.signs {
		return fmt.Errorf("version %d of the key %s cannot sign: rotate the key", v.number, c.signingKey)
	}
	if oldest := k.versions[len(k.versions)-1]; len(k.versions) == maxVersions && time.Since(oldest.created) < c.maxLifetime {
		return fmt.Errorf("more than %d versions of the key %s may have unexpired tokens, "+
			"so the oldest versions aren't published; rotate the key less often, or lower --max-token-lifetime",
			maxVersions, c.signingKey)
	}
	return nil
}

// Metadata needs no answer from Signet, so that kube-apiserver starts without one.
func (s *signer) Metadata(context.Context, *externaljwt.MetadataRequest) (*externaljwt.MetadataResponse, error) {
	return &externaljwt.MetadataResponse{MaxTokenExpirationSeconds: int64(s.config.maxLifetime / time.Second)}, nil
}

// FetchKeys answers from the cache, since kube-apiserver calls it for every unknown kid that anybody
// sends. With an empty cache it waits, since an error at its start makes kube-apiserver exit.
func (s *signer) FetchKeys(ctx context.Context, _ *externaljwt.FetchKeysRequest) (*externaljwt.FetchKeysResponse, error) {
	set := s.published.Load()
	for ; set.at.IsZero() && ctx.Err() == nil; set = s.published.Load() {
		sleep(ctx, 100*time.Millisecond)
	}
	keys := set.keys(s.config)
	switch {
	case set.at.IsZero():
		return nil, cmp.Or(s.key.last().err, ctx.Err())
	case len(keys) == 0:
		return nil, fmt.Errorf("no version of the key %s can verify tokens, "+
			"so kube-apiserver keeps using its cached keys; rotate the key", s.config.signingKey)
	}
	out := &externaljwt.FetchKeysResponse{DataTimestamp: timestamppb.New(set.at), RefreshHintSeconds: int64(s.config.refresh / time.Second)}
	for _, k := range keys {
		out.Keys = append(out.Keys, &externaljwt.Key{KeyId: k.kid(), Key: []byte(k)})
	}
	return out, nil
}

// Sign returns the header and the signature for the claims.
func (s *signer) Sign(ctx context.Context, req *externaljwt.SignJWTRequest) (out *externaljwt.SignJWTResponse, err error) {
	payload, err := base64.RawURLEncoding.Strict().DecodeString(req.GetClaims())
	if err == nil {
		err = s.checkClaims(payload)
	}
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, "can't sign the token's claims: "+err.Error())
	}
	// A refusal may mean that the version was withdrawn, or the login's token: read the key and try again.
	for _, maxAge := range []time.Duration{2 * s.config.refresh, 0} {
		key, failure := s.key.fresh(ctx, maxAge)
		if failure == nil {
			if out, failure = sign(ctx, s.transit, s.config.signingKey, s.config.schedule().signer(key, time.Now()), payload); failure == nil {
				return out, nil
			}
		}
		if err == nil || ctx.Err() == nil {
			err = failure
		}
	}
	return nil, err
}

// checkClaims refuses a token that could outlive the publication of its key.
func (s *signer) checkClaims(payload []byte) error {
	claims, err := jose.ParseClaims(payload)
	if err != nil {
		return errors.New("they must be valid JWT claims that include exp")
	}
	if claims.Expires.Unix() > time.Now().Add(s.config.maxLifetime+time.Minute).Unix() {
		return errors.New("the token would outlive --max-token-lifetime; restart kube-apiserver, which reads that setting only at its start")
	}
	return nil
}

// sign has Signet sign a payload, and verifies the result, because kube-apiserver does not.
func sign(ctx context.Context, transit client.Transit, key keyName, v *keyVersion, payload []byte) (*externaljwt.SignJWTResponse, error) {
	alg, hash, err := v.alg()
	if err != nil {
		return nil, fmt.Errorf("version %d of the key %s cannot sign: rotate the key", v.number, key)
	}
	header := jose.NewProtected(alg, v.kid(), "JWT", "")
	input := header.AppendSigningInput(nil, payload)
	req := wire.SignRequest{
		SignOptions: wire.SignOptions{HashAlgorithm: hash, MarshalingAlgorithm: wire.MarshalingJWS},
		Input:       wire.BytesOf(input), KeyVersion: wire.IntOf(v.number),
		AuditClaims: wire.StringList{"sub", "aud", "exp", "jti", "kubernetes.io"},
	}
	if alg == jose.RS256 {
		req.SignatureAlgorithm = wire.PaddingPKCS1v15
	}
	signed, err := transit.Sign(ctx, key.name, req)
	if err != nil {
		return nil, explain(err)
	}
	signature := signed.Signature[strings.LastIndexByte(signed.Signature, ':')+1:]
	if !v.madeSignatureOf(string(input) + "." + signature) {
		return nil, fmt.Errorf("the signature does not match the published key of version %d of %s", v.number, key)
	}
	return &externaljwt.SignJWTResponse{Header: header.Segment(), Signature: signature}, nil
}
