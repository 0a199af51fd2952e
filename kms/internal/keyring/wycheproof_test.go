package keyring

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/test/harness/wycheproof"
)

// stricter lists, by file and tcId, the cases that Wycheproof considers valid but we reject.
func stricter() map[string][]int {
	return map[string][]int{
		"json_web_signature_test.json": {
			346, 350, // the token uses PS384, but its JWK allows only PS256
			347, 351, // the JWK's alg is "ES521", which is not registered
			372, 373, // the base64url contains "?", which RFC 7515, section 2, does not allow
		},
		"json_web_encryption_test.json": {
			100, 101, 102, 103, 104, 105, 112, 128, // RSA1_5 is not implemented
			135, // compressed tokens (the "zip" header) are not supported
		},
	}
}

// contradicted lists Wycheproof cases that are marked invalid but are identical to a valid case. It
// maps each tcId to the tcId of the valid case. Wycheproof's comments say that the invalid tokens
// contain "=" padding, but the vector file omits it. TestWycheproofJOSE adds the padding and checks
// that the tokens are then rejected.
func contradicted() map[int]int { return map[int]int{367: 357, 370: 357} }

type vectorFile struct {
	TestGroups []struct {
		Public, Private json.RawMessage
		Tests           []vectorCase
	}
}

type vectorCase struct {
	TcID            int
	Comment, Result string
	JWS, JWE        vectorToken
	PT              *string
}

// vectorToken is a test case's token, in either the compact or the JSON serialization.
type vectorToken string

func (v *vectorToken) UnmarshalJSON(raw []byte) error {
	if raw[0] == '{' {
		*v = vectorToken(raw)
		return nil
	}
	return json.Unmarshal(raw, (*string)(v))
}

func readVectors(t testing.TB, name string) *vectorFile {
	t.Helper()
	raw, err := fs.ReadFile(wycheproof.Vectors(t), name)
	if err != nil {
		t.Fatal(err)
	}
	f := &vectorFile{}
	if err := json.Unmarshal(raw, f); err != nil {
		t.Fatal(err)
	}
	return f
}

func vectorFiles() []string {
	return []string{"json_web_signature_test.json", "json_web_key_test.json", "json_web_crypto_test.json", "json_web_encryption_test.json"}
}

// TestWycheproofJOSE verifies or decrypts all 649 cases, of which 632 give the expected result. The
// exceptions are 15 valid cases that we reject (see func stricter) and 2 mislabeled cases (see func
// contradicted).
func TestWycheproofJOSE(t *testing.T) {
	t.Parallel()
	w := newVectorKeyring(t)
	agree, refused, twins := 0, 0, 0
	for _, name := range vectorFiles() {
		valid := map[int]vectorCase{}
		for _, g := range readVectors(t, name).TestGroups {
			for _, c := range g.Tests {
				err := w.vector(t, g.Public, g.Private, c)
				switch twin, is := contradicted()[c.TcID]; {
				case c.Result == "valid" && slices.Contains(stricter()[name], c.TcID):
					if err == nil {
						t.Errorf("%s, case %d is accepted: take it off the list", name, c.TcID)
					}
					refused++
				case is && name == vectorFiles()[0]:
					w.twin(t, g.Private, c, valid[twin])
					twins++
				case (c.Result == "valid") != (err == nil):
					t.Errorf("%s, case %d, %s: %s in the vectors, here %v", name, c.TcID, c.Comment, c.Result, err)
				default:
					agree++
				}
				if err == nil {
					valid[c.TcID] = c
				}
			}
		}
	}
	if agree != 632 || refused != 15 || twins != 2 {
		t.Errorf("%d cases end as the vector says, %d are refused on purpose, %d contradict a valid one; want 632, 15 and 2", agree, refused, twins)
	}
}

// twin checks a mislabeled test case c (see func contradicted). Its token must equal that of the
// valid case, and must be rejected once "=" padding is added.
func (w *vectorKeyring) twin(t *testing.T, key json.RawMessage, c, valid vectorCase) {
	t.Helper()
	if c.JWS != valid.JWS || valid.JWS == "" {
		t.Errorf("case %d is not the same as case %d any more: take it off the list", c.TcID, valid.TcID)
	}
	parts := strings.Split(string(c.JWS), ".")
	for i := range parts {
		padded := slices.Clone(parts)
		padded[i] += "=="[:(4-len(parts[i])%4)%4]
		if padded[i] == parts[i] {
			padded[i] += "="
		}
		if _, err := w.verifyVector(t, key, strings.Join(padded, ".")); !errors.Is(err, jose.ErrMalformed) {
			t.Errorf("case %d with padding in segment %d: %v", c.TcID, i, err)
		}
	}
}

func (w *vectorKeyring) vector(t testing.TB, public, private json.RawMessage, c vectorCase) error {
	if c.JWE != "" {
		plaintext, err := w.decryptVector(t, private, string(c.JWE))
		if err == nil && c.PT != nil && hex.EncodeToString(plaintext) != *c.PT {
			t.Errorf("case %d: decrypted to %x", c.TcID, plaintext)
		}
		return err
	}
	if public == nil {
		public = private
	}
	_, err := w.verifyVector(t, public, string(c.JWS))
	return err
}
