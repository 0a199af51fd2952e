package vaultsdk

import (
	"bytes"
	"encoding/json"
	"flag"
	"net/http"
	"os"
	"testing"

	"github.com/signet-kms/signet/test/harness/daemon"
)

var update = flag.Bool("update", false, "write the backups to kms/transit/testdata")

const token = "dev-root-of-the-backup-tests"

type object = map[string]any

func TestBackupsOfTheLibraryRestore(t *testing.T) {
	samples := plan()
	for i := range samples {
		samples[i].make(t)
	}
	if *update {
		text, err := json.MarshalIndent(samples, "", "\t")
		succeeds(t, err)
		succeeds(t, os.WriteFile("../../../kms/transit/testdata/"+library+"_backups.json", append(text, '\n'), 0o644))
	}
	url := daemon.StartForTest(t, daemon.DevArgs(token)...).URL
	for _, s := range samples {
		t.Run(s.Name, func(t *testing.T) {
			post := func(path string, body object) object {
				t.Helper()
				if s.Derived && (body["ciphertext"] != nil || body["plaintext"] != nil || body["signature"] != nil) {
					body["context"] = encode(derivation)
				}
				return post(t, url+"/v1/transit/"+path, body)
			}
			key := post("restore", object{"backup": s.Backup})
			if key["type"] != s.Type || key["latest_version"] != float64(s.Latest) || key["min_decryption_version"] != float64(s.MinDecryption) || key["exportable"] != false {
				t.Errorf("restored as %v", key)
			}
			post("keys/"+s.Name+"/config", object{"min_decryption_version": s.First})
			for _, ciphertext := range s.Ciphertexts {
				if got := post("decrypt/"+s.Name, object{"ciphertext": ciphertext}); got["plaintext"] != encode(message) {
					t.Errorf("%s decrypts to %v", ciphertext, got)
				}
			}
			for field, values := range map[string][]string{"signature": s.Signatures, "hmac": s.HMACs} {
				for _, value := range values {
					if post("verify/"+s.Name, object{"input": encode(message), field: value})["valid"] != true {
						t.Errorf("the %s %s is not valid", field, value)
					}
				}
			}
			if s.Convergent {
				if got, want := post("encrypt/"+s.Name, object{"plaintext": encode(message)})["ciphertext"], s.Ciphertexts[len(s.Ciphertexts)-1]; got != want {
					t.Errorf("encrypted to %v, and the library to %s", got, want)
				}
			}
		})
	}
}

// post returns the data of a successful response.
func post(t *testing.T, url string, body object) object {
	t.Helper()
	text, err := json.Marshal(body)
	succeeds(t, err)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, bytes.NewReader(text))
	succeeds(t, err)
	req.Header.Set("X-Vault-Token", token)
	resp, err := http.DefaultClient.Do(req)
	succeeds(t, err)
	defer resp.Body.Close()
	var out struct {
		Data   object
		Errors []string
	}
	succeeds(t, json.NewDecoder(resp.Body).Decode(&out))
	if resp.StatusCode != http.StatusOK {
		t.Fatalf("%s: %d %v", url, resp.StatusCode, out.Errors)
	}
	return out.Data
}
