//go:build slow

package recipes

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/daemon"
)

const spireVersion = "1.15.3"

// spirePolicy returns the rules that doc/plugin_server_keymanager_hashicorp_vault.md asks for.
func spirePolicy(mount string) string {
	return fmt.Sprintf(`
path "%[1]s/keys/*" { capabilities = ["create", "read", "update", "delete", "list"] }
path "%[1]s/sign/*" { capabilities = ["update"] }`, mount)
}

// keyManager makes the requests of SPIRE's key manager hashicorp_vault, and is as strict about the
// responses. Both follow pkg/server/common/vault/client.go and the plugin's directory at spireVersion.
type keyManager struct {
	server
	mount string
}

// spireKey is the latest version of a key.
type spireKey struct {
	name   string
	public crypto.PublicKey
}

// tokenAuth starts the plugin with the token of s.
func tokenAuth(s server, mount string) keyManager {
	s.t.Helper()
	var self struct {
		Data struct {
			ID        string
			Renewable bool
			TTL       int
		}
	}
	s.call(http.MethodGet, "auth/token/lookup-self", nil, &self)
	if self.Data.ID != s.Token || !self.Data.Renewable || self.Data.TTL <= 0 {
		s.t.Fatalf("lookup-self lacks the token's id, or it cannot be renewed: renewable %t, ttl %d", self.Data.Renewable, self.Data.TTL)
	}
	return renewing(s, mount)
}

// renewing makes the first request of the LifetimeWatcher that the plugin starts.
func renewing(s server, mount string) keyManager {
	s.t.Helper()
	var renewed login
	s.call(http.MethodPut, "auth/token/renew-self", object{"increment": 0}, &renewed)
	if !renewed.Auth.Renewable || renewed.Auth.LeaseDuration <= 0 {
		s.t.Fatalf("after a renewal: renewable %t, lease_duration %d", renewed.Auth.Renewable, renewed.Auth.LeaseDuration)
	}
	return keyManager{s, mount}
}

