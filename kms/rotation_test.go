package kms

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// rotated begins a rotation of an issuer and returns the pending version.
func (n *node) rotated(issuer string) *state.KeyVersion {
	n.t.Helper()
	plan, err := n.RotateIssuer(n.t.Context(), n.rootCall("jwt/rotate/"+issuer), issuer, nil)
	if err != nil || plan.Pending == nil {
		n.t.Fatal(plan, err)
	}
	return plan.Pending
}

func (n *node) versionState(issuer string, number uint32) state.VersionState {
	return n.currentView().Version(n.mountUUID(), issuer, number).State
}

// A step is over when the wall clock says so and as much time has passed here: a
// clock that is set ahead brings nothing forward, one that is set back delays.
func TestNothingIsEarlyByAClockThatIsSetAhead(t *testing.T) {
	at := time.Now().Add(time.Minute)
	d := &state.Due{Step: state.StepActivate, At: at.UnixNano(), Key: &state.Key{Mount: "m", Name: "k"}, Number: 2}
	w := waits{}
	now := time.Now()
	if w.over(d, now, 0) || len(w) != 1 {
		t.Fatal("over a minute early")
	}
	if !w.over(d, now.Add(2*time.Minute), 0) {
		t.Fatal("not over when both clocks say so")
	}
	id := waitID{d.Step, d.Key.ID(), d.Number, d.At}
	w[id] = wait{now.Add(2 * time.Minute), time.Minute} // as much is left, whatever the wall clock says
	if w.over(d, now.Add(2*time.Minute+time.Second), 0) {
		t.Fatal("the wall clock alone ended the wait")
	}
	w.forget(nil)
	if len(w) != 0 {
		t.Fatal("what is not ahead is kept")
	}
}

// After a suspension the wall clock has passed the step and the monotonic clock has not.
func TestOnlyARotationFollowsTheWallClockAlone(t *testing.T) {
	now := time.Now()
	for _, step := range []state.Step{state.StepRotate, state.StepActivate, state.StepUnpublish} {
		for _, steady := range []bool{false, true} {
			d := &state.Due{Step: step, At: now.UnixNano(), Key: &state.Key{}}
			w := waits{{step, d.Key.ID(), 0, d.At}: {now, time.Hour}}
			if got := w.ready(d, now, 0, steady); got != (steady && step == state.StepRotate) {
				t.Errorf("%s, steady %v: ready %v", step, steady, got)
			}
			if w.ready(d, now.Add(-time.Second), 0, steady) {
				t.Errorf("%s, steady %v: ready before its time", step, steady)
			}
		}
	}
}

// A step waits for what a node did that had not heard of its announcement: from when this
// process saw it, or, where it saw it late, from the command's time and a minute.
func TestAStepWaitsForThoseWhoHadNotHeard(t *testing.T) {
	begun := time.Now()
	since := func(d time.Duration) int64 { return begun.Add(d).UnixNano() }
	due := func(made, at, lasts time.Duration) *state.Due {
		return &state.Due{Step: state.StepActivate, At: since(at), Key: &state.Key{Mount: "m", Name: "k"}, Number: 2, Since: since(made), Lasts: int64(lasts)}
	}
	for name, c := range map[string]struct {
		due  *state.Due
		left time.Duration
	}{
		"a short lead time":                   {due(0, 2*time.Second, time.Second), 3200 * time.Millisecond},
		"a lead time that is long enough":     {due(0, 10*time.Minute, 5*time.Minute), 10 * time.Minute},
		"committed late":                      {due(-10*time.Second, -8*time.Second, time.Second), 3200 * time.Millisecond},
		"seen late, and committed in time":    {due(-5*time.Minute, 5*time.Minute, 5*time.Minute), 5 * time.Minute},
		"seen late, of a short lead time":     {due(-62*time.Second, -58*time.Second, 2*time.Second), 2200 * time.Millisecond},
		"seen so late that it is over":        {due(-time.Hour, -time.Hour+2*time.Second, time.Second), 0},
		"nobody elsewhere relies on anything": {&state.Due{Step: state.StepActivate, At: since(time.Second), Key: &state.Key{}}, time.Second},
	} {
		w := waits{}
		if got := w.left(c.due, begun, 0); max(0, got) != c.left {
			t.Errorf("%s: %v are left, not %v", name, got, c.left)
		}
		if c.left > 0 && (w.over(c.due, begun.Add(c.left-1), 0) || !w.over(c.due, begun.Add(c.left), 0)) {
			t.Errorf("%s: it is not over after just %v", name, c.left)
		}
	}
}

