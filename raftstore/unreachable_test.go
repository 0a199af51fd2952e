package raftstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/link"
)

// A summary is shown without authentication, so it must not repeat anything from the underlying error.
func TestSummaryHasOnlyAFixedCause(t *testing.T) {
	t.Parallel()
	p := &port{memberList: &MemberList{Members: []Member{{NodeID: "n1", Address: "n1.test:8201"}}}}
	for _, c := range []struct {
		err  error
		sent bool
		want string
	}{
		{&net.DNSError{Server: "private"}, false, "host name not resolved"},
		{syscall.ECONNREFUSED, false, "connection refused"},
		{syscall.EHOSTUNREACH, false, "no route to host"},
		{context.DeadlineExceeded, false, "connection timed out"},
		{context.DeadlineExceeded, true, "no response in time"},
		{errors.Join(errHandshake, io.EOF), false, "connection closed"},
		{errHandshake, false, "TLS handshake failed"},
		{errors.New("other"), false, "connection failed"},
	} {
		u := p.unreachable("n1", c.sent, fmt.Errorf("private: %w", c.err))
		if u.Summary() != "node n1 at n1.test:8201: "+c.want || strings.Contains(u.Error(), "private") || !strings.Contains(u.Detail(), "private") {
			t.Errorf("%v: summary %q, error %q", c.err, u.Summary(), u)
		}
		if errors.Is(u, ErrNoAnswer) != c.sent || errors.Is(u, ErrNotDelivered) == c.sent {
			t.Errorf("sent is %v, but the error is %q", c.sent, u)
		}
	}
}

func TestOutagesAreLoggedOnceAMinute(t *testing.T) {
	t.Parallel()
	var o outages
	start, u := time.Now(), &Unreachable{NodeID: "n1"}
	warnings := func(from, to int) (at []int) {
		for s := from; s <= to; s++ {
			if o.failed(u, start.Add(time.Duration(s)*time.Second)) {
				at = append(at, s)
			}
		}
		return at
	}
	for _, c := range []struct {
		from, to int
		want     string
	}{{0, 1, "[] false"}, {2, 70, "[4 64] true"}, {71, 80, "[] false"}, {81, 130, "[124] true"}} {
		if got := fmt.Sprint(warnings(c.from, c.to), o.answered("n1")); got != c.want {
			t.Errorf("failures from second %d to %d: %s, want %s", c.from, c.to, got, c.want)
		}
	}
	warnings(200, 210)
	if last := o.of("n1"); !last.lasting(last.last) || last.lasting(last.last.Add(outageTTL+1)) {
		t.Error("an outage must be reported until it is outdated, and no longer")
	}
}

// An open connection to a member's old address must not hide that its new address is wrong.
func TestRequestsFollowAChangedAddress(t *testing.T) {
	t.Parallel()
	c, l := linkedReplica(t, Options{})
	c.stores[1].HandlePeers(func(context.Context, string, string, []byte) ([]byte, error) { return nil, nil })
	must(t, callWithin(t, c.stores[0], testTimeout, "op"))

	wrong, err := link.To(l.Address())
	must(t, err)
	t.Cleanup(wrong.Close)
	wrong.Refuse()
	moved := *c.memberList.Member("node1")
	moved.Address = wrong.Address()
	must(t, c.stores[0].SetMemberList(c.memberList.With(moved)))
	wantErr(t, callWithin(t, c.stores[0], testTimeout, "op"), ErrNotDelivered)
}
