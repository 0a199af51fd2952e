//go:build go1.27 && goexperiment.jsonv2

package wire

import (
	"encoding/json/v2"
	"testing"
)

func TestStandardJSONV2WritesSecrets(t *testing.T) {
	t.Parallel()

	got, err := json.Marshal([]any{SecretOf("token"), BytesOf([]byte("hi")), KeyBackupOf([]byte("backup"))})
	if err != nil {
		t.Fatal(err)
	}
	if want := `["token","aGk=","backup"]`; string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
