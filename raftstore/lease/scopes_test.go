package lease

import (
	"fmt"
	"testing"

	"github.com/signet-kms/signet/test/harness/testtier"
)

// allRates returns every combination of slow and fast for n clocks.
func allRates(n int) [][]int {
	var all [][]int
	for set := range 1 << n {
		rates := make([]int, n)
		for i := range rates {
			rates[i] = slow
			if set&(1<<i) != 0 {
				rates[i] = fast
			}
		}
		all = append(all, rates)
	}
	return all
}

// scopes returns bounds that are small enough to search exhaustively in seconds.
func scopes() []scope {
	half := []int{5}
	return []scope{
		{name: "a replica", voters: 1, nodes: 2, asks: 2, commands: 1, ticks: 2, reports: true, steps: half, only: []int{1}},
		{name: "two holders", voters: 1, nodes: 3, asks: 1, commands: 1, ticks: 2, reports: true, only: []int{1, 2}},
		{name: "a client's request", voters: 1, nodes: 2, asks: 2, commands: 1, ticks: 2, reports: true, slots: true, only: []int{1}},
		{name: "a holder is killed", voters: 1, nodes: 2, asks: 2, commands: 1, crashes: 1, ticks: 1, reports: true, only: []int{1}},
		{name: "a sole voter is killed", voters: 1, nodes: 2, asks: 2, elections: 2, crashes: 1, ticks: 2, only: []int{1}},
		{name: "a leader alone", voters: 1, nodes: 1, asks: 2, elections: 1, commands: 1, crashes: 1, ticks: 2, alone: true},
		{name: "another leader", voters: 3, nodes: 3, asks: 1, elections: 1, ticks: 2, steps: half, only: []int{2}, elects: []int{1}},
		{name: "the next leader's commands", voters: 3, nodes: 3, asks: 1, elections: 1, commands: 1, ticks: 1, only: []int{2}, elects: []int{1}},
		{name: "asked early", voters: 3, nodes: 3, asks: 2, elections: 1, early: true, ticks: 1, only: []int{2}, targets: []int{0, 1}, elects: []int{1}},
		{name: "a voter comes or goes", voters: 2, nodes: 3, asks: 1, elections: 1, changes: 1, ticks: 1, only: []int{2}, targets: []int{0}, elects: []int{1}},
		{name: "voters change", wide: true, voters: 1, nodes: 3, asks: 1, elections: 1, changes: 2, ticks: 1, only: []int{2}, targets: []int{0}, elects: []int{1}},
	}
}

// wider returns variants of s that each relax one bound. They take longer to search.
func wider(s scope) []scope {
	later, asks, elections, crashes, others := s, s, s, s, s
	later.name, later.ticks = s.name+", later", s.ticks+1
	asks.name, asks.asks = s.name+", more requests", s.asks+1
	elections.name, elections.elections = s.name+", more elections", s.elections+1
	crashes.name, crashes.crashes = s.name+", more kills", s.crashes+1
	others.name, others.only, others.targets, others.elects, others.reports = s.name+", all nodes", nil, nil, nil, true
	return []scope{later, asks, elections, crashes, others}
}

// TestExplore checks every reachable model state within each set of bounds. If there are too many
// states, it checks only those closest to the initial state.
func TestExplore(t *testing.T) {
	t.Parallel()
	for _, s := range scopes() {
		t.Run(s.name, func(t *testing.T) {
			if !long() { // only short searches run in parallel; long ones need too much memory
				t.Parallel()
			}
			limit, rates := 100_000, worst(s.nodes)
			if long() {
				limit, rates = 500_000, allRates(s.nodes)
			} else if testtier.Quick() {
				limit = 3_000
			} else if raceEnabled { // search less: the race detector is slow and finds nothing in sequential code
				limit = 10_000
			}
			for _, r := range rates {
				t.Run(fmt.Sprint(r), func(t *testing.T) {
					s.rates = [][]int{r}
					r := explore(&s, rules{}, limit)
					r.print(t)
					if r.bad != "" {
						t.Error(r.bad)
					}
					if !r.exhaustive && !s.wide && !raceEnabled && !testtier.Quick() {
						t.Errorf("more than %d worlds: this scope must be searched exhaustively", limit)
					}
				})
			}
		})
	}
}

// TestExploreFurther repeats TestExplore with wider bounds. It checks only the model states closest
// to the initial state.
func TestExploreFurther(t *testing.T) {
	if !long() {
		t.Skip("takes minutes; SIGNET_TEST_LONG=1 runs it")
	}
	for _, narrow := range scopes() {
		for _, s := range wider(narrow) {
			t.Run(s.name, func(t *testing.T) {
				s.rates = worst(s.nodes)
				r := explore(&s, rules{}, 400_000)
				r.print(t)
				if r.bad != "" {
					t.Error(r.bad)
				}
			})
		}
	}
}

// worst returns the worst-case rates for n clocks: slow on the last node, which requests leases,
// and fast on all others, which may grant them.
func worst(n int) [][]int {
	rates := make([]int, n)
	for i := range rates {
		rates[i] = fast
	}
	rates[n-1] = slow
	return [][]int{rates}
}
