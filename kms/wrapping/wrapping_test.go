package wrapping_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/kms/wrapping"
)

const secret = "correct horse battery"

func response() *wrapping.Response { return &wrapping.Response{Status: 200, Body: []byte(secret)} }

func wrap(t *testing.T, n *kmstest.Node) (token credential.Token, accessor string) {
	t.Helper()
	c := n.RootCall("sys/wrapping/wrap")
	c.WrapTTL = time.Hour
	info, err := n.Wrapping.Wrap(t.Context(), c, response())
	n.Succeeds(err)
	return credential.TokenOf(info.Token.Reveal()), info.Accessor
}

func unwrapCall(n *kmstest.Node) *node.Call {
	return n.Begin("POST", "sys/wrapping/unwrap", "127.0.0.1")
}

// All requests see the entry, so only the state machine can keep them apart.
func TestOneOfManyUnwrapsSucceeds(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	token, _ := wrap(t, n)
	n.Restart()
	var calls []*node.Call
	for range 8 {
		calls = append(calls, unwrapCall(n))
	}
	var wg sync.WaitGroup
	var won atomic.Int32
	for _, c := range calls {
		wg.Go(func() {
			switch r, _, err := n.Wrapping.Unwrap(t.Context(), c, wrapping.Presented{Client: token}); {
			case err == nil && string(r.Body) == secret:
				won.Add(1)
			case r != nil || !errors.Is(err, errs.TokenNotFound) || err.Error() != "wrapping token is not valid or does not exist":
				t.Errorf("a losing unwrap: %v", err)
			}
		})
	}
	if wg.Wait(); won.Load() != 1 {
		t.Errorf("%d unwraps succeeded", won.Load())
	}
}

func TestRefusedWrappingTokens(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	used, accessor := wrap(t, n)
	expired, _ := wrap(t, n)
	var snapshot bytes.Buffer
	n.Succeeds(n.Core.Replica.View().Write(&snapshot))
	_, _, err := n.Wrapping.Unwrap(t.Context(), unwrapCall(n), wrapping.Presented{Client: used})
	n.Succeeds(err)
	refuse := func(token credential.Token) *node.Call {
		c, index := unwrapCall(n), n.LastChange()
		if _, _, err := n.Wrapping.Unwrap(t.Context(), c, wrapping.Presented{Client: token}); !errors.Is(err, errs.TokenNotFound) || n.LastChange() != index {
			t.Errorf("got %v, and the index moved by %d", err, n.LastChange()-index)
		}
		return c
	}
	for range 200 { // exhaust the allowance of throttled records
		refuse(credential.NewWrappingToken(make(stored.Secret, 32), time.Now().Add(time.Hour).UnixNano()))
	}
	if recs := n.RecordsOf(refuse(used)); len(recs) != 1 || recs[0].Fields["cause"] != "wrapping_used" || recs[0].Fields["wrapping_accessor"] != accessor {
		t.Errorf("records of a second unwrap: %+v", recs)
	}
	n.AdvanceTime(2 * time.Hour)
	c := unwrapCall(n)
	_, _, err = n.Wrapping.Unwrap(t.Context(), c, wrapping.Presented{Client: credential.TokenOf(n.Root), Body: expired})
	if recs := n.RecordsOf(c); err == nil || len(recs) != 1 || recs[0].Fields["cause"] != "wrapping_expired" {
		t.Errorf("an expired token: %v, %+v", err, recs)
	}
	shown := fmt.Sprintf("%s %s %+v", snapshot.Bytes(), n.AuditLog(), response())
	if strings.Contains(shown, secret) || strings.Contains(shown, used.Reveal()[4:]) || strings.Contains(shown, "99 111 114") {
		t.Error("the state, the audit log or fmt shows the response or its token")
	}
}

func TestAWithheldResultIsNotWrapped(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	const rule = `path "auth/token/lookup-self" { capabilities = ["read"] %s }`
	token, _ := n.Token(auth.TokenRequest{Policies: []string{"p"}, NoDefaultPolicy: true})
	for wrote, want := range map[bool]error{false: errs.PermissionDenied, true: errs.OutcomeUnknown} {
		n.Grant(fmt.Sprintf(rule, ""))
		c := n.Call(token, "GET", "auth/token/lookup-self")
		c.WrapTTL = time.Minute
		_, err := n.Auth.LookupToken(c, auth.TokenRef{Self: true})
		n.Succeeds(err)
		n.Grant(fmt.Sprintf(rule, "max_wrapping_ttl = 1"))
		r := response()
		r.Wrote = wrote
		if info, err := n.Wrapping.WrapResponse(t.Context(), c, r); info != nil || !errors.Is(err, want) || n.Core.Replica.View().Wrapped.Len() != 0 {
			t.Errorf("got %v, want %v and no entry", err, want)
		}
	}
}
