//go:build linux

package main

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	gojose "github.com/go-jose/go-jose/v4"
	externaljwt "k8s.io/externaljwt/apis/v1"
)

func claimsFor(lifetime time.Duration) *externaljwt.SignJWTRequest {
	payload := fmt.Appendf(nil, `{"sub":"system:serviceaccount:a:b","aud":["x"],"exp":%d}`, time.Now().Add(lifetime).Unix())
	return &externaljwt.SignJWTRequest{Claims: base64.RawURLEncoding.EncodeToString(payload)}
}

func (r *rig) keys() []*externaljwt.Key {
	r.t.Helper()
	out, err := r.signer.FetchKeys(r.ctx(), &externaljwt.FetchKeysRequest{})
	must(r.t, err)
	must(r.t, out.GetDataTimestamp().CheckValid())
	return out.GetKeys()
}

// wantSignature gets a token, and has go-jose verify it with the published key at an index, of which there must be count.
func (r *rig) wantSignature(alg string, index, count int) {
	r.t.Helper()
	claims := claimsFor(time.Hour)
	signed, err := r.signer.Sign(r.ctx(), claims)
	must(r.t, err)
	keys := r.keys()
	if len(keys) != count {
		r.t.Fatalf("%d keys are published, want %d", len(keys), count)
	}
	sum := sha256.Sum256(keys[index].GetKey())
	kid := base64.RawURLEncoding.EncodeToString(sum[:])
	header, _ := base64.RawURLEncoding.DecodeString(signed.GetHeader())
	if want := fmt.Sprintf(`{"alg":%q,"kid":%q,"typ":"JWT"}`, alg, kid); string(header) != want || keys[index].GetKeyId() != kid {
		r.t.Errorf("the header is %s and the key's id %s, want %s", header, keys[index].GetKeyId(), want)
	}
	public, err := x509.ParsePKIXPublicKey(keys[index].GetKey())
	must(r.t, err)
	token, err := gojose.ParseSignedCompact(signed.GetHeader()+"."+claims.GetClaims()+"."+signed.GetSignature(), []gojose.SignatureAlgorithm{gojose.SignatureAlgorithm(alg)})
	must(r.t, err)
	_, err = token.Verify(public)
	must(r.t, err)
}

func TestEachAlgorithmSigns(t *testing.T) {
	r := newRig(t)
	for keyType, alg := range map[string]string{"ecdsa-p256": "ES256", "ecdsa-p384": "ES384", "ecdsa-p521": "ES512", "rsa-2048": "RS256"} {
		r.post("transit/keys/"+keyType, object{"type": keyType})
		r.start("--signing-key=" + keyType)
		r.wantSignature(alg, 0, 1)
	}
	if strings.Contains(r.log.String(), "[WARN]") {
		t.Error("a request has an option without effect")
	}
}

func TestANewVersionIsPublishedBeforeItSigns(t *testing.T) {
	r := newRig(t)
	r.post("transit/keys/sa/rotate", nil)
	r.start("--refresh=1h")
	r.wantSignature("ES256", 1, 2)
	r.start("--refresh=1s")
	r.await("/metrics", `signet_kube_key_version{use="signing"} 2`)
	r.wantSignature("ES256", 0, 2)
}

func TestAWithdrawalIsNoticedAtTheNextToken(t *testing.T) {
	r := newRig(t)
	r.start("--refresh=1h")
	r.wantSignature("ES256", 0, 1)
	r.write("sa.pub", pemOf("PUBLIC KEY", r.keys()[0].GetKey()))
	_, other := newPublicKey(t)
	r.write("other.pub", other)
	r.start("--refresh=1h", "--public-key-file=sa.pub", "--public-key-file=other.pub")
	r.wantSignature("ES256", 0, 2)
	leaked := r.keys()[0].GetKeyId()

	r.post("transit/keys/sa/rotate", nil)
	r.post("transit/keys/sa/state", object{"version": 1, "state": "compromised"})
	r.wantSignature("ES256", 0, 2)
	if r.publishes(leaked) {
		t.Error("the compromised key is published")
	}
	r.wantExit(0, "warning: the kid "+leaked+" of --public-key-file is not published", "--check", "--public-key-file=sa.pub")

	r.post("transit/keys/sa/config", object{"min_decryption_version": 2, "min_encryption_version": 2})
	r.post("transit/keys/sa/trim", object{"min_available_version": 2})
	r.start("--refresh=1h", "--public-key-file=sa.pub")
	if r.wantSignature("ES256", 0, 1); r.publishes(leaked) {
		t.Error("a trim brings the compromised key back")
	}
	must(t, r.plugin.Process.Kill())
	_ = r.plugin.Wait()
	r.write("state/"+withdrawnFile, "-----BEGIN PUBLIC")
	r.wantExit(1, "remove every --public-key-file whose key has leaked")
}

