package authtest

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// An effect is how far a change reaches. Each effect includes those before it.
type effect int

const (
	endsNothing    effect = iota
	endsLogins            // the credential no longer logs in
	endsRenewals          // its token cannot be renewed, so it expires, and its children and sessions with it
	endsTokens            // its token, children, and sessions are rejected immediately
	endsEverything        // so are the orphans that its token created
)

// A way is a kind of change. Every auth method needs at least one row for each.
type way string

const (
	keepAccess       way = "keep access"
	narrowRole       way = "narrow the role"
	deleteRole       way = "delete the role"
	changeConfig     way = "change the config"
	revokeCredential way = "revoke the credential"
	blockApplication way = "block the application"
	disableMount     way = "disable the mount"
)

// required returns the least effect that a row of each way must have, unless it states an exception.
//
// Two exceptions apply to every method. A change to a role, config, or credential revokes no token, so a
// token lasts for its remaining TTL. And an orphan is independent of its creator, so only a block reaches it.
func required() map[way]effect {
	return map[way]effect{
		keepAccess: endsNothing, narrowRole: endsRenewals, deleteRole: endsRenewals, changeConfig: endsRenewals,
		revokeCredential: endsRenewals, blockApplication: endsEverything, disableMount: endsTokens,
	}
}

// A row is one change and its effect.
type row struct {
	way    way
	name   string
	effect effect
	change func(*holder)

	exception string // why the effect is less than required
	reverted  string // why restoring an earlier backup undoes the change
}

// sharedRows returns the rows that apply to every auth method. withdrawal_methods_test.go has the others.
func sharedRows() []row {
	const asInVault = "as in Vault, a token keeps the policies and addresses of its login; narrow the policy itself, or revoke the token"
	return []row{
		{way: keepAccess, name: "no change", change: func(*holder) {}},
		{way: keepAccess, name: "same role again", change: func(h *holder) { h.writeRole(h.role) }},
		{way: narrowRole, name: "fewer policies", change: setRole(object{"token_policies": "default"}), exception: asInVault},
		{way: deleteRole, name: "delete", effect: endsRenewals, change: func(h *holder) { h.must("DELETE", h.rolePath, nil) }},
		{way: keepAccess, name: "block lifted", change: func(h *holder) {
			h.must("POST", "identity/applications/"+h.name+"/block", object{"reason": "a test"})
			h.must("POST", "identity/applications/"+h.name+"/unblock", nil)
		}},
		{way: blockApplication, name: "block", effect: endsEverything, change: func(h *holder) {
			h.must("POST", "identity/applications/"+h.name+"/block", object{"reason": "a test"})
		}},
		{way: disableMount, name: "disable", effect: endsTokens, change: func(h *holder) { h.must("DELETE", "sys/auth/"+h.name, nil) }},
		{way: disableMount, name: "move", effect: endsTokens, change: func(h *holder) {
			h.must("POST", "sys/remount", object{"from": h.mount, "to": h.mount + "-moved"})
		}},
	}
}

// TestWithdrawnAccessEnds crosses every auth method with every way to withdraw access, for ordinary, periodic,
// and batch tokens. It fails for a registered method that has no rows. Token roles are in
// TestOnlyDeletingATokenRoleEndsRenewals.
func TestWithdrawnAccessEnds(t *testing.T) {
	t.Parallel()
	methods := loginMethods()
	if registered, tested := kmstest.NewNode(t).Auth.Types(), slices.Sorted(maps.Keys(methods)); !slices.Equal(registered, tested) {
		t.Fatalf("the auth methods are %q, but loginMethods has rows for %q", registered, tested)
	}
	for typ, method := range methods {
		rows := append(sharedRows(), method.rows...)
		checkRows(t, typ, rows, method.rows)
		for kind, settings := range map[string]object{
			"ordinary": {"token_ttl": "1h"}, "periodic": {"token_period": "1h"}, "batch": {"token_ttl": "1h", "token_type": "batch"},
		} {
			t.Run(typ+"/"+kind, func(t *testing.T) {
				if t.Parallel(); testtier.Quick() && kind != "ordinary" {
					t.Skip("repeats the table for another kind of token")
				}
				s := newSite(t)
				var holders []*holder
				for i, r := range rows {
					holders = append(holders, s.newHolder(fmt.Sprint("row", i), typ, method, r, settings))
				}
				s.withdraw(holders, kind == "batch")
			})
		}
	}
}

// checkRows checks that a method's rows cover every way, and explain each effect that is less than required.
func checkRows(t *testing.T, typ string, all, own []row) {
	for w := range required() {
		rows := all
		if w == narrowRole { // each method has its own bindings
			rows = own
		}
		if !slices.ContainsFunc(rows, func(r row) bool { return r.way == w }) {
			t.Errorf("%s has no row for %q", typ, w)
		}
	}
	for _, r := range all {
		if (r.effect < required()[r.way]) != (r.exception != "") {
			t.Errorf("%s: %s: %s: a row needs an exception exactly if its effect is less than required", typ, r.way, r.name)
		}
	}
}

