package jwt

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
)

// issuerState returns a view with one issuer, and a function that applies a command to the view.
func issuerState(t *testing.T, age int64) (*replica.View, func(state.Command)) {
	t.Helper()
	st := state.New()
	index, seq := uint64(0), uint64(0)
	at := int64(1_700_000_000e9)
	do := func(c state.Command) {
		t.Helper()
		index, seq = index+1, seq+1
		next, _, err := state.Apply(st, index, &state.Numbered{Epoch: 1, Seq: seq, At: at, Proposal: random.ProposalID(), Command: c})
		if err != nil {
			t.Fatal(err)
		}
		st = next
	}
	do(&state.Genesis{
		Cluster: clusterstate.Cluster{ID: "c", TokenKey: stored.SecretOf(random.Bytes(32)), AuditKey: stored.SecretOf(random.Bytes(32))},
		Mount:   mounts.Mount{UUID: "m", Path: "transit/", Type: "transit"}, Default: authstate.Policy{Name: "default"},
		Root: authstate.Token{Hash: random.Bytes(32), Accessor: "a", Policies: []string{"root"}},
	})
	do(&issuerstate.CreateIssuer{
		Issuer:  issuerstate.Issuer{Name: "acme", UUID: "u", Mount: "m", URL: "https://acme.example", Alg: "HS256", MaxAge: age, Lead: 2 * age},
		Key:     keystate.Key{Mount: "m", Name: "acme", Type: keystate.HMAC, Issuer: "acme"},
		Version: hmacVersion(1),
	})
	out := &replica.View{State: st, IssuerCache: &issuerCache{}}
	return out, func(c state.Command) {
		do(c)
		*out = replica.View{State: st, IssuerCache: out.IssuerCache.(*issuerCache).carryOver(st)}
	}
}

func hmacVersion(n uint32) keystate.KeyVersion {
	return keystate.KeyVersion{Mount: "m", Name: "acme", Number: n, Type: keystate.HMAC, State: keystate.Active, KID: fmt.Sprint("k", n)}
}

// FindIssuer returns the same cached value until the stored issuer changes.
func TestIssuerCacheIsInvalidatedOnChange(t *testing.T) {
	t.Parallel()
	v, do := issuerState(t, 300)
	first, err := FindIssuer(v, "acme")
	if err != nil || first.signer.Number != 1 || first.byKID["k1"] != first.signer || first.pending != nil {
		t.Fatalf("%+v %v", first, err)
	}
	if again, _ := FindIssuer(v, "acme"); again != first {
		t.Error("the view was rebuilt within one revision")
	}
	do(&authstate.PutPolicy{Policy: authstate.Policy{Name: "p", Text: "t"}})
	if again, _ := FindIssuer(v, "acme"); again != first {
		t.Error("a policy write invalidated the issuer's view")
	}
	before := *v
	do(&issuerstate.RotateIssuer{Issuer: "acme", Version: hmacVersion(2)})
	next, _ := FindIssuer(v, "acme")
	if next == first || next.signer.Number != 1 || next.pending == nil || next.byKID["k2"] != next.pending || len(next.versions) != 2 {
		t.Errorf("%+v", next)
	}
	if old, _ := FindIssuer(&before, "acme"); old.Revision != first.Revision || old.pending != nil {
		t.Error("a request with an earlier state sees a later one")
	}
	// After a write, a request may use the new state together with the old issuer cache. It must
	// still see the updated issuer.
	if i, _ := FindIssuer((&replica.View{State: v.State, IssuerCache: before.IssuerCache}), "acme"); i.Revision != next.Revision || i.pending == nil {
		t.Error("a later state sees an earlier record")
	}
	do(&issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: "acme", Name: "p", Definition: []byte(`{"ttl":60}`)}})
	if i, _ := FindIssuer(v, "acme"); i.profiles["p"] == nil || next.profiles["p"] != nil {
		t.Error("the profiles do not match the revision")
	}
	if _, err := FindIssuer(v, "none"); !errors.Is(err, errs.IssuerNotFound) {
		t.Errorf("%v", err)
	}
	do(&issuerstate.ConfigIssuer{Name: "acme", DeletionAllowed: new(true)})
	do(&issuerstate.DeleteIssuer{Name: "acme", Grace: 0})
	if _, err := FindIssuer(v, "acme"); !errors.Is(err, errs.KeyDeleted) {
		t.Errorf("%v", err)
	}
	viewOf(v, v.Issuer("acme"))
	do(&state.DestroyKey{Mount: "m", Name: "acme"})
	if _, kept := v.IssuerCache.(*issuerCache).byName.Load("acme"); kept {
		t.Error("the cache remembers an issuer that is gone")
	}
}

// The JWKS cache lifetime shrinks as the activation of a pending key version approaches. It returns
// to normal at the activation time.
func TestMaxAgeNeverPassesAnActivation(t *testing.T) {
	t.Parallel()
	v, do := issuerState(t, 300)
	do(&issuerstate.RotateIssuer{Issuer: "acme", Version: hmacVersion(2)})
	i, _ := FindIssuer(v, "acme")
	at := i.pending.ActiveAt
	for left, want := range map[time.Duration]int64{
		600 * time.Second: 300, 301 * time.Second: 300, 300 * time.Second: 300, 299 * time.Second: 299, 299*time.Second - 1: 298,
		2 * time.Second: 2, 1999 * time.Millisecond: 1, time.Second: 1, time.Second - 1: 0, time.Millisecond: 0, 0: 300, -time.Hour: 300,
	} {
		if got := i.maxAge(at - int64(left)); got != want {
			t.Errorf("%s before the activation: %d, want %d", left, got, want)
		}
	}
}
