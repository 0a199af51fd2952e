package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/test/harness/softhsm"
)

// devices adopts keys from a SoftHSM token. It does nothing if the server's release is below feature level 12.
func (d *server) devices() error {
	if supported, err := d.hasLevel(feature.DeviceKeys); !supported {
		return err
	}

	for _, step := range []func() error{d.attachDevice, d.deviceKeys, d.deviceIssuers, d.deviceClaim, d.deviceEd25519} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// attachDevice creates the token and its keys, and restarts the server with it.
func (d *server) attachDevice() error {
	program, err := exec.LookPath(filepath.Join(filepath.Dir(d.binary), "signet-seal-pkcs11"))
	if err != nil {
		return fmt.Errorf("put the release's signet-seal-pkcs11 next to its signet: %w", err)
	}
	d.hsm, err = softhsm.Create(filepath.Join(d.dir, "hsm"))
	if err != nil {
		return err
	}
	d.device = d.hsm.DeviceBlock(program)

	for label, keyType := range map[string]string{
		"signet-rsa":          "rsa:2048",
		"signet-ed25519":      "EC:edwards25519",
		"signet-moved":        "EC:prime256v1",
		"signet-approved":     "EC:prime256v1",
		"signet-issuer":       "EC:prime256v1",
		"signet-issuer-moved": "EC:prime256v1",
	} {
		if err := d.hsm.Generate(label, keyType); err != nil {
			return err
		}
	}

	if err := d.restart(stopped); err != nil {
		return err
	}
	return d.awaitDevice()
}

func (d *server) awaitDevice() error {
	var list wire.DeviceList
	for range 600 {
		r, err := d.must(http.MethodGet, "sys/devices", nil)
		if err != nil {
			return err
		}
		if err := json.Unmarshal(r.body.Data, &list); err != nil {
			return err
		}
		if list.Devices[0].Nodes[0].State == wire.DeviceStateReady {
			return nil
		}
		time.Sleep(100 * time.Millisecond)
	}
	return fmt.Errorf("the device didn't become ready: %+v", list.Devices)
}

// detachDevice removes the device from the server's next start on. The tests have no device, so the manifest must have
// the responses of a node without one.
func (d *server) detachDevice() error {
	d.device = ""
	return nil
}

// inDevice returns the request fields that name a key in the token.
func inDevice(label string) object {
	return object{"device": "hsm", "device_key": label}
}

// deviceKeys creates one transit key in the device, and moves another one there.
func (d *server) deviceKeys() error {
	for _, version := range []struct {
		key    key
		action string
		body   object
	}{
		{key{"hsm", "rsa-2048", 1}, "/import", inDevice("signet-rsa")},
		{key{"hsm-moved", "ecdsa-p256", 1}, "", object{"type": "ecdsa-p256"}},
		{key{"hsm-moved", "ecdsa-p256", 2}, "/import_version", inDevice("signet-moved")},
	} {
		if err := d.post(write{"transit/keys/" + version.key.Name + version.action, version.body}); err != nil {
			return err
		}
		if err := d.samples(&version.key); err != nil {
			return err
		}
	}

	for _, name := range []string{"hsm", "hsm-moved"} {
		d.readLater("transit/keys/" + name)
		d.queueFailure("transit/sign/"+name, object{"input": b64("new")}, "device_unavailable")
		d.queueFailure("transit/keys/"+name+"/rotate", nil, "rotation_not_allowed")
	}
	return nil
}

// deviceEd25519 adopts an Ed25519 key. It does nothing if the server's release is below feature level 13.
func (d *server) deviceEd25519() error {
	if supported, err := d.hasLevel(feature.Ed25519DeviceKeys); !supported {
		return err
	}

	const path = "transit/keys/hsm-ed25519"
	if err := d.post(write{path + "/import", inDevice("signet-ed25519")}); err != nil {
		return err
	}
	d.readLater(path)
	d.queueFailure("transit/sign/hsm-ed25519", object{"input": b64("new")}, "device_unavailable")
	return d.samples(&key{"hsm-ed25519", "ed25519", 1})
}

// deviceIssuers creates one issuer in the device, and moves another one there. Every key version signs a JWT.
func (d *server) deviceIssuers() error {
	profile := object{
		"audience": []string{audience},
		"max_ttl":  tokenTTL,
		"scopes":   []string{"read"},
		"claims":   object{"forced": object{"tenant": "t1"}},
	}
	for name, settings := range map[string]object{
		"hsm-issuer":       {"alg": "ES256", "import": inDevice("signet-issuer")},
		"hsm-issuer-moved": {"alg": "ES256", "jwks_max_age": 1, "rotation": object{"period": 0, "lead_time": 2}},
	} {
		path := "jwt/issuers/" + name
		settings["issuer"] = "https://" + name + ".example"
		if err := d.post(write{path, settings}, write{path + "/profiles/access", profile}); err != nil {
			return err
		}
		if _, err := d.issue(name, "alice"); err != nil {
			return err
		}

		d.readLater(path)
		d.queueFailure("jwt/sign/"+name+"/access", object{"sub": "new", "aud": audience}, "device_unavailable")
	}

	return d.rotateAndIssue("hsm-issuer-moved", object{"import": inDevice("signet-issuer-moved")})
}

// deviceClaim adopts a device key and destroys its owner, so that only the claim remains. The key is generated outside
// the token, because without a device, only the rejection of a software import shows that the claim exists.
func (d *server) deviceClaim() error {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	pkcs8, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		return err
	}
	if err := d.hsm.Import("signet-gone", pkcs8); err != nil {
		return err
	}

	const path = "transit/keys/hsm-gone"
	err = d.post(
		write{path + "/import", inDevice("signet-gone")},
		write{path + "/config", object{"deletion_allowed": true}},
	)
	if err != nil {
		return err
	}
	if _, err := d.must(http.MethodDelete, path+"?grace=0", nil); err != nil {
		return err
	}
	d.readLater(path)

	ciphertext, err := d.wrapKey(pkcs8)
	if err != nil {
		return err
	}
	softwareCopy := write{"transit/keys/hsm-copy/import", object{"type": "ecdsa-p256", "ciphertext": ciphertext}}
	r, err := d.send(http.MethodPost, softwareCopy.path, softwareCopy.body)
	if err != nil {
		return err
	}
	if !strings.Contains(strings.Join(r.body.Errors, " "), "already adopted") {
		return fmt.Errorf("the claim didn't prevent an import: status %d: %v", r.status, r.body.Errors)
	}
	d.queueFailure(softwareCopy.path, softwareCopy.body, r.body.Code)
	return nil
}
