package dpop

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"errors"
	"fmt"
	"math/big"
	"net/http"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/jose"
)

// Prover makes proofs with one key. It is safe for concurrent use if that key is.
type Prover struct {
	sign       func(input []byte) ([]byte, error) // a closure, so that fmt cannot print the key
	header     string                             // encoded, with the dot
	thumbprint string
}

// GenerateProver returns a Prover with a new P-256 key, which lives only as long as the Prover.
func GenerateProver() (*Prover, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	return NewProver(key)
}

// NewProver returns a Prover for an ECDSA key (ES256, ES384 or ES512), an Ed25519 key (EdDSA), or an RSA key
// of 2048 to 8192 bits (RS256).
func NewProver(key crypto.Signer) (*Prover, error) {
	if key == nil {
		return nil, errors.New("dpop: the key is nil")
	}
	spki, _ := x509.MarshalPKIXPublicKey(key.Public()) // if this fails, no algorithm fits
	for _, alg := range [...]jose.Alg{jose.ES256, jose.ES384, jose.ES512, jose.EdDSA, jose.RS256} {
		jwk, err := jose.PublicJWK(spki, alg, "")
		if err != nil {
			continue
		}
		public, err := jose.ParseJWK(jwk) // refuses what a server would refuse
		if err != nil {
			return nil, fmt.Errorf("dpop: %w", err)
		}
		thumbprint, err := public.Thumbprint()
		if err != nil {
			return nil, fmt.Errorf("dpop: %w", err)
		}
		header := fmt.Appendf(nil, `{"alg":%q,"jwk":%s,"typ":"dpop+jwt"}`, alg, jwk)
		return &Prover{
			sign:       func(input []byte) ([]byte, error) { return signJWS(key, alg, input) },
			header:     base64.RawURLEncoding.EncodeToString(header) + ".",
			thumbprint: thumbprint,
		}, nil
	}
	return nil, errors.New("dpop: the key must be ECDSA on P-256, P-384 or P-521, Ed25519, or RSA")
}

// Thumbprint returns the thumbprint of the key (RFC 7638): a login's dpop_jkt, and a token's cnf.jkt.
func (p *Prover) Thumbprint() string { return p.thumbprint }

// Claims describes the request that a proof is made for.
type Claims struct {
	Method      string    // empty means GET
	URL         string    // absolute; query and fragment are left out of the proof
	AccessToken string    // empty at a token endpoint
	Nonce       string    // the server's latest DPoP-Nonce, if it has sent one
	IssuedAt    time.Time // zero means now
}

// Prove returns the value of the header DPoP for one request. A server accepts it once.
func (p *Prover) Prove(c Claims) (string, error) {
	switch {
	case p == nil || p.sign == nil:
		return "", errors.New("dpop: make a Prover with NewProver or GenerateProver")
	case normalURL(c.URL) == "":
		return "", errors.New("dpop: the URL must begin with https:// or http://, and have no user info")
	case c.IssuedAt.IsZero():
		c.IssuedAt = time.Now()
	}
	var ath string
	if c.AccessToken != "" {
		ath = TokenHash(c.AccessToken)
	}
	payload, err := json.Marshal(struct {
		JTI   string `json:"jti"`
		HTM   string `json:"htm"`
		HTU   string `json:"htu"`
		IAT   int64  `json:"iat"`
		ATH   string `json:"ath,omitzero"`
		Nonce string `json:"nonce,omitzero"`
	}{rand.Text(), cmp.Or(c.Method, http.MethodGet), withoutQuery(c.URL), c.IssuedAt.Unix(), ath, c.Nonce})
	if err != nil {
		return "", fmt.Errorf("dpop: %w", err)
	}
	input := base64.RawURLEncoding.AppendEncode([]byte(p.header), payload)
	sig, err := p.sign(input)
	if err != nil {
		return "", fmt.Errorf("dpop: signing the proof: %w", err)
	}
	return string(jose.AppendSignature(input, sig)), nil
}

// signJWS returns a signature in the form of RFC 7518, section 3.
func signJWS(key crypto.Signer, alg jose.Alg, input []byte) ([]byte, error) {
	if alg.Hash() != 0 {
		h := alg.Hash().New()
		h.Write(input)
		input = h.Sum(nil)
	}
	sig, err := key.Sign(rand.Reader, input, alg.Hash())
	public, isECDSA := key.Public().(*ecdsa.PublicKey)
	if err != nil || !isECDSA {
		return sig, err
	}
	var pair struct{ R, S *big.Int }
	bits := public.Params().BitSize
	if _, err := asn1.Unmarshal(sig, &pair); err != nil || pair.R.BitLen() > bits || pair.S.BitLen() > bits {
		return nil, errors.New("the key did not return an ECDSA signature in ASN.1")
	}
	size := (bits + 7) / 8
	return append(pair.R.FillBytes(make([]byte, size)), pair.S.FillBytes(make([]byte, size))...), nil
}
