package auditquery_test

import (
	"crypto/sha512"
	"encoding/base64"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/transit"
)

func TestHashesFindAJWTOfATransitKey(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ecdsa-p384")
	encode := func(text string) string { return base64.RawURLEncoding.EncodeToString([]byte(text)) }
	inputFor := func(sub string) string { return encode(`{"alg":"ES384"}`) + "." + encode(`{"sub":"`+sub+`"}`) }

	byServer := func(sub string, batch bool) string {
		items := []transit.Item{{Claims: []byte(`{"sub":"` + sub + `"}`)}}
		results, err := n.Transit.SignJWT(n.RootCall("x"), ref, "", transit.SignOptions{}, items, batch)
		n.Succeeds(err)
		return string(results[0].Token)
	}
	byCaller := func(sub string, prehashed bool) string {
		input := inputFor(sub)
		if prehashed {
			digest := sha512.Sum384([]byte(input))
			input = string(digest[:])
		}
		options := transit.SignOptions{Hash: "sha2-384", Marshaling: "jws", Prehashed: prehashed}
		items := []transit.Item{{Input: kmstest.Field(input)}}
		results, err := n.Transit.Sign(n.RootCall("x"), ref, options, items, false)
		n.Succeeds(err)
		return inputFor(sub) + "." + strings.TrimPrefix(results[0].Text, "vault:v1:")
	}

	genuine := byCaller("a", false)
	stolenSignature := genuine[strings.LastIndex(genuine, "."):]
	for name, test := range map[string]struct {
		token string
		found bool
	}{
		"built by the server": {byServer("b", false), true},
		"in a batch":          {byServer("c", true), true},
		"saved in a file":     {"\ufeffBearer " + byServer("d", false) + "\r\n", true},
		"built by the caller": {genuine, true},
		"prehashed":           {byCaller("e", true), true},
		"with forged claims":  {inputFor("root") + stolenSignature, false},
	} {
		out, err := hash(n, "web", "", "", test.token)
		n.Succeeds(err)

		found := len(find(n, "operation=transit/sign&hash="+strings.Join(out.Hashes, ",")).Records) > 0
		if found != test.found {
			t.Errorf("a token %s: found is %v, want %v", name, found, test.found)
		}
	}
}