// A node whose clock is a day behind sees a step. When the clock is put right, and the node
// leads, the step is not late by that day.
func TestAClockThatIsPutRightHoldsNothingUp(t *testing.T) {
	right := time.Now()
	made := right.Add(-time.Second).UnixNano()
	for name, d := range map[string]*state.Due{
		"of an issuer":     {Step: state.StepActivate, At: right.Add(time.Minute).UnixNano(), Key: &state.Key{}, Since: made, Lasts: 1},
		"of a transit key": {Step: state.StepActivate, At: right.Add(time.Minute).UnixNano(), Key: &state.Key{}},
	} {
		w := waits{}
		if w.over(d, right.Add(-24*time.Hour), made) {
			t.Errorf("%s: it is early", name)
		}
		var id waitID
		for id = range w {
		}
		seen := w[id]
		seen.seen = right // the same moment, by the clock that is right now
		w[id] = seen
		if w.over(d, right.Add(time.Minute), made) {
			t.Errorf("%s: it is before the time that is known to have passed here", name)
		}
		if left := w.left(d, right.Add(time.Minute+time.Second), made); left > 0 {
			t.Errorf("%s: it waits for %v more", name, left)
		}
	}
}

func TestWhatIsAheadIsWatched(t *testing.T) {
	n := newNode(t)
	n.issuer("acme", "ES256", `{}`)
	n.rotated("acme")
	w := waits{}
	w.watch(n.currentView())
	if len(w) != 1 {
		t.Fatalf("it watches %v", w)
	}
	if w.Left()[state.StepActivate] <= 0 {
		t.Errorf("it watches %v", w)
	}
}

func TestNothingIsActivatedByAClockThatJumped(t *testing.T) {
	n := newNode(t)
	n.issuer("acme", "ES256", `{}`)
	v := n.rotated("acme")
	n.pushTime(time.Hour) // the state would allow it, and the next unseal distrusts the clock
	n.restart()
	due := &state.Due{Step: state.StepActivate, At: time.Now().Add(-time.Second).UnixNano(), Key: n.currentView().Key(n.mountUUID(), "acme"), Issuer: n.currentView().Issuer("acme"), Number: v.Number}
	n.stepDue(t.Context(), n.currentView(), waits{}, due)
	if got := n.versionState("acme", v.Number); got != state.Pending {
		t.Fatalf("version %d is %s", v.Number, got)
	}
}

// A node asks no earlier than the state machine allows, and its refusal changes
// nothing.
func TestTheStateMachineRefusesAnEarlyActivation(t *testing.T) {
	n := newNode(t)
	n.issuer("acme", "ES256", `{}`)
	v := n.rotated("acme")
	due := &state.Due{Step: state.StepActivate, At: 1, Key: n.currentView().Key(n.mountUUID(), "acme"), Issuer: n.currentView().Issuer("acme"), Number: v.Number}
	if err := n.activate(t.Context(), n.currentView(), due); !errors.Is(err, ErrBadTransition) {
		t.Fatal(err)
	}
	if got := n.versionState("acme", v.Number); got != state.Pending {
		t.Fatalf("version %d is %s", v.Number, got)
	}
}

