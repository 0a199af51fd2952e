package ceremony_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
)

// either drives one kind of ceremony, for the rules that both kinds share.
type either struct {
	*fixture
	kind string
	ctx  context.Context
}

func forBothKinds(t *testing.T, test func(*testing.T, either)) {
	t.Parallel()
	for _, kind := range []string{"generate-root", "rekey"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			test(t, either{newFixture(t), kind, t.Context()})
		})
	}
}

func (e either) tryStart(c *node.Call) error {
	if e.kind == "rekey" {
		return errOf(e.Ceremony.StartRekey(e.ctx, c, rekeyOf(wire.VerifyNone)))
	}
	return errOf(e.Ceremony.StartRoot(e.ctx, c, wire.GenerateRootRequest{}))
}

func (e either) start(c *node.Call) (nonce string) {
	e.T.Helper()
	e.Succeeds(e.tryStart(c))
	return e.status().Nonce
}

func (e either) submit(c *node.Call, key, nonce string) error {
	if e.kind == "rekey" {
		return errOf(e.Ceremony.SubmitOldShare(e.ctx, c, shareOf(key, nonce)))
	}
	return errOf(e.Ceremony.SubmitRootShare(e.ctx, c, shareOf(key, nonce)))
}

func (e either) cancel(c *node.Call, key, nonce string) error {
	if e.kind == "rekey" {
		return e.Ceremony.CancelRekey(e.ctx, c, cancelOf(key, nonce))
	}
	return e.Ceremony.CancelRoot(e.ctx, c, cancelOf(key, nonce))
}

func (e either) tryStatus(c *node.Call) (wire.CeremonyStatus, error) {
	if e.kind == "rekey" {
		out, err := e.Ceremony.RekeyStatus(e.ctx, c)
		return out.CeremonyStatus, err
	}
	out, err := e.Ceremony.RootStatus(e.ctx, c)
	return out.CeremonyStatus, err
}

func (e either) status() wire.CeremonyStatus {
	e.T.Helper()
	out, err := e.tryStatus(e.RootCall(path))
	e.Succeeds(err)
	return out
}

func (e either) wantGiven(numbers ...int) {
	e.T.Helper()
	if s := e.status(); !s.Started || s.Complete || s.Required != 2 || s.Progress != len(numbers) || !slices.Equal(s.Given, numbers) {
		e.T.Fatalf("want a running ceremony with shares %v, got %+v", numbers, s)
	}
}

// wantEnded checks that the status and the next share holder both learn how a ceremony ended.
func (e either) wantEnded(nonce, how string) {
	e.T.Helper()
	if s := e.status(); s.Started || s.Nonce != "" || s.Progress != 0 ||
		!strings.Contains(s.Previous, nonce+": ") || !strings.Contains(s.Previous, how) {
		e.T.Errorf("want %q, got %+v", how, s)
	}
	e.wantError(e.submit(e.holder(), e.shares[2], nonce), errs.CeremonyNonce, how)
}

func (e either) awaitEndRecord(nonce, reason string) {
	e.T.Helper()
	e.await("the end is audited", func() bool {
		return strings.Contains(string(e.AuditLog()), fmt.Sprintf(`"nonce":%q,"reason":%q`, nonce, reason))
	})
}

func TestEveryStepIsAudited(t *testing.T) {
	forBothKinds(t, func(t *testing.T, e either) {
		op := "sys/" + e.kind + "/"
		nonce := e.start(e.holder())
		e.wantRecord(op+"start", "nonce", nonce)
		e.Succeeds(errOf(e.tryStatus(e.holder())))
		e.wantRecord(op + "status")
		for range 300 {
			e.Succeeds(errOf(e.tryStatus(e.holder())))
		}
		if got := strings.Count(string(e.AuditLog()), op+"status"); got > 200 {
			t.Errorf("polling without a token wrote %d audit records", got)
		}
		e.Succeeds(errOf(e.tryStatus(e.as(e.Root))))
		e.wantRecord(op + "status")
		for _, c := range []*node.Call{e.holder(), e.as(e.Root)} {
			e.wantError(e.submit(c, "00", nonce), errs.ShareLength, "")
			e.await("the refusal is audited", func() bool {
				got := e.RecordsOf(c)
				return len(got) == 1 && got[0].Code == "share_length"
			})
		}
		e.Succeeds(e.submit(e.as(e.Root), e.shares[2], nonce))
		e.wantRecord(op+"share", "nonce", nonce, "share", "3", "progress", "1/2")
		e.Succeeds(e.submit(e.holder(), e.shares[0], nonce))
		e.wantRecord(op+"finish", "nonce", nonce, "share", "1", "progress", "2/2")
		e.wantEnded(nonce, "completed")
	})
}

