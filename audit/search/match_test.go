package search

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/signet-kms/signet/audit"
)

// answer returns the seqs that f finds, then the values, requests and items of each group.
func answer(t *testing.T, log *audit.Log, f Filter, by ...string) string {
	t.Helper()
	text := fmt.Sprint(seqs(find(t.Context(), t, log, Query{Filter: f}).Hits))
	c, err := Count(t.Context(), log, CountQuery{Filter: f, By: by})
	must(t, err)
	for _, g := range c.Groups {
		text += fmt.Sprint(" ", g.Values, g.Requests, g.Items)
	}
	return text
}

// compressFirst closes the first segment and waits until it is compressed.
func compressFirst(t *testing.T, log *audit.Log, dir string) {
	_, err := log.Rotate(audit.ReasonCommand)
	for must(t, err); err == nil; time.Sleep(10 * time.Millisecond) {
		_, err = os.Stat(filepath.Join(dir, fmt.Sprintf("audit-%020d.log", 1)))
	}
}

func TestKeyThatEncryptsJWTs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		log := open(t, audit.Options{Dir: dir})
		must(t, log.Append(&audit.Record{
			Type: "request", Issuer: "acme", KID: "s1", KeyVersion: 1, Outcome: "ok",
			Fields: map[string]string{"encrypted_key": "wrap", "encrypted_kid": "e7", "encrypted_version": "7"},
		}))
		const signing, encrypting = "[2] [acme s1 1] 1 1", "[2] [wrap e7 7] 1 1"
		check := func() {
			for f, want := range map[*Filter]string{
				{Key: "acme"}:                              signing,
				{Key: "wrap"}:                              encrypting,
				{KID: "e7"}:                                encrypting,
				{Key: "wrap", KeyVersion: 7}:               encrypting,
				{Key: "wrap", KeyVersion: 1}:               "[]",
				{Key: "acme", KeyVersion: 7}:               "[]",
				{KID: "e1", KIDKey: "wrap", KIDVersion: 1}: "[]",
			} {
				if got := answer(t, log, *f, "key", "kid", "key_version"); got != want {
					t.Errorf("%+v: %s, want %s", *f, got, want)
				}
			}
		}
		check()
		compressFirst(t, log, dir)
		check()
	})
}

func TestLateBatchAfterAnIntent(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "audit")
		log := open(t, audit.Options{Dir: dir})
		r := &audit.Record{Type: "intent", RequestID: "a", Application: "shop", Issuer: "acme", Proposal: "1", Items: 2}
		must(t, log.Append(r))
		must(t, os.Rename(dir, dir+".away"))
		log.Observe(func(r *audit.Record) {
			if r.Chunk == 1 {
				log.AppendLate(&audit.Record{Type: "node"}) // as a concurrent request would
			}
		})
		r.Type, r.Outcome = "outcome", "ok"
		chunk := &audit.Record{Type: "chunk", RequestID: "a", Issuer: "acme", Chunk: 1, Hashes: []audit.ItemHash{{JTI: "j"}, {Code: "bad"}}}
		log.AppendLate(r, chunk)
		for must(t, os.Rename(dir+".away", dir)); log.Err() != nil; {
			time.Sleep(10 * time.Millisecond)
		}
		for f, want := range map[*Filter]string{
			{Key: "acme"}:           "[2 4 5] [shop] 1 2",
			{JTI: "j", Who: "shop"}: "[4 5] [shop] 1 1",
			{Outcome: "refused"}:    "[4 5] [shop] 1 1",
			{Type: "outcome"}:       "[4] [shop] 1 2",
		} {
			if got := answer(t, log, *f, "who"); got != want {
				t.Errorf("%+v: %s, want %s", *f, got, want)
			}
		}
	})
}