func (r *rig) publishes(kid string) bool {
	return slices.ContainsFunc(r.keys(), func(k *externaljwt.Key) bool { return k.GetKeyId() == kid })
}

func TestALeakBringsNoOlderVersionBack(t *testing.T) {
	r := newRig(t)
	r.post("transit/keys/sa/rotate", nil)
	r.start("--refresh=2s")
	r.await("/metrics", `signet_kube_key_version{use="signing"} 2`)
	r.post("transit/keys/sa/rotate", nil)
	r.post("transit/keys/sa/state", object{"version": 2, "state": "compromised"})
	for end := time.Now().Add(5 * time.Second); time.Now().Before(end); time.Sleep(200 * time.Millisecond) { // through two more reads
		r.wantSignature("ES256", 0, 2)
	}
}

func TestKeyFilesNeedNoSignet(t *testing.T) {
	r := newRig(t)
	removed, text := newPublicKey(t)
	r.write("removed.pub", text)
	added, text := newPublicKey(t)
	r.write("added.pub", text)
	r.start("--public-key-file=removed.pub")
	r.wantSignature("ES256", 0, 2)
	r.sealFor("/")
	r.start("--public-key-file=added.pub")
	if len(r.keys()) != 2 || r.publishes(removed.kid()) || !r.publishes(added.kid()) {
		t.Errorf("published are %v", r.keys())
	}
}

func TestNothingStaleIsLeftOnAFullDisk(t *testing.T) {
	r := newRig(t)
	r.start("--refresh=1s", "--grace=0")
	first := r.awaitStatus("signet:v1:", "ok")
	r.await("/readyz", "200")
	blocked := []string{r.path("state", publicKeysFile+".new"), r.path("state", keyIDsFile+".new")}
	for _, path := range blocked {
		must(t, os.MkdirAll(path+"/in-the-way", 0o700))
	}
	r.post("transit/keys/box/rotate", nil)
	r.post("transit/keys/sa/rotate", nil)
	r.post("transit/keys/sa/state", object{"version": 1, "state": "compromised"})
	r.wantSignature("ES256", 0, 1)
	r.awaitStatus(first, "the new key ID cannot be saved")
	r.await("/readyz", "503", "signing: tokens are signed, but the public keys cannot be saved")
	if _, err := os.Stat(r.path("state", publicKeysFile)); err == nil {
		t.Error("the compromised key is still saved")
	}
	for _, path := range blocked {
		must(t, os.RemoveAll(path))
	}
	r.awaitStatus("signet:v2:", "ok")
	r.await("/readyz", "200")
}

func TestMinimumVersionsCount(t *testing.T) {
	r := newRig(t)
	r.post("transit/keys/sa/rotate", nil)
	r.post("transit/keys/sa/config", object{"min_encryption_version": 2})
	r.start("--refresh=1h")
	r.wantSignature("ES256", 0, 2)
	r.post("transit/keys/sa/config", object{"min_decryption_version": 2})
	r.start("--refresh=1h")
	r.wantSignature("ES256", 0, 1)
}

func TestAKeyWithoutAUsableVersion(t *testing.T) {
	r := newRig(t)
	r.post("transit/keys/sa/state", object{"version": 1, "state": "compromised"})
	r.start("--refresh=1s")
	r.await("/readyz", "503", "version 1 of the key transit/sa cannot sign: rotate")
	_, err := r.signer.Sign(r.ctx(), claimsFor(time.Hour))
	wantError(t, err, "compromised")
	_, err = r.signer.FetchKeys(r.ctx(), &externaljwt.FetchKeysRequest{})
	wantError(t, err, "no version of the key transit/sa can verify")
	r.post("transit/keys/sa/config", object{"rotation_lead_time": "1h"})
	r.post("transit/keys/sa/rotate", nil) // the replacement of a compromised version skips the lead time
	r.await("/readyz", "200")
	r.wantSignature("ES256", 0, 1)
}

