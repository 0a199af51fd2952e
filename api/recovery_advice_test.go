package api

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestRestoreNamesUndeleteAsTheRemedy(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	const snapshot = "/v1/sys/storage/raft/snapshot"
	ask(t, s, "POST", "sys/mounts/eu", transitType, 204)
	for _, key := range []string{"eu/keys/k", "transit/keys/web"} {
		ask(t, s, "POST", key, "", 200)
		ask(t, s, "POST", key+"/config", `{"deletion_allowed":true}`, 200)
	}
	ask(t, s, "POST", "jwt/issuers/acme", `{"issuer":"https://acme.example","deletion_allowed":true}`, 200)
	backup := do(s, "GET", snapshot, rootToken, "").Body.String()
	if w := do(s, "POST", snapshot+"?dry_run=true", rootToken, backup); w.Code != 200 || strings.Contains(w.Body.String(), "undelete") {
		t.Errorf("with nothing deleted: %d %s", w.Code, w.Body)
	}
	for _, path := range []string{"sys/mounts/eu", "transit/keys/web", "jwt/issuers/acme"} {
		if w := do(s, "DELETE", "/v1/"+path, rootToken, ""); w.Code >= 300 {
			t.Fatalf("%s: %d %s", path, w.Code, w.Body)
		}
	}
	for _, query := range []string{"?dry_run=true", ""} {
		got := do(s, "POST", snapshot+query, rootToken, backup).Body.String()
		for _, want := range []string{"keys: web; use 'signet key undelete'", "issuers: acme; use 'signet issuer undelete'", "engines: eu/ (transit_"} {
			if !says(t, got, want) {
				t.Errorf("restore%s does not say %q: %s", query, want, got)
			}
		}
	}
}

func TestMovesAndUndeletesWarnOfWhatStaysBehind(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ask(t, s, "POST", "sys/mounts/team/a", transitType, 204)
	for _, key := range []string{"k", "earlier"} {
		ask(t, s, "POST", "team/a/keys/"+key, "", 200)
	}
	for name, path := range map[string]string{"all": "", "glob": "team*", "parent": "team", "own": "team/a", "sign": "team/a/sign/*", "other": "team/ab"} {
		if w := do(s, "POST", "/v1/sys/quotas/rate-limit/"+name, rootToken, `{"rate":1000,"path":"`+path+`"}`); w.Code >= 300 {
			t.Fatalf("%s: %d %s", name, w.Code, w.Body)
		}
	}
	wantLimits := func(path, body string, status int, want ...string) string {
		t.Helper()
		w := do(s, "POST", "/v1/"+path, rootToken, body)
		said := fmt.Sprint(w.Header().Values(wire.HeaderWarning), w.Body)
		var got []string
		for _, m := range regexp.MustCompile(`the rate limit (\w+) still applies`).FindAllStringSubmatch(said, -1) {
			got = append(got, m[1])
		}
		if w.Code != status || !slices.Equal(got, want) {
			t.Errorf("%s %s: %d %s, want warnings for %v", path, body, w.Code, said, want)
		}
		return said
	}
	wantLimits("sys/remount", `{"from":"team/a","to":"team/b"}`, 200)
	wantLimits("sys/remount", `{"from":"team/b","to":"eu"}`, 200, "glob", "parent")

	undelete := fmt.Sprint("sys/deleted-mounts/", ask(t, s, "GET", "sys/mounts/eu", "", 200)["accessor"], "/undelete")
	ask(t, s, "DELETE", "sys/mounts/eu", "", 204)
	if said := wantLimits(undelete, "", 204); strings.Contains(said, "stay deleted") {
		t.Error(said)
	}
	ask(t, s, "POST", "eu/keys/earlier/config", `{"deletion_allowed":true}`, 200)
	ask(t, s, "DELETE", "eu/keys/earlier", "", 204)
	ask(t, s, "DELETE", "sys/mounts/eu", "", 204)
	ask(t, s, "POST", "sys/mounts/eu", transitType, 204)
	if said := wantLimits(undelete, `{"path":"back"}`, 204, "own", "sign"); !says(t, said, "stay deleted (1, such as earlier") {
		t.Error(said)
	}
}
