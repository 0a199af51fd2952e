package node

import (
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/raftstore"
)

// The tests in this package check single decisions on constructed states. Package nodetest runs whole requests.

// Times in Unix nanoseconds.
const (
	past   = 1
	future = 1 << 62
)

// records describes a state in which a token may sign with a key. A test changes a record, or sets it to nil.
type records struct {
	level       uint64
	token       *authstate.Token
	parent      *authstate.Token
	policy      *authstate.Policy
	application *authstate.Application
	key         *keystate.Key
	version     *keystate.KeyVersion
	profile     *issuerstate.Profile
}

func unchanged(*records) {}

func viewWith(change func(*records)) *replica.View {
	r := records{
		level: feature.CreationsSkipBarrier,
		token: &authstate.Token{
			Hash:        []byte("token"),
			Parent:      []byte("parent"),
			Policies:    []string{"signer"},
			Application: "shop",
		},
		parent:      &authstate.Token{Hash: []byte("parent")},
		policy:      &authstate.Policy{Text: `path "transit/sign/web" { capabilities = ["update"] }`},
		application: &authstate.Application{Name: "shop"},
		key:         &keystate.Key{Mount: "m", Name: "web", Latest: 2},
		version:     &keystate.KeyVersion{Mount: "m", Name: "web", Number: 1, State: keystate.Active},
		profile:     &issuerstate.Profile{Issuer: "web", Name: "access", Definition: []byte("{}")},
	}
	change(&r)

	v := &replica.View{State: state.New()}
	v.Membership.Level = r.level
	insert(&v.TokenTree, []byte("token"), r.token)
	insert(&v.TokenTree, []byte("parent"), r.parent)
	insert(&v.PolicyTree, []byte("signer"), r.policy)
	insert(&v.ApplicationTree, []byte("shop"), r.application)
	insert(&v.KeyTree, keystate.AppendKeyPath(nil, "m", "web"), r.key)
	insert(&v.VersionTree, keystate.AppendVersionPath(nil, "m", "web", 1), r.version)
	insert(&v.ProfileTree, issuerstate.ProfilePath("web", "access"), r.profile)
	access.Carry(nil, v)
	return v
}

func insert[T any](tree **btree.Tree[*T], key []byte, record *T) {
	if record != nil {
		btree.Edit(new(btree.Batch), tree).Insert(key, record)
	}
}

// admittedCall returns a request to sign that was admitted in v.
func admittedCall(v *replica.View) *Call {
	c := &Call{Origin: Origin{Path: "transit/sign/web"}, View: v, needs: policy.Update}
	token := v.Token([]byte("token"))
	c.setCaller(token, callerWith(v, token, ""))
	return c
}

func wantError(t *testing.T, name string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("%s: got error %v, want %v", name, got, want)
	}
}

func TestServingViewRejectsASealedNode(t *testing.T) {
	t.Parallel()
	for name, seal := range map[string]func(*replica.Replica){
		"sealing":             func(r *replica.Replica) { r.Sealing.Store(true) },
		"sealed":              func(r *replica.Replica) { r.ServingPeriod.Store(0) },
		"sealed and unsealed": func(r *replica.Replica) { r.ServingPeriod.Store(2) },
	} {
		n := &Node{Replica: &replica.Replica{}}
		n.Replica.ServingPeriod.Store(1)
		seal(n.Replica)

		_, err := n.servingView(&Call{servingPeriod: 1})
		wantError(t, name, err, errs.Sealed)
	}
}