func TestAPendingVersionCanReplaceASuspendedOne(t *testing.T) {
	r := newRig(t)
	r.post("transit/keys/sa/config", object{"rotation_lead_time": "1h"})
	r.post("transit/keys/sa/rotate", nil)
	r.post("transit/keys/sa/state", object{"version": 1, "state": "suspended"})
	r.start("--refresh=1s")
	r.await("/readyz", "503", "version 2 is pending: activate it")
	r.post("transit/keys/sa/state", object{"version": 2, "state": "active"})
	r.await("/readyz", "200")
	r.wantSignature("ES256", 0, 1)
}

func TestKeysComeFromTheCache(t *testing.T) {
	r := newRig(t)
	r.sealFor("/")
	r.start("--refresh=1h")
	r.await("/readyz", "503", "Signet is sealed")
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
	defer cancel()
	if _, err := r.signer.FetchKeys(ctx, &externaljwt.FetchKeysRequest{}); ctx.Err() == nil { // a busy machine may use up the margin
		wantError(t, err, "Signet is sealed")
	}
	r.fault.Store(nil)
	kid := r.keys()[0].GetKeyId() // waits
	r.await("/readyz", "200")
	before := r.requests.Load()
	for range 20 {
		r.keys()
	}
	if n := r.requests.Load() - before; n != 0 {
		t.Errorf("fetching the keys made %d requests", n)
	}

	r.sealFor("/")
	r.start("--refresh=7s", "--max-token-lifetime=2h")
	fetched, err := r.signer.FetchKeys(r.ctx(), &externaljwt.FetchKeysRequest{})
	must(t, err)
	metadata, err := r.signer.Metadata(r.ctx(), &externaljwt.MetadataRequest{})
	must(t, err)
	if fetched.GetKeys()[0].GetKeyId() != kid || fetched.GetRefreshHintSeconds() != 7 || metadata.GetMaxTokenExpirationSeconds() != 7200 {
		t.Errorf("after a restart without Signet: %v, %v", fetched, metadata)
	}
	_, err = r.signer.Sign(r.ctx(), claimsFor(time.Hour))
	wantError(t, err, "Unavailable desc = signet-kube: can't use the key because Signet is sealed")
	r.await("/metrics", `signet_kube_calls_total{call="Sign",outcome="failed"} 1`, `signet_kube_key_ready{use="signing"} 0`, `signet_kube_key_read_timestamp_seconds{use="signing"} 0`)

	r.fault.Store(nil)
	r.write("state/"+publicKeysFile, "-----BEGIN PUBLIC")
	r.start()
	r.wantSignature("ES256", 0, 1)
	if keys, err := readPublicKeys(r.path("state", publicKeysFile)); err != nil || keys[0].kid() != kid {
		t.Errorf("a damaged file is not replaced: %v", err)
	}
}

func TestSignRefusals(t *testing.T) {
	r := newRig(t)
	r.start("--max-token-lifetime=1h")
	r.wantSignature("ES256", 0, 1)
	_, err := r.signer.Sign(r.ctx(), claimsFor(2*time.Hour))
	wantError(t, err, "restart kube-apiserver")
	for _, claims := range []string{"", "e30", "e30=", "e30.e30"} {
		_, err = r.signer.Sign(r.ctx(), &externaljwt.SignJWTRequest{Claims: claims})
		wantError(t, err, "InvalidArgument desc = can't sign the token's claims")
	}
	_, err = r.signer.Sign(r.ctx(), &externaljwt.SignJWTRequest{Claims: strings.Repeat("e", maxRequest)})
	wantError(t, err, "ResourceExhausted")

	r.post("transit/keys/other", object{"type": "ecdsa-p256"})
	anotherKey := func(_ http.ResponseWriter, req *http.Request) bool {
		req.URL.Path = strings.Replace(req.URL.Path, "sign/sa", "sign/other", 1)
		return false
	}
	r.fault.Store(&anotherKey)
	_, err = r.signer.Sign(r.ctx(), claimsFor(time.Hour))
	wantError(t, err, "does not match the published key")
}
