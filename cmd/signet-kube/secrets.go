//go:build linux || darwin

package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	kms "k8s.io/kms/apis/v2"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

// A keyID names one version of a key. kube-apiserver stores it with every Secret, so its text is a
// stored format. The time tells versions apart that have the same number in two clusters, or before
// and after a rebuild.
type keyID struct {
	key     keyName
	version int
	created int64 // Unix seconds
}

func (id keyID) String() string {
	return fmt.Sprintf("signet:v%d:%d:%s", id.version, id.created, id.key)
}

func parseKeyID(text string) (id keyID, ok bool) {
	var key string
	_, err := fmt.Sscanf(text, "signet:v%d:%d:%s", &id.version, &id.created, &key)
	i := strings.LastIndexByte(key, '/')
	if err != nil || i < 0 {
		return keyID{}, false
	}
	id.key = keyName{key[:i], key[i+1:]}
	return id, id.String() == text
}

// secrets serves KMS v2 (KEP-3299).
type secrets struct {
	kms.UnimplementedKeyManagementServiceServer
	config *config
	signet *client.Client
	state  stateDir
	log    hclog.Logger

	key      *watcher[keyID]                // Signet's default version
	reported atomic.Pointer[reading[keyID]] // the id of the last Status, and why it is not yet the default version
	lost     atomic.Pointer[keyID]          // a reported version that Signet no longer has
	// withdrawn is the reported version if Signet's last answer showed that it does not decrypt. An outage doesn't clear it.
	withdrawn atomic.Pointer[keyID]

	turn    sync.Mutex // held by Status, also while it waits for Signet
	history []keyID    // all ids that were reported, oldest first
}

func newSecrets(c *config, signet *client.Client, state stateDir, log hclog.Logger) (_ *secrets, err error) {
	s := &secrets{config: c, signet: signet, state: state, log: log.With("key", c.encryptionKey.String())}
	s.key = newWatcher(c.encryptionKey, s.log, s.load)
	if s.history, err = state.readKeyIDs(); err != nil {
		return nil, err
	}
	s.reported.Store(&reading[keyID]{})
	if n := len(s.history); n > 0 {
		s.reported.Store(&reading[keyID]{value: s.history[n-1]})
	}
	return s, nil
}

// cipherVersions is how many versions of the encryption key one read returns.
const cipherVersions = 100

// load returns the id of the key's default version, and notes whether the reported one still exists and decrypts.
func (s *secrets) load(ctx context.Context) (keyID, error) {
	key, reported := s.config.encryptionKey, s.reported.Load().value
	data, err := readKey(ctx, s.signet.Transit(key.mount), key, cipherVersions)
	if reported.key == key && (isMissingKey(err) || err == nil && reported.isWithdrawnIn(data)) {
		s.withdrawn.Store(&reported)
	} else if err == nil {
		s.withdrawn.Store(nil)
	}
	if err != nil {
		return keyID{}, err
	}
	id, err := defaultID(data, key)
	if reported.key == key && reported.isLostIn(data) {
		if s.lost.Swap(&reported) == nil {
			s.log.Error(lossOf(reported).Error())
		}
		if err != nil {
			err = lossOf(reported)
		}
	}
	return id, err
}

// isLostIn reports whether a key lacks the version although nobody has trimmed or destroyed it.
func (id keyID) isLostIn(data *wire.KeyData) bool {
	number := strconv.Itoa(id.version)
	version, found := data.Keys[number]
	return id.version > data.LatestVersion || data.VersionInfo[number].Lost || found && version.CreationTime.Unix() != id.created
}

// isWithdrawnIn reports whether Signet would refuse to decrypt with the version.
func (id keyID) isWithdrawnIn(data *wire.KeyData) bool {
	state := data.VersionStates[strconv.Itoa(id.version)]
	return id.isLostIn(data) || id.version < max(data.MinDecryptionVersion, data.MinAvailableVersion) ||
		state == wire.StateSuspended || state == wire.StateCompromised || state == wire.StateDestroyed
}

func lossOf(id keyID) error {
	return fmt.Errorf("don't restart any API server: Signet has lost version %d of the key %s, "+
		"so the Secrets that it encrypted exist only in the API servers' caches; enable and rotate the key, "+
		"rewrite all Secrets, and then restart signet-kube", id.version, id.key)
}

// defaultID returns the id of the key's default version, if that can protect Secrets.
func defaultID(data *wire.KeyData, key keyName) (keyID, error) {
	number := strconv.Itoa(data.DefaultVersion)
	version, found := data.Keys[number]
	switch {
	case !data.SupportsEncryption || data.SupportsSigning || data.Derived:
		return keyID{}, fmt.Errorf("the key %s can't encrypt Secrets; "+
			"use a symmetric encryption key that isn't derived, such as one of type %s", key, wire.KeyAES256GCM)
	case !found || data.VersionStates[number] != "":
		return keyID{}, fmt.Errorf("version %s of the key %s is %s: rotate the key", number, key, cmp.Or(data.VersionStates[number], "missing"))
	}
	return keyID{key, data.DefaultVersion, version.CreationTime.Unix()}, nil
}

// health returns the version that encrypts, and any failure at once, without the grace period.
func (s *secrets) health() keyHealth {
	read, reported := s.key.last(), s.reported.Load()
	h := keyHealth{version: cmp.Or(reported.value.version, read.value.version), read: read.at, err: read.err}
	if h.err == nil && read.value != reported.value {
		h.err = reported.err
	}
	if lost := s.lost.Load(); lost != nil { // also after a rotation: nothing tells when the Secrets have been rewritten
		h.err = lossOf(*lost)
	}
	return h
}

