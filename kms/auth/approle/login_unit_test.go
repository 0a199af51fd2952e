package approle

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
)

func TestSecretIDTextRedacts(t *testing.T) {
	t.Parallel()
	text := credential.SecretIDFrom("sgs.hunter2")
	outer := struct{ hidden, Shown credential.SecretIDText }{text, text}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d", "%c", "%U"} {
		for _, v := range []any{text, &text, outer, &outer, SecretIDRequest{Custom: &text}, SecretIDRef{Text: text}, &clientLogin{secret: &login{secret: text}}} {
			if out := fmt.Sprintf(verb, v); strings.Contains(out, "hunter2") || strings.Contains(out, "68756e74") {
				t.Errorf("%s of %T shows the secret id: %s", verb, v, out)
			}
		}
	}
	if _, err := json.Marshal(text); err == nil {
		t.Error("a secret id was written as JSON")
	}
	key := stored.Secret(strings.Repeat("k", 32))
	token, secret := credential.NewToken(key).Reveal(), credential.NewSecretID(key).Reveal()
	if credential.ValidToken(key, secret) || credential.WellFormed(key, "sgs."+token[4:]) || !credential.WellFormed(key, secret) || credential.ValidToken(key, "sgt."+secret[4:]) {
		t.Error("a token passes for a secret id, or the other way round")
	}
	for cut := range len(secret) {
		if cut >= 4 && credential.WellFormed(key, secret[:cut]) {
			t.Errorf("a secret id cut at %d passes", cut)
		}
	}
}

func FuzzCredentials(f *testing.F) {
	key := stored.Secret(strings.Repeat("k", 32))
	f.Add("id", credential.NewSecretID(key).Reveal())
	f.Add("id", "0123456789abcdef")
	f.Add(" id\n", " sgs.")
	f.Add("", "")
	role := authstate.AppRole{Name: "role", RoleID: "id"}
	text := credential.SecretIDFrom("the one good secret id")
	apply := func(s *state.State, seq uint64, c state.Command) *state.State {
		next, _, err := state.Apply(s, seq+1, &state.Numbered{Seq: seq + 1, Command: c})
		if err != nil {
			f.Fatal(err)
		}
		return next
	}
	s := apply(state.New(), 0, &state.Genesis{
		Cluster: clusterstate.Cluster{ID: "c", TokenKey: key, AuditKey: key}, Mount: mounts.Mount{UUID: "m", Path: "transit/"}, Default: authstate.Policy{Name: "default"},
		Root: authstate.Token{Hash: []byte(strings.Repeat("h", 32)), Accessor: "a", Policies: []string{"root"}},
	})
	s = apply(s, 1, &authstate.PutAppRole{Role: role})
	hash := text.Hash(key, "role")
	s = apply(s, 2, &authstate.CreateSecretID{SecretID: authstate.SecretID{Role: "role", Hash: hash, Accessor: authstate.SecretIDAccessor(hash, hash[:8])}})
	f.Add("id", text.Reveal())
	f.Fuzz(func(t *testing.T, id, secret string) {
		c := &node.Call{View: &replica.View{State: s}}
		found, cause := checkCredentials(c, nil, id, secret)
		good := strings.TrimSpace(id) == "id" && strings.TrimSpace(secret) == text.Reveal()
		if (found != nil) != good || (cause == "") != good {
			t.Fatalf("%q, %q: %v, %s", id, secret, found, cause)
		}
	})
}
