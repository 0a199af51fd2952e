package main

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"math/big"
	"runtime"
	"time"

	"github.com/cloudflare/circl/sign/mldsa/mldsa65"
	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/sys/unix"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/mldsakey"
	local "github.com/signet-kms/signet/client/verify"
)

// A verifierRow is what a service spends on one token, in this process.
type verifierRow struct {
	Alg                string
	Verify, Bare, OIDC cost
}

func (b *bench) verifiers(ctx context.Context) error {
	s, err := b.newNode(ctx, signet, "")
	if err != nil {
		return err
	}
	for _, alg := range []string{"ES256", "EdDSA", "RS256", "ML-DSA-65"} {
		log.Print("verify in a service, ", alg)
		if err := b.verifier(ctx, s, alg); err != nil {
			return fmt.Errorf("%s: %w", alg, err)
		}
	}
	return nil
}

func (b *bench) verifier(ctx context.Context, s *server, alg string) error {
	const audience = "api://orders"
	name := fmt.Sprint("service", len(b.Verifiers))
	url := s.URL + "/issuers/" + name
	var issued struct{ Data struct{ Token string } }
	var jwks json.RawMessage
	if err := errors.Join(
		s.apply(ctx,
			write{"jwt/issuers/" + name, fmt.Sprintf(`{"issuer":%q,"alg":%q}`, url, alg)},
			write{"jwt/issuers/" + name + "/profiles/access", `{"audience":["` + audience + `"],"scopes":["orders:read","orders:write"]}`}),
		s.admin(ctx, "POST", "jwt/sign/"+name+"/access", `{"sub":"user:1","scope":"orders:read orders:write"}`, &issued),
		getJSON(s, url+"/jwks.json", &jwks),
	); err != nil {
		return err
	}
	token := issued.Data.Token
	v, err := local.New(url, local.Audience(audience), local.HTTPClient(s.http1))
	if err != nil {
		return err
	}
	defer v.Close()
	bareCheck, err := bareSignatureCheck(jwks, token)
	if err != nil {
		return err
	}
	checks := []func() error{func() error { _, err := v.Verify(ctx, token, "orders:read"); return err }, bareCheck}
	if jose.Alg(alg).Kty() != jose.KtyAKP {
		provider, err := oidc.NewProvider(oidc.ClientContext(ctx, s.http1), url)
		if err != nil {
			return err
		}
		other := provider.Verifier(&oidc.Config{ClientID: audience})
		checks = append(checks, func() error { _, err := other.Verify(ctx, token); return err })
	}

	var costs [3]cost
	for round := range 1 + b.Rounds { // the first warms up
		for i, check := range checks {
			cpu, err := ownCPU(check, b.Turn)
			if err != nil {
				return err
			}
			if round > 0 {
				costs[i].addRound(cpu, b.Rounds)
			}
		}
	}
	b.Verifiers = append(b.Verifiers, verifierRow{alg, costs[0], costs[1], costs[2]})
	return ctx.Err()
}

func getJSON(s *server, url string, into any) error {
	resp, err := s.http1.Get(url)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	return json.NewDecoder(resp.Body).Decode(into)
}

// ownCPU repeats check for d, and returns this process's processor time for one call, in µs.
func ownCPU(check func() error, d time.Duration) (float64, error) {
	runtime.GC() // the garbage of the turn before
	var before, after unix.Timespec
	calls, err := 0, unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &before)
	for end := time.Now().Add(d); err == nil && (calls == 0 || time.Now().Before(end)); calls++ {
		err = check()
	}
	err = errors.Join(err, unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &after))
	return float64(after.Nano()-before.Nano()) / 1000 / float64(calls), err
}

// bareSignatureCheck returns the cryptography of a token's check alone.
func bareSignatureCheck(jwks []byte, token string) (func() error, error) {
	set, err1 := jose.ParseJWKS(jwks)
	t, err2 := jose.Parse(token)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	input, sig := t.SigningInput, t.Signature
	digest := func() []byte { sum := sha256.Sum256(input); return sum[:] }
	var valid func() bool
	switch key := set.Keys[0].Key().(type) {
	case *ecdsa.PublicKey:
		r, s := new(big.Int).SetBytes(sig[:32]), new(big.Int).SetBytes(sig[32:])
		valid = func() bool { return ecdsa.Verify(key, digest(), r, s) }
	case ed25519.PublicKey:
		valid = func() bool { return ed25519.Verify(key, input, sig) }
	case *rsa.PublicKey:
		valid = func() bool { return rsa.VerifyPKCS1v15(key, crypto.SHA256, digest(), sig) == nil }
	case *mldsakey.PublicKey:
		expanded := new(mldsa65.PublicKey)
		expanded.Unpack((*[mldsa65.PublicKeySize]byte)(key.Bytes()))
		valid = func() bool { return mldsa65.Verify(expanded, input, nil, sig) }
	}
	return func() error {
		if !valid() {
			return errors.New("the bare check refuses the token")
		}
		return nil
	}, nil
}