// Status reports the key id. During a failure it stays "ok" for the grace period, with the last id,
// because anything else takes kube-apiserver out of its load balancer.
//
// kube-apiserver keeps writing Secrets under every key ID that Status returns, whatever Healthz says. So after the
// grace period, Status returns an error instead of a withdrawn version's ID. Writes stop within three minutes.
func (s *secrets) Status(ctx context.Context, _ *kms.StatusRequest) (*kms.StatusResponse, error) {
	r := s.advance(ctx)
	out := &kms.StatusResponse{Version: "v2", Healthz: "ok", KeyId: r.value.String()}
	switch {
	case r.value == keyID{}:
		return nil, r.err
	case r.err != nil && time.Since(r.since) >= s.config.grace:
		if id := s.withdrawn.Load(); id != nil && *id == r.value {
			return nil, fmt.Errorf("writes of Secrets are stopped, because Signet no longer decrypts with the key ID %s: %w", id, r.err)
		}
		out.Healthz = r.err.Error()
	}
	return out, nil
}

// advance makes Signet's default version the reported one if it can. It returns the reported one, and
// what is in the way.
func (s *secrets) advance(ctx context.Context) *reading[keyID] {
	s.turn.Lock()
	defer s.turn.Unlock()
	read, old := s.key.last(), s.reported.Load()
	if read.at.IsZero() {
		read = s.key.refresh(ctx)
	}
	if read.err != nil {
		return &reading[keyID]{value: old.value, err: read.err, since: cmp.Or(old.since, read.since)}
	}
	next := &reading[keyID]{value: read.value}
	if read.value != old.value {
		if err := s.adopt(ctx, read.value); err != nil {
			next = &reading[keyID]{value: old.value, err: err, since: cmp.Or(old.since, time.Now())}
			s.log.Error("can't switch to the new key ID; keeping the current one", "error", err)
		}
	}
	s.reported.Store(next)
	return next
}

// adopt adds id to the history. kube-apiserver answers a new id with an Encrypt, and is not ready if
// that fails, so the version must have worked a moment ago.
func (s *secrets) adopt(ctx context.Context, id keyID) error {
	last := s.reported.Load().value
	if slices.Contains(s.history, id) || id.key == last.key && id.version < last.version && id.created <= last.created {
		return fmt.Errorf("the key ID would go back from %s to %s, which can happen after restoring an old backup; "+
			"rotate the key, then rewrite all Secrets before kube-apiserver restarts", last, id)
	}
	if _, err := encrypt(ctx, s.signet, id, []byte(probeText)); err != nil {
		return err
	}
	history := append(slices.Clip(s.history), id)
	if err := s.state.writeKeyIDs(history); err != nil { // after a restart the id could go back
		return fmt.Errorf("the new key ID cannot be saved: %w", err)
	}
	s.history = history
	s.log.Info("encrypting", "key_id", id.String())
	return nil
}

// Encrypt uses the version that Status last reported, since kube-apiserver demands the same id of both.
func (s *secrets) Encrypt(ctx context.Context, req *kms.EncryptRequest) (*kms.EncryptResponse, error) {
	r := s.reported.Load()
	if r.value == (keyID{}) {
		if r = s.advance(ctx); r.value == (keyID{}) {
			return nil, r.err
		}
	}
	ciphertext, err := encrypt(ctx, s.signet, r.value, req.GetPlaintext())
	if err != nil {
		return nil, err
	}
	return &kms.EncryptResponse{Ciphertext: []byte(ciphertext), KeyId: r.value.String()}, nil
}

// Decrypt uses the key that the id names, so that --encryption-key can change. If that fails it uses the
// configured key, so that the key's mount can move.
func (s *secrets) Decrypt(ctx context.Context, req *kms.DecryptRequest) (*kms.DecryptResponse, error) {
	id, ok := parseKeyID(req.GetKeyId())
	if !ok {
		return nil, errors.New("can't decrypt data whose key ID isn't from signet-kube; " +
			"another KMS plugin encrypted it under the same provider name")
	}
	plaintext, err := decrypt(ctx, s.signet, id.key, string(req.GetCiphertext()))
	if err != nil && id.key != s.config.encryptionKey {
		if moved, movedErr := decrypt(ctx, s.signet, s.config.encryptionKey, string(req.GetCiphertext())); movedErr == nil {
			plaintext, err = moved, nil
		}
	}
	if err != nil {
		return nil, err
	}
	return &kms.DecryptResponse{Plaintext: plaintext}, nil
}

// probeText is encrypted to learn whether a version works.
const probeText = "signet-kube"

// encrypt returns only a ciphertext that it could decrypt again. kube-apiserver first decrypts after its
// next start, which is too late to learn that a policy forbids it.
func encrypt(ctx context.Context, signet *client.Client, id keyID, plaintext []byte) (string, error) {
	out, err := signet.Transit(id.key.mount).Encrypt(ctx, id.key.name, wire.EncryptRequest{Plaintext: wire.BytesOf(plaintext), KeyVersion: wire.IntOf(id.version)})
	if err != nil {
		return "", explain(err)
	}
	again, err := decrypt(ctx, signet, id.key, out.Ciphertext)
	if err == nil && !bytes.Equal(again, plaintext) {
		err = fmt.Errorf("the key %s does not decrypt what it encrypted", id.key)
	}
	return out.Ciphertext, err
}

func decrypt(ctx context.Context, signet *client.Client, key keyName, ciphertext string) ([]byte, error) {
	plaintext, err := signet.Transit(key.mount).Decrypt(ctx, key.name, wire.DecryptRequest{Ciphertext: ciphertext})
	return plaintext, explain(err)
}
