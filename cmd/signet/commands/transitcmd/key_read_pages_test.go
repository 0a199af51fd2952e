package transitcmd

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

func TestReadAllKeepsTheStatesOfEveryPage(t *testing.T) {
	t.Parallel()
	pages := map[string]string{
		"0": `"keys":{"1":5},"version_states":{"1":"compromised"},"version_info":{"1":{"state":"compromised"}}`,
		"1": `"keys":{"2":6},"version_info":{"2":{"state":"active"}}`,
	}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, `{"data":{"name":"box","type":"hmac","latest_version":2,"min_available_version":1,`+pages[r.URL.Query().Get("after")]+`}}`)
	}))
	defer s.Close()
	c, err := client.New(client.Config{Addresses: []string{s.URL}, Token: client.StaticToken(wire.SecretOf("token"))})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	key, err := readAll(t.Context(), c.Transit("transit"), "box")
	got := fmt.Sprintf("%d %v %s %s", len(key.Keys), key.VersionStates, key.VersionInfo["1"].State, key.VersionInfo["2"].State)
	if err != nil || got != "2 map[1:compromised] compromised active" {
		t.Errorf("got %s, %v", got, err)
	}
}