func TestEarlyRefusalsAreFoundByTheirPath(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		log := open(t, audit.Options{Dir: dir})
		must(t, log.Append(
			&audit.Record{Type: "request", Path: "transit/sign/web", Outcome: "refused"},
			&audit.Record{Type: "request", Path: "transit/keys/web/rotate", Outcome: "refused"},
			&audit.Record{Type: "request", Path: "transit/keys/web/rotate", Operation: "transit/keys/rotate", Outcome: "refused"},
		))
		check := func() {
			for operation, want := range map[string]string{
				"transit/sign": "[2]", "transit/*": "[2 3 4]", "transit/keys/*": "[3 4]", "transit/keys/web/*": "[3]", "transit/keys/db/*": "[]",
			} {
				if got := answer(t, log, Filter{Operation: operation}); got != want {
					t.Errorf("%s: %s, want %s", operation, got, want)
				}
			}
		}
		check()
		compressFirst(t, log, dir)
		check()
	})
}

func TestAlarmsAreFoundByTheirSampleButNotCounted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		log := open(t, audit.Options{Dir: dir})
		sample := map[string]string{"request_id": "r1", "remote": "192.0.2.1", "accessor": "a1", "display_name": "token-ci", "application": "shop", "jti": "j1"}
		must(t, log.Append(
			&audit.Record{Type: "node", Operation: "alarm/raised", Outcome: "ok", Fields: sample},
			&audit.Record{Type: "request", Operation: "auth/token/revoke", Outcome: "ok", Fields: sample}, // these name no caller
		))
		check := func() {
			for f, want := range map[*Filter]string{
				{JTI: "j1"}: "[2]", {RequestID: "r1"}: "[2]", {Address: "192.0.2.1"}: "[2]", {Address: "192.0.2.0/24"}: "[2]",
				{Who: "token-ci"}: "[2]", {Accessor: "a1"}: "[2]", {Application: "shop"}: "[2]", {JTI: "j2"}: "[]",
				{Who: "a1", Operation: "alarm/raised"}: "[2] [shop] 1 1",
			} {
				if got := answer(t, log, *f, "who"); got != want {
					t.Errorf("%+v: %s, want %s", *f, got, want)
				}
			}
		}
		check()
		compressFirst(t, log, dir)
		check()
	})
}

// A request that is refused before its policy check has only its path, which begins with any mount.
func TestRecordsOfEveryMount(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		log := open(t, audit.Options{Dir: dir})
		for _, r := range []*audit.Record{
			{Type: "request", Path: "team/eu/sign/k", Outcome: "refused", Code: "invalid_token"},
			{Type: "request", Path: "auth/ci/login", Outcome: "refused", Code: "invalid_credentials"},
			{Type: "request", Path: "auth/kubernetes/login", Outcome: "refused", Code: "unsupported_path"},
			{Type: "request", Path: "jwt/sign/acme/p", Operation: "jwt/sign", Issuer: "acme", Outcome: "ok", Fields: map[string]string{"encrypted_key": "k"}},
		} {
			must(t, log.Append(r))
		}
		check := func() {
			for f, want := range map[*Filter]string{
				{Operation: "transit/sign"}:          "[2] [team/eu] 1 1",
				{Operation: "auth/approle/login"}:    "[3] [auth/ci] 1 1",
				{Operation: "auth/approle/*"}:        "[3] [auth/ci] 1 1",
				{Operation: "auth/kubernetes/login"}: "[4] [auth/kubernetes] 1 1",
				{Mount: "transit", Key: "acme"}:      "[5] [jwt] 1 1",
				{Mount: "transit", Key: "k"}:         "[5] [jwt] 1 1",
				{Mount: "team/eu", Key: "k"}:         "[2] [team/eu] 1 1",
				{Mount: "transit"}:                   "[]",
			} {
				if got := answer(t, log, *f, "mount"); got != want {
					t.Errorf("%+v: %s, want %s", *f, got, want)
				}
			}
		}
		check()
		compressFirst(t, log, dir)
		check()
	})
}