func TestConfirmCaller(t *testing.T) {
	t.Parallel()
	const (
		readOnly = `path "transit/sign/web" { capabilities = ["read"] }`
		wrapped  = `path "transit/sign/web" { capabilities = ["update"], min_wrapping_ttl = "1m" }`
	)
	plain := func(*Call) {}
	limited := func(c *Call) { c.UseConsumed = true }
	conditional := func(c *Call) { c.Require(func(*Call) error { return errs.Busy }) }
	batch := func(c *Call) {
		c.Token.Expire = future
		content := authstate.BatchContent(c.View.NewBatch(c.Token, ""), c.Token)
		c.Token = authstate.BatchToken(content, make([]byte, 32))
	}
	deletedAtLevel1 := func(r *records) {
		r.level = 1
		r.token = nil
	}

	for _, tc := range []struct {
		name   string
		call   func(*Call)
		change func(*records)
		want   error
	}{
		{"unrelated write", plain, unchanged, nil},
		{"token revoked", plain, func(r *records) { r.token = nil }, errs.InvalidToken},
		{"token expired", plain, func(r *records) { r.token.Expire = past }, errs.InvalidToken},
		{"parent expired", plain, func(r *records) { r.parent.Expire = past }, errs.InvalidToken},
		{"application deleted", plain, func(r *records) { r.application = nil }, errs.InvalidToken},
		{"application blocked", plain, func(r *records) { r.application.Blocked = past }, errs.ApplicationBlocked},
		{"policy deleted", plain, func(r *records) { r.policy = nil }, errs.PermissionDenied},
		{"capability removed", plain, func(r *records) { r.policy.Text = readOnly }, errs.PermissionDenied},
		{"wrapping required", plain, func(r *records) { r.policy.Text = wrapped }, errs.PermissionDenied},
		{"condition fails", conditional, unchanged, errs.Busy},
		{"last use", limited, func(r *records) { r.token.Uses = -1 }, nil},
		{"last use at feature level 1", limited, deletedAtLevel1, nil},
		{"revoked during its last use", limited, func(r *records) { r.token = nil }, errs.InvalidToken},
		{"batch token", batch, unchanged, nil},
		{"batch token's parent revoked", batch, func(r *records) { r.parent = nil }, errs.InvalidToken},
	} {
		n := &Node{Machine: &machine.Machine{}}
		c := admittedCall(viewWith(unchanged))
		tc.call(c)
		wantError(t, tc.name, n.confirmCaller(viewWith(tc.change), c), tc.want)
	}
}

func TestConfirmCallerNoticesExpiryWithoutAWrite(t *testing.T) {
	t.Parallel()
	v := viewWith(func(r *records) { r.token.Expire = past })
	wantError(t, "same view", new(Node).confirmCaller(v, admittedCall(v)), errs.InvalidToken)
}

func TestConfirmClaims(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name   string
		change func(*records)
		want   error
	}{
		{"unrelated write", unchanged, nil},
		{"profile deleted", func(r *records) { r.profile = nil }, errs.Busy},
		{"profile changed", func(r *records) { r.profile.Definition = []byte(`{"ttl":1}`) }, errs.Busy},
		{"owner changed", func(r *records) { r.application.Owner = "sales" }, errs.Busy},
		{"metadata changed", func(r *records) { r.application.Metadata = map[string]string{"a": "b"} }, errs.Busy},
	} {
		c := admittedCall(viewWith(unchanged))
		c.Profile = c.View.Profile("web", "access")
		wantError(t, tc.name, c.confirmClaims(viewWith(tc.change)), tc.want)
	}
}

func TestConfirmKeyVersions(t *testing.T) {
	t.Parallel()
	inState := func(s keystate.VersionState) func(*records) {
		return func(r *records) { r.version.State = s }
	}
	rotatedAt := func(when int64) func(*records) {
		return func(r *records) {
			r.version.State = keystate.Retired
			r.version.Retired = when
			r.version.RemoveAt = future
		}
	}
	signerBelowMinimum := func(r *records) {
		r.key.MinEncryption = 2
		r.key.Signer = 1
	}

	for _, tc := range []struct {
		name         string
		change       func(*records)
		wantProduced error
		wantAccepted error
	}{
		{"unrelated write", unchanged, nil, nil},
		{"key destroyed", func(r *records) { r.key = nil }, errs.KeyDeleted, errs.KeyDeleted},
		{"key deleted", func(r *records) { r.key.Deleted = past }, errs.KeyDeleted, errs.KeyDeleted},
		{"version trimmed", func(r *records) { r.version = nil }, errs.KeyDeleted, errs.KeyDeleted},
		{"below min_encryption_version", func(r *records) { r.key.MinEncryption = 2 }, errs.Busy, nil},
		{"below min_decryption_version", func(r *records) { r.key.MinDecryption = 2 }, errs.Busy, errs.VersionTooOld},
		{"below the minimum, but still the signer", signerBelowMinimum, nil, nil},
		{"suspended", inState(keystate.Suspended), errs.VersionState, errs.VersionState},
		{"compromised", inState(keystate.Compromised), errs.VersionState, errs.VersionState},
		{"retired by an operator", inState(keystate.Retired), errs.VersionState, nil},
		{"rotated within the grace period", rotatedAt(future), nil, nil},
		{"rotated a minute ago", rotatedAt(time.Now().Add(-time.Minute).UnixNano()), errs.Busy, nil},
	} {
		before := viewWith(unchanged)
		latest := viewWith(tc.change)

		signing := admittedCall(before)
		signing.ProducesWith(before.Version("m", "web", 1))
		wantError(t, tc.name+" while signing", signing.confirmKeyVersions(latest), tc.wantProduced)

		verifying := admittedCall(before)
		verifying.AcceptsWith(before.Version("m", "web", 1))
		wantError(t, tc.name+" while verifying", verifying.confirmKeyVersions(latest), tc.wantAccepted)
	}
}

