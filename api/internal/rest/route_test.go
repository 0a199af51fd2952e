package rest

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit/operation"
	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/kms"
)

func TestRowThatDeclaresNothingIsSafe(t *testing.T) {
	t.Parallel()
	typed := Read(func(*kms.Call) (string, error) { return "", nil })
	for name, c := range map[string]struct {
		route    Route
		effect   Effect
		wrapping Wrapping
	}{
		"read":           {Route{Methods: "GET", Handler: typed}, NoWrite, CanWrap},
		"write":          {Route{Methods: "POST PUT", Handler: typed}, MayWrite, CanWrap},
		"deletion":       {Route{Methods: "DELETE", Handler: typed}, MayWrite, CanWrap},
		"short timeout":  {Route{Methods: "POST", Handler: typed, Timeout: QuickTimeout}, MayWrite, CanWrap},
		"direct handler": {Route{Methods: "GET", Handler: Direct(nil)}, NoWrite, NeverWrap},
		"stream":         {Route{Methods: "POST", Handler: typed, Streams: true}, MayWrite, NeverWrap},
		"public":         {Route{Methods: "POST", Handler: typed, Auth: Public}, MayWrite, NeverWrap},
	} {
		got := c.route
		got.setDefaults()
		if c.route.Auth == nil && got.Auth != ByToken {
			t.Errorf("%s: the route needs no token", name)
		}
		if got.Effect != c.effect {
			t.Errorf("%s: Effect = %d, want %d", name, got.Effect, c.effect)
		}
		if got.Wrapping != c.wrapping {
			t.Errorf("%s: Wrapping = %d, want %d", name, got.Wrapping, c.wrapping)
		}
	}
}

func TestEffectsAgreeWithTheKindsOfOperations(t *testing.T) {
	t.Parallel()
	exceptions := []string{
		// These changes don't touch the replicated state.
		"sys/generate-root/start", "sys/generate-root/cancel",
		"sys/rekey/start", "sys/rekey/cancel", "sys/rekey/verify-restart",
		// These count as reads in audit searches, but keep the default of a route that may write.
		"sys/audit-log/checkpoint", "sys/audit-log/verify", "sys/audit-log/consistency", "sys/audit-log/receipt",
		// The first read creates the key.
		"transit/wrapping-key",
	}
	writingUses := []string{"jwt/token", "jwt/grant", "jwt/grant/replace"}

	for _, r := range routeTable("/") {
		var want bool
		switch op, _ := operation.Named(r.Operation); op.Kind {
		case operation.Change:
			want = r.Methods != "GET" // the read of a setting may share the operation of its write
		case operation.Login:
			want = true
		case operation.Use:
			want = slices.Contains(writingUses, r.Operation)
		}
		if slices.Contains(exceptions, r.Operation) {
			want = !want
		}
		if r.Path == "sys/quotas/config" { // its write rejects every change
			want = false
		}

		if got := r.Effect == MayWrite; got != want {
			t.Errorf("%s %s: MayWrite is %t, want %t for the operation %s", r.Methods, r.Path, got, want, r.Operation)
		}
	}
}

func TestDeclarationsAgreeWithEachOther(t *testing.T) {
	t.Parallel()
	firstAt := map[string]*Route{}
	for _, r := range routeTable("/") {
		first := cmp.Or(firstAt[r.Path], r)
		firstAt[r.Path] = first
		op, _ := operation.Named(r.Operation)
		verifiesJWT := op.JWT == operation.Verified && r.Wrappable()
		takesForm := r.Handler.BodyMedia == "application/x-www-form-urlencoded"
		takesShares := r.Auth.TokenOptional && !takesForm
		changes := op.Kind == operation.Change && r.Methods != "GET" && r.Path != "sys/quotas/config"

		for fault, found := range map[string]bool{
			"a history would miss it: declare operation.Op.Local": changes && r.Effect != MayWrite && !op.Local,

			"it may outlast the read deadline: declare SlowRead": !r.HandledAsWrite() && r.Timeout > QuickTimeout,
			"its timeout is too short for a commit":              r.HandledAsWrite() && r.Timeout < CommitTimeout,
			"it may use up a JWT: declare MayConsume":            verifiesJWT && r.Effect == NoWrite,
			"a Direct handler can't be wrapped":                  r.Wrappable() && !r.Handler.usesReply,
			"a stream can't be wrapped":                          r.Wrappable() && r.Streams,
			"a login must declare CanWrap":                       mountpath.IsLogin(r.Operation) && !r.Wrappable(),
			"a ceremony must declare NodeLocal":                  takesShares && !r.NodeLocal,
			"an OAuth endpoint must declare Errors":              takesForm && r.Errors == nil,
			"a list must declare Lists":                          strings.HasSuffix(op.Name, "/list") && !r.Lists,
			"only Vault's routes have DataAtTopLevel":            r.DataAtTopLevel && !r.Vault,
			"its path's routes differ in LastVariable":           r.LastVariable != first.LastVariable,
			"its path's routes differ in Errors":                 r.Errors != first.Errors,
		} {
			if found {
				t.Errorf("%s %s: %s", r.Methods, r.Path, fault)
			}
		}
	}
}

func TestEmptyStringResetsToTheRoutesValue(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	const path = "/v1/jwt/issuers/acme"
	created := do(s, "POST", path, rootToken,
		`{"issuer":"https://acme.example","jwks_max_age":60,"rotation":{"lead_time":900}}`)
	wantReply(t, created, http.StatusOK, `"lead_time":900`)

	wantReply(t, do(s, "POST", path, rootToken, `{"rotation":{"lead_time":""}}`), http.StatusOK, `"lead_time":120`)
}