// A request may have begun long before its body was there, and its answer may take a
// while. What was suspended or compromised meanwhile does not sign once more (attack 27).
func TestASlowRequestSignsWithNothingThatIsOver(t *testing.T) {
	n := newNode(t)
	n.issuer("acme", "ES256", `{}`)
	ref := n.key("web", "ed25519")
	sub := "u"
	mint := func(c *Call) error {
		made, err := n.SignJWT(c, "acme", "access", []JWTRequest{{Subject: &sub, Audience: []string{"a"}}}, nil, false)
		if signer := n.signingVersion("acme"); err == nil && made[0].KID != signer.KID {
			t.Error("a token that left is signed by a version that is over")
		}
		return err
	}
	sign := func(c *Call) error {
		_, err := n.Sign(c, ref, SignOptions{}, []Item{{Input: field("x")}}, false)
		return err
	}
	transit, jwt := n.rootCall("transit/sign/web"), n.rootCall("jwt/sign/acme/access")
	early := n.rootCall("jwt/sign/acme/access")
	if _, err := n.SetKeyState(t.Context(), n.rootCall("transit/keys/web/state"), ref, StateRequest{Version: 1, State: "suspended"}); err != nil {
		t.Fatal(err)
	}
	if err := sign(transit); !errors.Is(err, ErrVersionState) {
		t.Errorf("transit: %v", err)
	}
	if err := mint(early); err != nil {
		t.Errorf("a change of another key withheld a token: %v", err)
	}
	if _, err := n.CompromiseVersion(t.Context(), n.rootCall("jwt/compromise/acme"), "acme", CompromiseRequest{KID: n.currentView().Version(n.mountUUID(), "acme", 1).KID}); err != nil {
		t.Fatal(err)
	}
	if err := mint(jwt); err != nil { // by the version after it
		t.Errorf("jwt: %v", err)
	}
	// While the answer is being made:
	second := n.key("second", "ed25519")
	late := n.rootCall("transit/sign/second")
	err := n.act(late, verb{operation: "transit/sign", need: policy.Update}, func(*gate.Admission) error {
		late.uses(n.currentView().Version(n.mountUUID(), "second", 1))
		_, err := n.SetKeyState(t.Context(), n.rootCall("transit/keys/second/state"), second, StateRequest{Version: 1, State: "suspended"})
		return err
	})
	if !errors.Is(err, ErrVersionState) {
		t.Errorf("suspended before the answer was ready: %v", err)
	}
	// A rotation breaks nobody: what it overtakes leaves, unless it took long.
	v := n.currentView()
	signer := n.signingVersion("acme")
	retired := *signer
	retired.State, retired.RemoveAt = state.Retired, 1
	for ago, want := range map[time.Duration]error{time.Second: nil, time.Minute: ErrBusy} {
		retired.Retired = time.Now().Add(-ago).UnixNano()
		if err := mayProduce(v, signer, &retired); !errors.Is(err, want) {
			t.Errorf("%s after the retirement: %v", ago, err)
		}
	}
}

