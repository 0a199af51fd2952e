//go:build slow

package deployment_test

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// A signingKMS is moto with the Sign operation of AWS's API reference. moto hashes a digest again, uses the longest PSS
// salt, and signs with disabled keys. It still keeps the aliases and the keys' states, but the private keys are here.
type signingKMS struct {
	*moto
	t       *testing.T
	signers sync.Map // key ARN → crypto.Signer
	down    atomic.Bool
}

// startSigningKMS also points the environment at the KMS.
func startSigningKMS(t *testing.T) *signingKMS {
	k := &signingKMS{moto: startMoto(t), t: t}
	server := httptest.NewServer(k)
	t.Cleanup(server.Close)
	setAWSEnv(t, server.URL)
	return k
}

// create returns the ID of a new key with the spec ECC_NIST_P256, ECC_NIST_P384, or RSA_2048.
func (k *signingKMS) create(alias, spec string) string {
	var signer crypto.Signer
	var err error
	switch spec {
	case "ECC_NIST_P256":
		signer, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	case "ECC_NIST_P384":
		signer, err = ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	default:
		signer, err = rsa.GenerateKey(rand.Reader, 2048)
	}
	must(k.t, err)

	arn := k.call(k.t, "CreateKey", fmt.Sprintf(`{"KeyUsage": "SIGN_VERIFY", "KeySpec": %q}`, spec))
	k.signers.Store(arn, signer)

	_, id, _ := strings.Cut(arn, ":key/")
	k.createAlias(alias, id)
	return id
}

func (k *signingKMS) createAlias(alias, id string) {
	k.call(k.t, "CreateAlias", fmt.Sprintf(`{"AliasName": %q, "TargetKeyId": %q}`, alias, id))
}

// moveAlias takes two steps, because moto's UpdateAlias fails.
func (k *signingKMS) moveAlias(alias, id string) {
	k.call(k.t, "DeleteAlias", fmt.Sprintf(`{"AliasName": %q}`, alias))
	k.createAlias(alias, id)
}

func (k *signingKMS) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if k.down.Load() {
		panic(http.ErrAbortHandler)
	}
	action := strings.TrimPrefix(r.Header.Get("X-Amz-Target"), "TrentService.")
	if action != "Sign" && action != "GetPublicKey" {
		k.moto.ServeHTTP(w, r)
		return
	}

	body, _ := io.ReadAll(r.Body) // moto rejects a partial body
	r.Body = io.NopCloser(bytes.NewReader(body))
	r.Header.Set("X-Amz-Target", "TrentService.DescribeKey")
	described := httptest.NewRecorder()
	k.moto.ServeHTTP(described, r)
	if described.Code != http.StatusOK {
		w.WriteHeader(described.Code)
		_, _ = described.Body.WriteTo(w)
		return
	}

	response, err := k.useKey(action, body, described.Body.Bytes())
	if err != nil {
		w.WriteHeader(http.StatusBadRequest)
		response = map[string]any{"__type": err.Error()}
	}
	_ = json.NewEncoder(w).Encode(response)
}

func (k *signingKMS) useKey(action string, request, description []byte) (map[string]any, error) {
	var q struct {
		Message                       []byte
		MessageType, SigningAlgorithm string
	}
	var key struct {
		KeyMetadata struct{ Arn, KeyState string }
	}
	if err := errors.Join(json.Unmarshal(request, &q), json.Unmarshal(description, &key)); err != nil {
		return nil, err
	}
	if key.KeyMetadata.KeyState == "Disabled" {
		return nil, errors.New("DisabledException")
	}

	stored, _ := k.signers.Load(key.KeyMetadata.Arn)
	signer := stored.(crypto.Signer)
	if action == "GetPublicKey" {
		public, err := x509.MarshalPKIXPublicKey(signer.Public())
		return map[string]any{"KeyId": key.KeyMetadata.Arn, "PublicKey": public}, err
	}

	scheme, bits, _ := strings.Cut(q.SigningAlgorithm, "_SHA_")
	hash := map[string]crypto.Hash{"256": crypto.SHA256, "384": crypto.SHA384, "512": crypto.SHA512}[bits]
	if q.MessageType != "DIGEST" || len(q.Message) != hash.Size() {
		return nil, errors.New("ValidationException")
	}

	var options crypto.SignerOpts = hash
	if scheme == "RSASSA_PSS" {
		options = &rsa.PSSOptions{Hash: hash, SaltLength: hash.Size()}
	}
	signature, err := signer.Sign(rand.Reader, q.Message, options)
	return map[string]any{"Signature": signature}, err
}
