package main

import (
	"bytes"
	"context"
	"crypto"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"log"
	"net/http"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

// An operation is a row of the page's first table.
type operation struct {
	name    string
	callers int
	on      []kind // the servers that offer it; the first is the Signet
	prepare preparer
}

// A preparer sets a server up for an operation, and returns the call to repeat.
type preparer func(context.Context, *server) (call, error)

func allOperations() []operation {
	all, peers := []kind{signet, vault, bare}, []kind{signet, vault}
	return []operation{
		{"ES256 sign", 16, all, sign("ecdsa-p256")},
		{"ES256 sign, Go SDK", 16, peers, signWithSDK},
		{"ES256 sign, HTTP/2", 16, all, signOverHTTP2},
		{"ES256 sign, one caller", 1, peers, sign("ecdsa-p256")},
		{"ES256 sign, the SDK's `Signer`, 64 callers", 64, []kind{signet}, signCoalesced},
		{"ES256 sign, batch of 100", 16, peers, signBatch},
		{"ES256 sign, batch of 100, libcrypto build", 16, []kind{libcrypto, vault}, signBatch},
		{"ES256 verify", 16, all, verify},
		{"Ed25519 sign", 16, all, sign("ed25519")},
		{"AES-256-GCM encrypt", 16, all, post("transit/encrypt/aes256-gcm96", withMessage("plaintext"), `"ciphertext":"vault:v1:`)},
		{"RSA-2048 sign", 16, all, sign("rsa-2048")},
		{"RSA-2048 sign, libcrypto build", 16, []kind{libcrypto, vault}, sign("rsa-2048")},
		{"issue a JWT, ES256", 16, peers, issueJWT},
		{"JWT login, batch token", 16, peers, loginWithJWT},
		{"create a token (a write)", 16, peers, post("auth/token/create", tokenRequest, `"client_token":"`)},
	}
}

type operationRow struct {
	Name                string
	Signet, Vault, Bare cost
}

func (b *bench) operations(ctx context.Context) (err error) {
	nodes := map[kind]*server{}
	for k := range b.binaries {
		if nodes[k], err = b.newNode(ctx, k, ""); err != nil {
			return err
		}
	}
	for _, op := range allOperations() {
		if nodes[op.on[0]] == nil {
			continue
		}
		log.Print(op.name)
		var servers []*server
		for _, k := range op.on {
			if nodes[k] != nil {
				servers = append(servers, nodes[k])
			}
		}
		costs, err := b.compare(ctx, op, servers)
		if err != nil {
			return fmt.Errorf("%s: %w", op.name, err)
		}
		b.Operations = append(b.Operations, operationRow{op.name, costs[servers[0]], costs[nodes[vault]], costs[nodes[bare]]})
	}
	return nil
}

const (
	tokenRequest = `{"policies":["bench"],"ttl":"1h"}`
	signed       = `"signature":"vault:v1:`
)

// message is what is signed or encrypted.
func message() []byte { return bytes.Repeat([]byte("signet. "), 32) }

func withMessage(field string) string {
	return fmt.Sprintf(`{%q:%q}`, field, base64.StdEncoding.EncodeToString(message()))
}

// expect returns a call that fails unless the response contains want.
func (s *server) expect(via *http.Client, token, method, path, body, want string) call {
	return func(ctx context.Context) error {
		response, err := s.send(ctx, via, token, method, path, body)
		if err == nil && !bytes.Contains(response, []byte(want)) {
			err = fmt.Errorf("%s: %s %s: the response lacks %s", s.kind, method, path, want)
		}
		return err
	}
}

// post is an operation that needs no set-up.
func post(path, body, want string) preparer {
	return func(_ context.Context, s *server) (call, error) {
		return s.expect(s.http1, s.token, "POST", path, body, want), nil
	}
}

func sign(key string) preparer { return post("transit/sign/"+key, withMessage("input"), signed) }

func signBatch(ctx context.Context, s *server) (call, error) {
	items := strings.Join(slices.Repeat([]string{withMessage("input")}, 100), ",")
	return post("transit/sign/ecdsa-p256", `{"batch_input":[`+items+`]}`, signed)(ctx, s)
}

func signOverHTTP2(_ context.Context, s *server) (call, error) {
	return s.expect(s.http2, s.token, "POST", "transit/sign/ecdsa-p256", withMessage("input"), signed), nil
}

func verify(ctx context.Context, s *server) (call, error) {
	var out struct{ Data struct{ Signature string } }
	if err := s.admin(ctx, "POST", "transit/sign/ecdsa-p256", withMessage("input"), &out); err != nil {
		return nil, err
	}
	body := fmt.Sprintf(`{"input":%q,"signature":%q}`, base64.StdEncoding.EncodeToString(message()), out.Data.Signature)
	return post("transit/verify/ecdsa-p256", body, `"valid":true`)(ctx, s)
}

// sdk returns a client with the default settings.
func (s *server) sdk() (*client.Client, error) {
	return client.New(client.Config{Addresses: []string{s.URL}, CACert: s.config.TLSCert, Token: client.StaticToken(wire.SecretOf(s.token))})
}

func signWithSDK(_ context.Context, s *server) (call, error) {
	c, err := s.sdk()
	request := wire.SignRequest{Input: wire.BytesOf(message())}
	return func(ctx context.Context) error {
		_, err := c.Transit("").Sign(ctx, "ecdsa-p256", request)
		return err
	}, err
}

func signCoalesced(ctx context.Context, s *server) (call, error) {
	c, err := s.sdk()
	if err != nil {
		return nil, err
	}
	signer, err := c.Transit("").Signer(ctx, "ecdsa-p256", client.SignerOptions{})
	digest := sha256.Sum256(message())
	return func(ctx context.Context) error {
		_, err := signer.SignContext(ctx, digest[:], crypto.SHA256)
		return err
	}, err
}

// createIssuer creates the issuer "bench" with the profile "access".
func (s *server) createIssuer(ctx context.Context) error {
	return s.apply(ctx,
		write{"jwt/issuers/bench", `{"issuer":"https://bench.example","alg":"ES256"}`},
		write{"jwt/issuers/bench/profiles/access", `{"audience":["api://orders"],"subject":"^user:"}`})
}

// issueJWT asks Vault for its nearest equivalent: an identity token for the caller's entity.
func issueJWT(ctx context.Context, s *server) (call, error) {
	const issued = `"token":"eyJ`
	if s.kind != vault {
		err := s.createIssuer(ctx)
		return s.expect(s.http1, s.token, "POST", "jwt/sign/bench/access", `{"sub":"user:1","aud":"api://orders"}`, issued), err
	}
	err := s.apply(ctx,
		write{"identity/oidc/key/bench", `{"algorithm":"ES256","allowed_client_ids":["*"]}`},
		write{"identity/oidc/role/access", `{"key":"bench","client_id":"api://orders","ttl":"15m"}`},
		write{"auth/token/roles/user", `{"allowed_entity_aliases":["user"]}`})
	if err != nil {
		return nil, err
	}
	token, err := s.newToken(ctx, "auth/token/create/user", `{"policies":["bench"],"entity_alias":"user"}`)
	return s.expect(s.http1, token, "GET", "identity/oidc/token/access", "", issued), err
}
