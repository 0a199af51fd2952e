package jose

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/mldsakey"
)

func TestAKPKeys(t *testing.T) {
	t.Parallel()
	key, err := mldsakey.NewPublicKey(mldsakey.MLDSA44, bytes.Repeat([]byte{7}, 1312))
	if err != nil {
		t.Fatal(err)
	}
	written, err := PublicJWK(key.SPKI(), MLDSA44, "k")
	good := `{"alg":"ML-DSA-44","kid":"k","kty":"AKP","pub":"` + b64.EncodeToString(key.Bytes()) + `","use":"sig"}`
	if err != nil || string(written) != good {
		t.Fatalf("%s, %v", written, err)
	}
	parsed, err := ParseJWK(written)
	if err != nil || !key.Equal(parsed.Key()) || parsed.CheckVerify(MLDSA44) != nil {
		t.Fatalf("parsed as another key, or %v", err)
	}
	for _, alg := range []Alg{MLDSA65, MLDSA87, EdDSA, HS256} {
		if _, err := PublicJWK(key.SPKI(), alg, "k"); !errors.Is(err, ErrKeyUse) || !errors.Is(parsed.CheckVerify(alg), ErrKeyUse) {
			t.Errorf("the key is accepted for %s: %v", alg, err)
		}
	}
	if _, err := RecipientJWK(key.SPKI(), "ECDH-ES", "k"); !errors.Is(err, ErrKeyUse) || !errors.Is(parsed.CheckEncrypt("ECDH-ES"), ErrKeyUse) {
		t.Errorf("the key is accepted for encryption: %v", err)
	}
	for _, c := range []struct {
		old, new string
		want     error
	}{
		{`"alg":"ML-DSA-44",`, ``, ErrUnsupportedKey},
		{`ML-DSA-44`, `SLH-DSA-SHA2-128s`, ErrUnsupportedKey},
		{`ML-DSA-44`, `ML-DSA-65`, ErrJWK},
		{`ML-DSA-44`, `ES256`, ErrJWK},
		{`"AKP"`, `"OKP"`, ErrJWK},
		{`"pub"`, `"x"`, ErrJWK},
		{`","use"`, `==","use"`, ErrJWK},
		{`"sig"`, `"enc"`, ErrJWK},
		{`"kid"`, `"priv"`, ErrPrivateMember},
	} {
		if _, err := ParseJWK([]byte(strings.Replace(good, c.old, c.new, 1))); !errors.Is(err, c.want) {
			t.Errorf("%s for %s: %v, want %v", c.new, c.old, err, c.want)
		}
	}
}