func TestConfirmMount(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name string
		used *mounts.Mount
		want error
	}{
		{"no mount", nil, nil},
		{"in place", &mounts.Mount{UUID: mounts.AppRoleMount, Path: "auth/approle/"}, nil},
		{"moved", &mounts.Mount{UUID: mounts.AppRoleMount, Path: "auth/old/", MoveID: "earlier"}, errs.Busy},
		{"disabled", &mounts.Mount{UUID: "gone", Path: "transit/"}, errs.Busy},
	} {
		c := &Call{}
		c.UsesMount(tc.used)
		wantError(t, tc.name, c.confirmMount(viewWith(unchanged)), tc.want)
	}
}

// load stores a record, unless it is nil, as if it came from a snapshot.
func load[T any](t *testing.T, section stored.Section, record *T) {
	t.Helper()
	if record == nil {
		return
	}

	var encoded []byte
	handle := &codec.MsgpackHandle{}
	codec.NewEncoderBytes(&encoded, handle).MustEncode(record)
	if err := section.Read(codec.NewDecoderBytes(encoded, handle), 1); err != nil {
		t.Fatalf("load %T: %v", record, err)
	}
}

func TestConfirmApproval(t *testing.T) {
	t.Parallel()
	rule := &approval.KeyRule{Mount: "m", Key: "web"}
	ask := approval.Ask{Ref: approval.Ref{Mount: "m", Key: "web", ID: "1"}}
	approved := &approval.Request{Ask: ask, Expires: future}
	expired := &approval.Request{Ask: ask, Expires: past}
	denied := &approval.Request{Ask: ask, Expires: future, Closed: wire.ApprovalDenied}

	for _, tc := range []struct {
		name          string
		signedUnder   *approval.Request
		latestRule    *approval.KeyRule
		latestRequest *approval.Request
		want          error
	}{
		{"no rule", nil, nil, nil, nil},
		{"rule added", nil, rule, nil, errs.ApprovalRequired},
		{"still approved", approved, rule, approved, nil},
		{"expired", approved, rule, expired, errs.ApprovalRequired},
		{"denied", approved, rule, denied, errs.ApprovalRequired},
		{"request removed", approved, rule, nil, errs.ApprovalRequired},
	} {
		c := admittedCall(viewWith(unchanged))
		c.SignsUnder(c.View.Key("m", "web"), tc.signedUnder)

		latest := viewWith(unchanged)
		tx := approval.Edit(new(btree.Batch), &latest.Approvals, nil)
		load(t, tx.RuleSection(), tc.latestRule)
		load(t, tx.RequestSection(), tc.latestRequest)
		wantError(t, tc.name, c.confirmApproval(latest), tc.want)
	}
}

func TestConfirmForOlderCluster(t *testing.T) {
	t.Parallel()
	const older = feature.MountCheck - 1
	disabled := &mounts.Mount{UUID: "gone", Path: "transit/"}
	orphanedSession := func(r *records) {
		r.token.Path = authstate.SessionPath
		r.token.Parent = nil
	}

	for _, tc := range []struct {
		name         string
		beganAtLevel uint64
		mount        *mounts.Mount
		change       func(*records)
		want         error
	}{
		{"unrelated write", older, nil, unchanged, nil},
		{"session lost its token", older, nil, orphanedSession, errs.InvalidToken},
		{"mount disabled", older, disabled, unchanged, errs.Busy},
		{"left to the state machine", feature.MountCheck, disabled, orphanedSession, nil},
	} {
		c := admittedCall(viewWith(func(r *records) { r.level = tc.beganAtLevel }))
		c.UsesMount(tc.mount)
		wantError(t, tc.name, c.confirmForOlderCluster(viewWith(tc.change)), tc.want)
	}
}

// issuerstate.RetirementLag must exceed both raftstore.LongestLease and retirementGrace.
// RetirementLag is a separate constant because it affects replicated state, and so must stay fixed
// even if the other two change.
func TestRetirementLagCoversLeaseAndGrace(t *testing.T) {
	t.Parallel()
	const rounding = time.Second
	need := max(raftstore.LongestLease, retirementGrace) + rounding
	if issuerstate.RetirementLag*time.Second < need {
		t.Errorf("RetirementLag is %d s, want at least %v", issuerstate.RetirementLag, need)
	}
}
