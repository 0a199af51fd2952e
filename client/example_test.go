package client_test

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

// Sign a file's bytes with the latest version of a key, and ask the server
// whether the signature is good.
func Example() {
	cl, err := client.New(client.FromEnvironment()) // reads SIGNET_ADDR, SIGNET_TOKEN and related variables
	if err != nil {
		log.Fatal(err)
	}
	ctx, keys := context.Background(), cl.Transit("")

	input := wire.BytesOf([]byte("hello\n"))
	signed, err := keys.Sign(ctx, "release", wire.SignRequest{Input: input})
	switch {
	case errors.Is(err, client.ErrSealed):
		log.Fatal("somebody has to unseal the server first")
	case err != nil:
		log.Fatal(err)
	}
	valid, err := keys.Verify(ctx, "release", wire.VerifyRequest{Input: input, Signature: signed.Signature})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("version:", signed.KeyVersion, "valid:", valid)
	// Output: version: 1 valid: true
}

// With several addresses, calls go to the first node and fail over to the others. Callers do not
// notice a stopped node or a leader election.
func ExampleNew_cluster() {
	cl, err := client.New(client.Config{
		Addresses: []string{"https://signet-1.example:8200", "https://signet-2.example:8200", "https://signet-3.example:8200"},
		Token:     client.EnvironmentToken(),
		CACert:    "/etc/signet/ca.pem",
		Timeout:   20 * time.Second, // time limit for each call, including its retries
	})
	if err != nil {
		log.Fatal(err)
	}
	ctx, keys := context.Background(), cl.Transit("")

	// The server applies a request only once per idempotency key. With a fixed key such as "release
	// 7", the program can be run again after a crash without rotating twice.
	rotated, err := keys.RotateKey(client.WithIdempotencyKey(ctx, "release 7"), "release")
	if errors.Is(err, client.ErrOutcomeUnknown) {
		log.Fatal("no node answered in time: run this again")
	}
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(rotated.LatestVersion)

	// Pass this raft log index to another client, so that it sees the new key version on any node.
	index := cl.Index()
	other, err := client.New(client.FromEnvironment()) // SIGNET_ADDR may list several addresses, separated by commas
	if err != nil {
		log.Fatal(err)
	}
	other.AtLeast(index)
}

// Use a Signer wherever Go code expects a private key. It sends the digest to the server, and the
// key never leaves the server.
func ExampleSigner() {
	cl, err := client.New(client.FromEnvironment())
	if err != nil {
		log.Fatal(err)
	}
	signer, err := cl.Transit("").Signer(context.Background(), "release", client.SignerOptions{})
	if err != nil {
		log.Fatal(err)
	}

	digest := sha256.Sum256([]byte("hello\n"))
	signature, err := signer.Sign(nil, digest[:], crypto.SHA256)
	if err != nil {
		log.Fatal(err)
	}
	public := signer.Public().(*ecdsa.PublicKey)
	fmt.Println("valid:", ecdsa.VerifyASN1(public, digest[:], signature))

	// The same Signer can sign a certificate request or a certificate.
	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{
		Subject: pkix.Name{CommonName: "release signing"},
	}, signer)
	if err != nil {
		log.Fatal(err)
	}
	parsed, err := x509.ParseCertificateRequest(request)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(parsed.Subject, parsed.SignatureAlgorithm)
	// Output:
	// valid: true
	// CN=release signing ECDSA-SHA256
}

// Encrypt a value for your database, and decrypt it again.
func ExampleTransit_Encrypt() {
	cl, err := client.New(client.FromEnvironment())
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	transit := cl.Transit("")

	encrypted, err := transit.Encrypt(ctx, "orders", wire.EncryptRequest{Plaintext: wire.BytesOf([]byte("order 1001"))})
	if err != nil {
		log.Fatal(err)
	}

	plaintext, err := transit.Decrypt(ctx, "orders", wire.DecryptRequest{Ciphertext: encrypted.Ciphertext})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s\n", plaintext)
	// Output: order 1001
}

// Sign a JWT without a JWT library, and publish the keys that verify it. If you use golang-jwt or go-jose, see the
// subpackages golangjwt and gojose.
func ExampleKeySet() {
	cl, err := client.New(client.FromEnvironment())
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()

	keys, err := cl.Transit("").KeySet(ctx, "release", "ES256", client.KeySetOptions{})
	if err != nil {
		log.Fatal(err)
	}
	defer keys.Close()
	http.Handle("/.well-known/jwks.json", keys)

	encode := base64.RawURLEncoding.EncodeToString
	token, err := keys.Sign(ctx, func(key *client.Signer) ([]byte, error) {
		header, err := json.Marshal(map[string]string{"alg": "ES256", "kid": key.KeyID()})
		if err != nil {
			return nil, err
		}

		input := encode(header) + "." + encode([]byte(`{"sub":"user:1"}`))
		signature, err := key.SignJWS(ctx, "ES256", []byte(input))
		if err != nil {
			return nil, err
		}
		return []byte(input + "." + encode(signature)), nil
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%.20s...\n", token)
	// Output: eyJhbGciOiJFUzI1NiIs...
}

// Give a client its own login. It logs in again before its token expires, and if the token is revoked.
func ExampleAppRole_TokenSource() {
	config := client.FromEnvironment()
	admin, err := client.New(config)
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	approle := admin.AppRole()

	// An administrator creates the credentials once.
	if err := approle.WriteRole(ctx, "web", wire.AppRoleRequest{}); err != nil {
		log.Fatal(err)
	}
	roleID, err := approle.RoleID(ctx, "web")
	if err != nil {
		log.Fatal(err)
	}
	secret, err := approle.CreateSecretID(ctx, "web", wire.SecretIDRequest{})
	if err != nil {
		log.Fatal(err)
	}

	// The service logs in with them. Any client can provide the token source, even one without a token.
	config.Token = approle.TokenSource(roleID, secret.SecretID)
	service, err := client.New(config)
	if err != nil {
		log.Fatal(err)
	}

	if err := service.Token().RevokeSelf(ctx); err != nil {
		log.Fatal(err)
	}
	self, err := service.Token().LookupSelf(ctx)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(self.Path)
	// Output: auth/approle/login
}

// Get the ID of a call's audit record, so that you can add it to your own log.
func ExampleOnRequestID() {
	cl, err := client.New(client.FromEnvironment())
	if err != nil {
		log.Fatal(err)
	}

	var requestID string
	ctx := client.OnRequestID(context.Background(), func(id string) { requestID = id })

	_, err = cl.Transit("").Sign(ctx, "release", wire.SignRequest{Input: wire.BytesOf([]byte("hello\n"))})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("the request ID has", len(requestID), "characters")
	// Output: the request ID has 36 characters
}