func TestBadSharesAreNamedAndNotCounted(t *testing.T) {
	forBothKinds(t, func(t *testing.T, e either) {
		good := e.shares[1]
		e.wantError(e.submit(e.holder(), good, ""), errs.CeremonyNonce, "no "+e.kind+" is in progress")
		nonce := e.start(e.holder())
		e.Succeeds(e.submit(e.holder(), " '"+e.shares[0]+"'\r\n", " \""+nonce+"\u200b\"\n"))
		for _, c := range []struct {
			key, nonce string
			want       error
			text       string
		}{
			{good, "", errs.CeremonyNonce, "'nonce' is missing"},
			{good, nonce[1:], errs.CeremonyNonce, "the nonce doesn't match"},
			{nonce, good, errs.CeremonyNonce, "'nonce' contains a share"},
			{" \n", nonce, errs.BadRequest, "'key'"},
			{good[2:], nonce, errs.ShareLength, "94 characters"},
			{"!" + good[1:], nonce, errs.ShareEncoding, "character 1"},
			{good[:30] + strings.Repeat("0", 20) + good[50:], nonce, errs.ShareDamaged, "share 2"},
			{newFixture(t).shares[1], nonce, errs.ShareForeign, ""},
			{strings.ToUpper(e.shares[0]), nonce, errs.ShareRepeated, "share 1"},
		} {
			e.wantError(e.submit(e.holder(), c.key, c.nonce), c.want, c.text)
			e.wantGiven(1)
		}
		e.wantError(e.tryStart(e.as(e.Root)), errs.CeremonyRunning, "started by a caller without a token at 127.0.0.1")
		e.Succeeds(e.submit(e.holder(), good, nonce))
		e.wantEnded(nonce, "completed")
	})
}

func TestConcurrentCopiesOfAShareCountOnce(t *testing.T) {
	forBothKinds(t, func(_ *testing.T, e either) {
		nonce := e.start(e.holder())
		var wg sync.WaitGroup
		for range 8 {
			c := e.holder()
			wg.Go(func() { _ = e.submit(c, e.shares[0], nonce) })
		}
		wg.Wait()
		e.wantGiven(1)
	})
}

func TestATokenNeedsSudoAndTheCapability(t *testing.T) {
	forBothKinds(t, func(_ *testing.T, e either) {
		token, _ := e.Token(auth.TokenRequest{Policies: []string{"p"}})
		submit := func(i int) func(*node.Call) error {
			return func(c *node.Call) error { return e.submit(c, e.shares[i], e.status().Nonce) }
		}
		cancel := func(c *node.Call) error { return e.cancel(c, "", "") }
		for _, step := range []struct {
			needs string
			run   func(*node.Call) error
		}{
			{"read", func(c *node.Call) error { return errOf(e.tryStatus(c)) }},
			{"delete", cancel}, {"update", e.tryStart}, {"delete", cancel}, {"update", e.tryStart}, {"update", submit(0)}, {"update", submit(1)},
		} {
			for _, missing := range []string{"sudo", step.needs} {
				e.Grant(strings.Replace(`path "sys/*" { capabilities = ["read", "update", "delete", "sudo"] }`, missing, "list", 1))
				e.wantError(step.run(e.as(token)), errs.PermissionDenied, "")
			}
			e.Grant(fmt.Sprintf(`path "sys/*" { capabilities = [%q, "sudo"] }`, step.needs))
			e.Succeeds(step.run(e.as(token)))
		}
	})
}