// What was decrypted, verified or signed while its key, or its version, was taken out of use
// does not leave.
func TestNothingLeavesUnderAVersionThatIsOver(t *testing.T) {
	n := newNode(t)
	ctx := t.Context()
	state := func(to string) func(KeyRef) error {
		return func(ref KeyRef) error {
			_, err := n.SetKeyState(ctx, n.rootCall("transit/keys/"+ref.Name+"/state"), ref, StateRequest{Version: 1, State: to})
			return err
		}
	}
	for name, way := range map[string]struct {
		take func(ref KeyRef) error
		want error
	}{
		"suspended":   {state("suspended"), ErrVersionState},
		"compromised": {state("compromised"), ErrVersionState},
		"deleted":     {func(ref KeyRef) error { return n.delete(ref, nil) }, ErrKeyDeleted},
		"below the minimum": {func(ref KeyRef) error {
			_, err := n.ConfigKey(ctx, n.rootCall("transit/keys/"+ref.Name+"/config"), ref, ConfigKeyRequest{MinDecryption: ptr(int64(2)), MinEncryption: ptr(int64(2))})
			return err
		}, ErrVersionTooOld},
	} {
		for _, verb := range []string{"decrypt", "encrypt"} {
			ref := n.key(strings.ReplaceAll(name, " ", "-")+"-"+verb, "aes256-gcm96")
			if _, err := n.ConfigKey(ctx, n.rootCall("transit/keys/"+ref.Name+"/config"), ref, ConfigKeyRequest{DeletionAllowed: ptr(true)}); err != nil {
				t.Fatal(err)
			}
			sealed, err := n.Encrypt(n.rootCall("transit/encrypt/"+ref.Name), ref, []Item{{Input: field("x")}}, false)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := n.RotateKey(ctx, n.rootCall("transit/keys/"+ref.Name+"/rotate"), ref); err != nil {
				t.Fatal(err)
			}
			c := n.rootCall("transit/" + verb + "/" + ref.Name)
			items := []Item{{Input: field("x"), Version: 1, Ciphertext: sealed[0].Text}, {Input: field("x"), Version: 1, Ciphertext: sealed[0].Text}}
			asked := 0
			c.Client = &hook{Context: ctx, before: func() { // before each item
				if asked++; asked == 2 {
					if err := way.take(ref); err != nil {
						t.Error(err)
					}
				}
			}}
			do := n.Decrypt
			if verb == "encrypt" {
				do = n.Encrypt
			}
			want := way.want
			if want == ErrVersionTooOld && verb == "encrypt" { // that harms nobody
				want = nil
			}
			if _, err := do(c, ref, items, true); !errors.Is(err, want) {
				t.Errorf("%s under a version that became %s meanwhile: %v", verb, name, err)
			}
			if records := n.recordsOf(c); len(records) == 0 || (records[len(records)-1].Outcome == audit.OutcomeWithheld) != (want != nil) {
				t.Errorf("%s, %s: the last record is wrong: %+v", verb, name, records)
			}
		}
	}
}

// That a token is active does not leave when the version that signed it was taken out of use
// meanwhile. A rotation withholds nothing, and no other verdict is withheld.
func TestNoVerdictLeavesUnderAVersionThatIsOver(t *testing.T) {
	n := newNode(t)
	ctx := t.Context()
	for name, way := range map[string]struct {
		take func(issuer, kid string) error
		want error
	}{
		"suspended": {func(issuer, kid string) error {
			_, err := n.SetIssuerState(ctx, n.rootCall("jwt/issuers/"+issuer+"/state"), issuer, StateRequest{KID: kid, State: "suspended"})
			return err
		}, ErrVersionState},
		"compromised": {func(issuer, kid string) error {
			_, err := n.CompromiseVersion(ctx, n.rootCall("jwt/compromise/"+issuer), issuer, CompromiseRequest{KID: kid})
			return err
		}, ErrVersionState},
		"older": {func(issuer, _ string) error { n.rotated(issuer); return nil }, nil},
	} {
		for _, active := range []bool{true, false} {
			issuer := fmt.Sprintf("%s-%t", name, active)
			n.issuer(issuer, "", `{}`)
			token := n.mustIssue(issuer, "user:1")
			i := n.signingVersion(issuer)
			d, want := JWTDemand{}, way.want
			if !active {
				d.Audience, want = "another", nil
			}
			c, asked := n.rootCall("jwt/verify/"+issuer), 0
			c.Client = &hook{Context: ctx, before: func() { // before each token
				if asked++; asked == 2 {
					if err := way.take(issuer, i.KID); err != nil {
						t.Error(err)
					}
				}
			}}
			out, err := n.VerifyJWT(c, issuer, d, []string{token, token}, true)
			if !errors.Is(err, want) || err == nil && out[0].Active != active {
				t.Errorf("%s meanwhile, active %t: %d verdicts, %v", name, active, len(out), err)
			}
			retired := *i
			retired.State, retired.RemoveAt = state.Retired, 1
			if err := mayAccept(n.currentView(), i, &retired); err != nil {
				t.Errorf("a version that retired meanwhile: %v", err)
			}
		}
	}
}

// hook is the context of a client that does something each time it is asked whether it hung up.
type hook struct {
	context.Context
	before func()
}

func (h *hook) Err() error {
	h.before()
	return h.Context.Err()
}
