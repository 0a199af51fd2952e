//go:build linux || darwin

package main

import (
	"encoding/pem"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// maxVersions is how many versions of the signing key one read returns.
const maxVersions = 1000

// A keyVersion is one version of the signing key.
type keyVersion struct {
	publicKey
	number             int
	created, activated time.Time // activated is zero if it never was, or if the server does not tell
	appeared           time.Time // when this plugin began to publish it; zero if that was before its start
	verifies, signs    bool      // whether Signet allows it
	pending            bool
}

// signingKey holds the versions of the signing key, newest first.
type signingKey struct {
	versions []keyVersion
	current  int // index of Signet's default version; those before it have never signed
}

func parseSigningKey(data *wire.KeyData) (*signingKey, error) {
	if data.Issuer != "" {
		return nil, fmt.Errorf("the key %s belongs to an issuer, so it can sign only that issuer's tokens; "+
			"use a transit key", data.Name)
	}
	key := &signingKey{current: -1}
	for n := data.LatestVersion; n > max(0, data.LatestVersion-maxVersions); n-- {
		v, found := data.Keys[strconv.Itoa(n)]
		if !found {
			continue
		}
		inUse := n >= data.MinDecryptionVersion
		next := keyVersion{
			number: n, created: v.CreationTime, activated: data.VersionInfo[strconv.Itoa(n)].ActivationTime,
			verifies: wire.IsPublished(v.State, n, data.MinDecryptionVersion),
			signs:    inUse && n >= data.MinEncryptionVersion && v.State == wire.StateActive && !v.PublicOnly,
			pending:  v.State == wire.StatePending,
		}
		if block, _ := pem.Decode([]byte(v.PublicKey)); block != nil {
			next.publicKey = publicKey(block.Bytes)
		}
		if _, _, err := next.alg(); err != nil && next.verifies || !data.SupportsSigning {
			return nil, fmt.Errorf("the key %s has the type %s, and %w", data.Name, data.FullType(), errKeyType)
		}
		if n == data.DefaultVersion {
			key.current = len(key.versions)
		}
		key.versions = append(key.versions, next)
	}
	if key.current < 0 {
		return nil, fmt.Errorf("the key %s has no version that can sign; rotate the key", data.Name)
	}
	return key, nil
}

// A schedule decides which version signs and which are published. It goes by the times in the key, so
// the plugins on all hosts agree without talking to each other.
type schedule struct {
	lead time.Duration // a version is published for this long before it signs
	tail time.Duration // and for this long after the next one was due to
}

// maxDelay is how long a version may sign later than is due, because a plugin learned of it late.
const maxDelay = 10 * time.Minute

func (c *config) schedule() schedule {
	// A new version takes one refresh to reach another plugin, and one to reach its API server and the
	// caches of the JWKS. A plugin signs from a reading that is up to two old. The minutes are for clocks.
	return schedule{lead: 3 * c.refresh, tail: maxDelay + c.maxLifetime + 2*c.refresh + 5*time.Minute}
}

// signer returns Signet's default version, or while that is too new, the one before it. If that one
// must no longer sign, the new version does not wait.
func (s schedule) signer(k *signingKey, now time.Time) *keyVersion {
	isNew := func(v *keyVersion) bool {
		due := v.created.Add(s.lead)
		return now.Before(due) || now.Before(v.appeared.Add(s.lead)) && now.Before(due.Add(maxDelay))
	}
	signer := &k.versions[k.current]
	for i := k.current + 1; i < len(k.versions) && isNew(signer); i++ {
		if v := &k.versions[i]; v.signs {
			signer = v
		} else if !v.activated.IsZero() && !isNew(v) {
			break
		}
	}
	return signer
}

// published returns the keys that verify tokens, newest first.
func (s schedule) published(k *signingKey, now time.Time) (keys []publicKey) {
	var replaced time.Time // when the version above began to sign; zero if none did
	for i, v := range k.versions {
		if v.verifies && (replaced.IsZero() || now.Before(replaced.Add(s.tail))) && !slices.Contains(keys, v.publicKey) {
			keys = append(keys, v.publicKey)
		}
		if i >= k.current && !v.activated.IsZero() {
			if replaced = v.created.Add(s.lead); v.activated.After(replaced) {
				replaced = v.activated
			}
		}
	}
	return keys
}

// withdrawn returns those of keys that must not verify. For one that is no version, an earlier verdict
// stands, since a trim leaves no trace of a compromise.
func (k *signingKey) withdrawn(keys, earlier []publicKey) (out []publicKey) {
	for _, key := range slices.Concat(earlier, keys) {
		refused := slices.Contains(earlier, key)
		if i := slices.IndexFunc(k.versions, func(v keyVersion) bool { return v.publicKey == key }); i >= 0 {
			refused = !k.versions[i].verifies
		}
		if refused && !slices.Contains(out, key) {
			out = append(out, key)
		}
	}
	return out
}