func TestCancel(t *testing.T) {
	forBothKinds(t, func(_ *testing.T, e either) {
		const byHolder = "cancelled by a caller without a token at 127.0.0.1"
		e.Succeeds(e.cancel(e.holder(), "", "")) // nothing is running

		nonce := e.start(e.holder()) // has seen neither a token nor a share
		e.Succeeds(e.cancel(e.holder(), "", ""))
		e.wantRecord("sys/"+e.kind+"/cancel", "nonce", nonce)
		e.wantEnded(nonce, byHolder)

		stale := nonce
		nonce = e.start(e.as(e.Root))
		e.wantError(e.submit(e.holder(), e.shares[0], stale), errs.CeremonyNonce, byHolder)
		e.wantError(e.cancel(e.holder(), "", nonce), errs.PermissionDenied, "one of the current shares")
		e.wantError(e.cancel(e.as(e.Root), "", stale), errs.CeremonyNonce, "")
		e.Succeeds(e.submit(e.holder(), e.shares[1], nonce))
		e.Succeeds(e.cancel(e.as(e.Root), "", nonce))
		e.wantEnded(nonce, `cancelled by the token "root"`)

		nonce = e.start(e.holder())
		e.Succeeds(e.submit(e.holder(), e.shares[0], nonce))
		e.wantError(e.cancel(e.holder(), "", nonce), errs.PermissionDenied, "one of the current shares")
		e.wantError(e.cancel(e.holder(), "00", nonce), errs.ShareLength, "")
		e.wantGiven(1)
		e.Succeeds(e.cancel(e.holder(), e.shares[0], ""))
		e.wantRecord("sys/"+e.kind+"/cancel", "nonce", nonce, "share", "1")
		e.wantEnded(nonce, byHolder)
	})
}

func TestAnIdleCeremonyExpires(t *testing.T) {
	forBothKinds(t, func(t *testing.T, e either) {
		nonce := e.start(e.holder())
		e.Ceremony.Age(23 * time.Hour)
		e.Succeeds(e.submit(e.holder(), e.shares[0], nonce))
		e.Ceremony.Age(23 * time.Hour)
		e.wantError(e.submit(e.holder(), e.shares[0], nonce), errs.ShareRepeated, "") // does not extend it
		if left := time.Until(e.status().Expires); left.Round(10*time.Minute) != time.Hour {
			t.Errorf("it expires in %v, want an hour", left)
		}
		e.Ceremony.Age(time.Hour)
		e.awaitEndRecord(nonce, "expired") // without any request
		e.wantEnded(nonce, "expired")
	})
}

func TestSealingEndsACeremony(t *testing.T) {
	forBothKinds(t, func(_ *testing.T, e either) {
		nonce := e.start(e.holder())
		e.Succeeds(e.submit(e.holder(), e.shares[0], nonce))
		e.reseal(e.shares[:2])
		e.wantEnded(nonce, "ended, because the node was sealed")
		e.awaitEndRecord(nonce, "ended, because the node was sealed")
	})
}

func TestARekeyEndsTheCeremonyForARootToken(t *testing.T) {
	t.Parallel()
	e := either{newFixture(t), "generate-root", t.Context()}
	nonce := e.start(e.holder())
	e.Succeeds(e.submit(e.holder(), e.shares[0], nonce))
	_, fresh := e.deal(wire.VerifyNone)
	e.wantEnded(nonce, "ended, because a rekey replaced the shares")
	nonce = e.start(e.holder())
	e.wantError(e.submit(e.holder(), e.shares[0], nonce), errs.ShareGeneration, "")
	for _, share := range fresh[:3] {
		e.Succeeds(e.submit(e.holder(), share, nonce))
	}
	e.wantEnded(nonce, "completed")
}

// Each step is repeated afterwards, which would fail if the first attempt had taken effect.
func TestNothingCountsWithoutAnAuditLog(t *testing.T) {
	forBothKinds(t, func(_ *testing.T, e either) {
		e.withoutAuditLog(e.tryStart)
		nonce := e.start(e.holder())
		e.withoutAuditLog(func(c *node.Call) error { return e.cancel(c, "", "") })
		for _, share := range e.shares[:2] {
			e.withoutAuditLog(func(c *node.Call) error { return e.submit(c, share, nonce) })
			e.Succeeds(e.submit(e.holder(), share, nonce))
		}
		e.wantEnded(nonce, "completed")
	})
}

func TestStartsWithoutATokenAreLimited(t *testing.T) {
	forBothKinds(t, func(t *testing.T, e either) {
		for starts := range 500 {
			err := e.tryStart(e.holder())
			if starts >= 30 && errors.Is(err, errs.RateLimited) {
				e.start(e.as(e.Root))
				return
			}
			e.Succeeds(cmp.Or(err, e.cancel(e.holder(), "", "")))
		}
		t.Error("no start was refused")
	})
}
