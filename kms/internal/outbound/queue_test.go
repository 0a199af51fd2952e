package outbound

import (
	"errors"
	"fmt"
	"testing"
)

// fill enters count requests of one caller.
func fill(q *queue, from Caller, count int) (tickets []*ticket) {
	for range count {
		tickets = append(tickets, q.enter(from, "host"))
	}
	return tickets
}

// states counts the running and the rejected requests.
func states(tickets ...*ticket) (running, rejected int) {
	for _, t := range tickets {
		if t.running {
			running++
		} else if len(t.turn) != 0 {
			rejected++
		}
	}
	return running, rejected
}

// One address may be a proxy, so it must be able to use the whole client.
func TestOneCallerCanUseEverything(t *testing.T) {
	t.Parallel()
	var q queue
	tickets := fill(&q, Caller{Source: "proxy"}, MaxPending+1)
	if running, rejected := states(tickets...); running != maxConnections || rejected != 1 {
		t.Fatalf("%d requests run, and %d were rejected", running, rejected)
	}
	for i, ticket := range tickets[:MaxPending] {
		if !ticket.running {
			t.Fatalf("request %d doesn't run after the earlier ones have finished", i)
		}
		q.leave(ticket)
	}
}

func TestCallersGetEqualShares(t *testing.T) {
	t.Parallel()
	var q queue
	first, second := fill(&q, Caller{Source: "a"}, MaxPending), fill(&q, Caller{Source: "b"}, MaxPending)
	for _, tickets := range [][]*ticket{first, second} {
		if _, rejected := states(tickets...); rejected != MaxPending/2 {
			t.Fatalf("%d requests of %s were rejected", rejected, tickets[0].Source)
		}
	}
	if err := first[MaxPending-1].wait(t.Context()); !errors.Is(err, ErrBusy) {
		t.Errorf("the request that lost its place: %v", err)
	}
	q.leave(first[MaxPending-1]) // this frees no connection
	for _, ticket := range first[:maxConnections] {
		q.leave(ticket)
	}
	if running, _ := states(second...); running != maxConnections/2 {
		t.Errorf("the second caller has %d connections", running)
	}
	third := q.enter(Caller{Source: "c"}, "host")
	if q.leave(second[0]); !third.running {
		t.Error("a new caller didn't get the next connection")
	}
}

func TestManyAddressesDoNotCrowdOutAuthenticatedCallers(t *testing.T) {
	t.Parallel()
	var q queue
	var logins []*ticket
	for i := range MaxPending + 1 {
		logins = append(logins, q.enter(Caller{Source: fmt.Sprint(i)}, "host"))
	}
	renewals := fill(&q, Caller{Source: "0", Authenticated: true}, MaxPending+1)
	for _, ticket := range logins[:maxConnections] {
		q.leave(ticket)
	}
	for _, tickets := range [][]*ticket{logins[maxConnections:], renewals} {
		if running, rejected := states(tickets...); running != maxConnections/2 || rejected != 1 {
			t.Errorf("authenticated=%v: %d requests run, and %d were rejected", tickets[0].Authenticated, running, rejected)
		}
	}
}

func TestEachHostHasItsOwnConnections(t *testing.T) {
	t.Parallel()
	var q queue
	if fill(&q, Caller{}, 2*maxConnections); !q.enter(Caller{}, "other").running {
		t.Error("a request waits for the connections to another host")
	}
}
