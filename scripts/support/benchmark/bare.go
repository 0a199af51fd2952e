package main

import (
	"crypto"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"
)

type bareRequest struct {
	Input, Plaintext []byte
	Signature        string
}

// serveBare serves the transit operations with net/http, encoding/json and the cryptography alone:
// no token, policy, audit log or storage. Its keys are thrown away. It returns only on failure.
func serveBare(address, dir string) error {
	ecKey, err1 := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	_, edKey, err2 := ed25519.GenerateKey(rand.Reader)
	rsaKey, err3 := rsa.GenerateKey(rand.Reader, 2048)
	block, err4 := aes.NewCipher(make([]byte, 32))
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return err
	}
	gcm, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		return err
	}
	const prefix = "vault:v1:"
	digest := func(r bareRequest) []byte { sum := sha256.Sum256(r.Input); return sum[:] }
	encode := func(b []byte, err error) (any, error) { return prefix + base64.StdEncoding.EncodeToString(b), err }

	mux := http.NewServeMux()
	handle := func(path, field string, do func(bareRequest) (any, error)) {
		mux.HandleFunc("POST /v1/transit/"+path, func(w http.ResponseWriter, r *http.Request) {
			var request bareRequest
			var result any
			err := json.NewDecoder(r.Body).Decode(&request)
			if err == nil {
				result, err = do(request)
			}
			if err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
				return
			}
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(map[string]any{"data": map[string]any{field: result}})
		})
	}
	handle("sign/ecdsa-p256", "signature", func(r bareRequest) (any, error) { return encode(ecdsa.SignASN1(rand.Reader, ecKey, digest(r))) })
	handle("sign/ed25519", "signature", func(r bareRequest) (any, error) { return encode(ed25519.Sign(edKey, r.Input), nil) })
	handle("sign/rsa-2048", "signature", func(r bareRequest) (any, error) {
		return encode(rsa.SignPSS(rand.Reader, rsaKey, crypto.SHA256, digest(r), nil))
	})
	handle("encrypt/aes256-gcm96", "ciphertext", func(r bareRequest) (any, error) { return encode(gcm.Seal(nil, nil, r.Plaintext, nil), nil) })
	handle("verify/ecdsa-p256", "valid", func(r bareRequest) (any, error) {
		signature, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(r.Signature, prefix))
		return ecdsa.VerifyASN1(&ecKey.PublicKey, digest(r), signature), err
	})

	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	fmt.Printf("bare ready addr=https://%s\n", address)
	certFile, keyFile := certificateFiles(dir)
	return http.ServeTLS(listener, mux, certFile, keyFile)
}

func certificateFiles(dir string) (certFile, keyFile string) {
	return filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key")
}

// writeCertificate makes the self-signed certificate that all servers of a run use.
func writeCertificate(dir string) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, NotAfter: time.Now().Add(24 * time.Hour)}
	certDER, err1 := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	keyDER, err2 := x509.MarshalPKCS8PrivateKey(key)
	certFile, keyFile := certificateFiles(dir)
	return errors.Join(err1, err2,
		os.WriteFile(certFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certDER}), 0o600),
		os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}), 0o600))
}
