package api

import (
	"fmt"
	"strings"
	"testing"
)

// hashQuery returns the search parameters that find a value in the records of a key.
func hashQuery(t *testing.T, s *Server, body string) string {
	t.Helper()
	var hashes []string
	for _, hash := range ask(t, s, "POST", "sys/audit-hash", body, 200)["hashes"].([]any) {
		hashes = append(hashes, hash.(string))
	}
	return "&hash=" + strings.Join(hashes, ",")
}

func TestMountPathInARecordIsBounded(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	long := strings.Repeat("part/", 1000) + "x"
	ask(t, s, "DELETE", "sys/mounts/"+long, "", 204)
	if w := do(s, "GET", "/v1/sys/audit/search?operation=sys/mounts/delete", rootToken, ""); w.Code != 200 || strings.Contains(w.Body.String(), long[:600]) {
		t.Errorf("a record has a path of any length: %d, %d bytes", w.Code, w.Body.Len())
	}
}

// Records outlive their mount, and so must the search for a value in them.
func TestAuditHashesOfFormerMounts(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, mount := range []string{"moved", "deleted", "replaced"} {
		ask(t, s, "POST", "sys/mounts/"+mount, transitType, 204)
		ask(t, s, "POST", mount+"/keys/"+mount, "", 200)
		ask(t, s, "POST", mount+"/hmac/"+mount, hi, 200)
	}
	ask(t, s, "POST", "sys/remount", `{"from":"moved","to":"elsewhere"}`, 200)
	ask(t, s, "DELETE", "sys/mounts/deleted?grace=0", "", 204)
	ask(t, s, "DELETE", "sys/mounts/replaced", "", 204)
	ask(t, s, "POST", "sys/mounts/replaced", transitType, 204)
	for name, mount := range map[string]string{"replaced": "", "moved": "moved", "deleted": "deleted"} {
		query := hashQuery(t, s, fmt.Sprintf(`{"key":%q,"mount":%q,"operation":"transit/hmac","input":"aGk="}`, name, mount))
		runSteps(t, s, rootToken, mountStep{"GET", "sys/audit/search?mount=" + name + query, "", 200, name + "/hmac/" + name})
	}
	runSteps(t, s, rootToken, []mountStep{
		{"POST", "transit/keys/replaced", "", 200, ""},
		{"POST", "sys/audit-hash", `{"key":"replaced","input":"aGk="}`, 400, "bad_request | name the mount"},
		{"POST", "replaced/keys/replaced", "", 200, ""},
		{"POST", "sys/audit-hash", `{"key":"replaced/replaced","input":"aGk="}`, 200, "2 mounts at this path"},
		{"POST", "sys/audit-hash", `{"key":"never/k","input":"aGk="}`, 404, ""},
	}...)
}

func TestKeyOfAnUndeletedMountHasNoFormerName(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ask(t, s, "POST", "sys/mounts/eu", transitType, 204)
	ask(t, s, "POST", "eu/keys/k", "", 200)
	accessor := ask(t, s, "GET", "sys/mounts/eu", "", 200)["accessor"]
	ask(t, s, "DELETE", "sys/mounts/eu", "", 204)
	ask(t, s, "POST", fmt.Sprint("sys/deleted-mounts/", accessor, "/undelete"), "", 204)
	if keys := fmt.Sprint(ask(t, s, "GET", "sys/audit/inventory", "", 200)["keys"]); strings.Contains(keys, "former_name") {
		t.Error(keys)
	}
}