// load reads every key of the mount, as the plugin does when it starts. It does so before it looks
// at the names, so one symmetric key of another application keeps SPIRE from starting.
func (m keyManager) load() (map[string]spireKey, error) {
	var list struct{ Data struct{ Keys []string } }
	err := m.try(http.MethodGet, m.mount+"/keys?list=true", nil, &list)
	if refusal, ok := errors.AsType[*daemon.StatusError](err); ok && refusal.Status == http.StatusNotFound {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	keys := map[string]spireKey{}
	for _, name := range list.Data.Keys {
		if keys[name], err = m.read(name); err != nil {
			return nil, fmt.Errorf("key %s: %w", name, err)
		}
	}
	return keys, nil
}

func (m keyManager) read(name string) (spireKey, error) {
	var key struct {
		Data struct {
			Type   string
			Latest json.Number `json:"latest_version"`
			Keys   map[string]struct {
				PublicKey string    `json:"public_key"`
				Created   time.Time `json:"creation_time"`
			}
		}
	}
	if err := m.try(http.MethodGet, m.mount+"/keys/"+name, nil, &key); err != nil {
		return spireKey{}, err
	}
	latest := key.Data.Keys[key.Data.Latest.String()]
	block, _ := pem.Decode([]byte(latest.PublicKey))
	if key.Data.Type == "" || latest.Created.IsZero() || block == nil || block.Type != "PUBLIC KEY" {
		return spireKey{}, fmt.Errorf("no type, creation time or public key in %+v", key.Data)
	}
	public, err := x509.ParsePKIXPublicKey(block.Bytes)
	return spireKey{name, public}, err
}

// wantKeys restarts the plugin and expects it to find exactly these keys.
func (m keyManager) wantKeys(want ...spireKey) {
	m.t.Helper()
	got, err := m.load()
	must(m.t, err)
	differs := func(k spireKey) bool {
		return !k.public.(interface{ Equal(crypto.PublicKey) bool }).Equal(got[k.name].public)
	}
	if len(got) != len(want) || slices.ContainsFunc(want, differs) {
		m.t.Errorf("SPIRE finds the keys %q, want %d others", slices.Sorted(maps.Keys(got)), len(want))
	}
}

// generate creates a key. Its name has the server's UUID, a new UUID, and SPIRE's id of the key.
func (m keyManager) generate(id, keyType string) spireKey {
	m.t.Helper()
	u := make([]byte, 16)
	rand.Read(u)
	name := fmt.Sprintf("0b7e4a52-6c1d-4f0e-9a3b-5d2c8e7f1a90-%x-%x-%x-%x-%x-%s", u[:4], u[4:6], u[6:8], u[8:10], u[10:], id)
	m.write(m.mount+"/keys/"+name, object{"type": keyType, "exportable": false, "auto_rotate_period": 0})
	key, err := m.read(name)
	must(m.t, err)
	return key
}

// remove deletes a key that a rotation has replaced.
func (m keyManager) remove(key spireKey) {
	m.t.Helper()
	m.write(m.mount+"/keys/"+key.name+"/config", object{"deletion_allowed": true})
	m.call(http.MethodDelete, m.mount+"/keys/"+key.name, nil, nil)
}

// sign signs a digest and verifies the signature. scheme is "pss" or "pkcs1v15" for RSA, else "".
func (m keyManager) sign(key spireKey, hash crypto.Hash, scheme string) {
	m.t.Helper()
	h := hash.New()
	h.Write([]byte("an SVID"))
	digest := h.Sum(nil)
	request := object{"input": digest, "marshaling_algorithm": "asn1", "prehashed": true}
	if scheme != "" {
		request["signature_algorithm"] = scheme
	}
	var response struct{ Data struct{ Signature string } }
	m.call(http.MethodPut, fmt.Sprintf("%s/sign/%s/sha2-%d", m.mount, key.name, hash.Size()*8), request, &response)

	// The plugin knows only version 1.
	encoded, valid := strings.CutPrefix(response.Data.Signature, "vault:v1:")
	signature, err := base64.StdEncoding.DecodeString(encoded)
	must(m.t, err)
	switch scheme {
	case "pss":
		err = rsa.VerifyPSS(key.public.(*rsa.PublicKey), hash, digest, signature, nil)
	case "pkcs1v15":
		err = rsa.VerifyPKCS1v15(key.public.(*rsa.PublicKey), hash, digest, signature)
	default:
		valid = valid && ecdsa.VerifyASN1(key.public.(*ecdsa.PublicKey), digest, signature)
	}
	if !valid || err != nil {
		m.t.Errorf("the signature %s with %v %s does not verify: %v", response.Data.Signature, hash, scheme, err)
	}
}

// The plugin with approle_auth on a mount of its own, with transit_engine_path, and with every key type.
func TestSPIRE(t *testing.T) {
	t.Parallel()
	report(t, "SPIRE (its requests)", spireVersion)
	admin := start(t)
	admin.mount("spire/example.org")
	admin.write("sys/policies/acl/spire", object{"policy": spirePolicy("spire/example.org")})
	admin.call(http.MethodPost, "sys/auth/my-approle-auth", object{"type": "approle"}, nil)
	admin.write("auth/my-approle-auth/role/spire", object{"token_policies": "spire", "token_ttl": "1h"})
	var ids struct {
		Data struct {
			RoleID   string `json:"role_id"`
			SecretID string `json:"secret_id"`
		}
	}
	admin.call(http.MethodGet, "auth/my-approle-auth/role/spire/role-id", nil, &ids)
	admin.call(http.MethodPut, "auth/my-approle-auth/role/spire/secret-id", nil, &ids)

	var session login
	admin.as("").call(http.MethodPut, "auth/my-approle-auth/login", ids.Data, &session)
	m := renewing(admin.as(session.Auth.ClientToken), "spire/example.org")
	m.wantKeys()

	keys := []spireKey{m.generate("x509-CA-A", "ecdsa-p256"), m.generate("x509-CA-B", "ecdsa-p384"), m.generate("JWT-Signer-A", "rsa-2048")}
	if os.Getenv("SIGNET_TEST_RECIPES") != "" { // takes seconds
		keys = append(keys, m.generate("JWT-Signer-B", "rsa-4096"))
	}
	m.sign(keys[0], crypto.SHA256, "")
	m.sign(keys[1], crypto.SHA384, "")
	for _, key := range keys[2:] {
		for _, hash := range []crypto.Hash{crypto.SHA256, crypto.SHA384, crypto.SHA512} {
			m.sign(key, hash, "pkcs1v15")
			m.sign(key, hash, "pss")
		}
	}
	m.wantKeys(keys...)
}

// SPIRE has the default mount and SOPS has its own. SPIRE rotates a key and restarts after SOPS has
// added a symmetric key.
func TestSPIREAndSOPS(t *testing.T) {
	t.Parallel()
	t.Run("requests", func(t *testing.T) {
		t.Parallel()
		report(t, "SPIRE and SOPS (their requests)", spireVersion+", 3.13.1")
		// These are the requests of hcvault/keysource.go, for a data key of 32 bytes.
		besideSPIRE(start(t), func(s server) {
			s.mount("sops")
			for name, keyType := range map[string]string{"secondkey": "rsa-2048", "thirdkey": "chacha20-poly1305"} {
				s.write("sops/keys/"+name, object{"type": keyType})
				s.roundTrip("sops", name, strings.Repeat("k", 32), nil)
			}
		})
	})
	t.Run("program", func(t *testing.T) {
		t.Parallel()
		r := report(t, "sops, beside SPIRE's requests", "-")
		r.version = needPrograms(t, "sops")
		besideSPIRE(start(t), func(s server) { s.script("sops") })
	})
	t.Run("both-programs", func(t *testing.T) {
		t.Parallel()
		r := report(t, "spire-server and sops", "-")
		r.version = needPrograms(t, "spire-server") + ", " + needPrograms(t, "sops")
		start(t).script("spire", "FREE_ADDRESS="+daemon.AddressForTest(t))
	})
}

func besideSPIRE(admin server, sops func(server)) {
	admin.mount("transit")
	m := tokenAuth(admin.grant("spire", spirePolicy("transit")), "transit")
	m.wantKeys()
	first := m.generate("x509-CA-A", "ecdsa-p256")
	m.sign(first, crypto.SHA256, "")

	sops(admin)

	m.wantKeys(first)
	second := m.generate("x509-CA-A", "ecdsa-p256")
	m.remove(first)
	m.wantKeys(second)
	m.sign(second, crypto.SHA256, "")
	m.refuses(http.StatusForbidden, "sops/encrypt/thirdkey", object{"plaintext": []byte("x")})

	// One mount would not do for both.
	_, err := keyManager{admin, "sops"}.load()
	if _, ok := errors.AsType[*json.UnmarshalTypeError](err); !ok {
		admin.t.Errorf("SPIRE on the mount of SOPS: %v, want a failure to read the symmetric key", err)
	}
}