// withdraw makes each holder's change, and checks the effects. Tokens were issued for an hour.
func (s *site) withdraw(holders []*holder, batch bool) {
	backup := s.must("GET", "sys/storage/raft/snapshot", nil).body
	for _, h := range holders {
		h.change(h)
		h.want("the token works", h.works(h.token), endsTokens)
		if !batch {
			h.want("the child works", h.works(h.child), endsTokens)
			h.want("the session works", h.works(h.session), endsTokens)
			h.want("the orphan works", h.works(h.orphan), endsEverything)
		}
	}
	s.AdvanceTime(40 * time.Minute)
	for _, h := range holders {
		h.want("the credential logs in", h.login().ok(), endsLogins)
		if !batch {
			h.want("the token renews", h.renews(), endsRenewals)
			if h.way != blockApplication { // a block can be lifted, so an operator may keep its tokens from expiring
				h.want("an operator can renew the token", h.as(s.Root, "auth/token/renew", object{"token": h.token}).ok(), endsRenewals)
			}
			h.want("a rejected renewal leaves the token valid", h.works(h.token), endsTokens)
		}
	}
	if batch { // it has no renewal or children, and every restore ends it
		return
	}
	s.must("POST", "sys/storage/raft/snapshot", backup)
	for _, h := range holders {
		if h.reverted != "" {
			h.effect = endsNothing
		}
		h.want("the credential logs in after a restore", h.login().ok(), endsLogins)
		h.want("the token renews after a restore", h.renews(), endsRenewals)
		h.as(h.child, "auth/token/renew-self", object{"increment": "24h"}) // this must not let it outlive its parent
	}
	s.AdvanceTime(80 * time.Minute)
	for _, h := range holders {
		h.want("the token outlives its first TTL", h.works(h.token), endsRenewals)
		h.want("the child outlives its parent's first TTL", h.works(h.child), endsRenewals)
		h.want("the orphan outlives its creator's first TTL", h.works(h.orphan), endsEverything)
	}
}

type object = map[string]any

// merged returns the fields of all objects. Later ones replace earlier ones.
func merged(objects ...object) object {
	all := object{}
	for _, o := range objects {
		maps.Copy(all, o)
	}
	return all
}

// site is a node with its HTTP API.
type site struct {
	*kmstest.Node
	api http.Handler
}

func newSite(t *testing.T) *site {
	n := kmstest.NewNode(t)
	n.Grant(`path "auth/token/create*" { capabilities = ["update"] }`)
	return &site{n, api.New(api.Config{Service: n.Service, Logger: hclog.NewNullLogger(), AsksForCertificates: true})}
}

type response struct {
	status int
	body   []byte
	Data   object
	Auth   struct {
		Token string `json:"client_token"`
	}
}

func (r response) ok() bool { return r.status < 300 }

// send makes a request from the loopback address. body is an object, raw bytes, or nil.
func (s *site) send(method, path, token string, body any, certificates []*x509.Certificate) response {
	s.T.Helper()
	content, _ := body.([]byte)
	if o, isObject := body.(object); isObject {
		content, _ = json.Marshal(o)
	}
	r, w := httptest.NewRequest(method, "/v1/"+path, bytes.NewReader(content)), httptest.NewRecorder()
	r.RemoteAddr, r.TLS = "127.0.0.1:1234", &tls.ConnectionState{PeerCertificates: certificates}
	r.Header.Set(wire.HeaderToken, token)
	s.api.ServeHTTP(w, r)
	out := response{status: w.Code, body: w.Body.Bytes()}
	if out.status >= 500 { // an outage is not a rejection
		s.T.Fatalf("%s %s: %d %s", method, path, out.status, out.body)
	}
	_ = json.Unmarshal(out.body, &out) // a backup or an empty body leaves the fields empty
	return out
}

func (s *site) succeeded(what string, r response) response {
	s.T.Helper()
	if !r.ok() {
		s.T.Fatalf("%s: %d %s", what, r.status, r.body)
	}
	return r
}

// must makes a request with the root token, which must succeed.
func (s *site) must(method, path string, body any) response {
	s.T.Helper()
	return s.succeeded(path, s.send(method, path, s.Root, body, nil))
}

// A holder has a credential and has logged in with it. It has a mount, a role, and an application of its own,
// to which its row's change is made.
type holder struct {
	*site
	row
	name, mount, rolePath string
	role                  object // as it was first written
	identity

	token, child, orphan, session string
}

func (s *site) newHolder(name, typ string, method loginMethod, r row, settings object) *holder {
	h := &holder{site: s, row: r, name: name, mount: "auth/" + name}
	h.rolePath = h.mount + "/" + method.roles + "/r"
	h.role = merged(settings, object{"application": name, "token_policies": "p"})
	s.must("POST", "sys/auth/"+name, object{"type": typ})
	s.must("POST", "identity/applications/"+name, object{})
	method.setUp(h)
	if h.token = s.succeeded("login", h.login()).Auth.Token; strings.HasPrefix(h.token, "sgb.") {
		return h
	}
	h.child = s.succeeded("child", h.as(h.token, "auth/token/create", object{"ttl": "24h"})).Auth.Token
	h.orphan = s.succeeded("orphan", h.as(h.token, "auth/token/create-orphan", object{"ttl": "24h"})).Auth.Token
	session, _, err := s.Auth.OpenSession(s.T.Context(), s.Call(h.token, "POST", "sys/console/session"), false)
	s.Succeeds(err)
	h.session = session.Reveal()
	return h
}

// as makes a POST request with a token, and with the holder's certificate if it has one.
func (h *holder) as(token, path string, body object) response {
	h.T.Helper()
	return h.send("POST", path, token, body, h.certificates)
}

func (h *holder) works(token string) bool {
	return h.send("GET", "auth/token/lookup-self", token, nil, nil).ok()
}

func (h *holder) renews() bool { return h.as(h.token, "auth/token/renew-self", object{}).ok() }

func (h *holder) writeRole(fields object) { h.must("POST", h.rolePath, fields) }

func setRole(fields object) func(*holder) { return func(h *holder) { h.writeRole(fields) } }

// want checks that a statement is true exactly if the row's effect is less than endedBy.
func (h *holder) want(statement string, got bool, endedBy effect) {
	h.T.Helper()
	if want := h.effect < endedBy; got != want {
		h.T.Errorf("%s (%s): %q is %t, want %t", h.way, h.row.name, statement, got, want)
	}
}
