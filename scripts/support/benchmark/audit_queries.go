package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// roundsBudget is the time after which a query isn't repeated.
const roundsBudget = 8 * time.Second

// A queryTimer measures a node's CPU time for one query at a time.
type queryTimer struct {
	node    *server
	rounds  int
	elapsed bool // measure the elapsed time instead, because the CPU time would include background work
}

// median repeats a query, and returns its median time in ms. A slow query gets fewer rounds.
func (t queryTimer) median(query func() error) (float64, error) {
	var times []float64
	for end := time.Now().Add(roundsBudget); len(times) < t.rounds && time.Now().Before(end); {
		began := time.Now()
		cpu, err := cpuDuring([]*server{t.node}, query)
		if err != nil {
			return 0, err
		}

		ms := cpu[0] / 1000
		if t.elapsed {
			ms = msSince(began)
		}
		times = append(times, ms)
	}

	slices.Sort(times)
	return times[(len(times)-1)/2], nil
}

// auditPage is a page of a search or of a history.
type auditPage struct {
	Records []wire.AuditRecord
	Changes []wire.AuditChange
	wire.AuditCoverage
}

// readAuditPages continues a query to its end, and returns the records and changes of all pages.
func (s *server) readAuditPages(ctx context.Context, query string) (all auditPage, err error) {
	for path := query; ; {
		var response struct{ Data auditPage }
		if err := s.admin(ctx, "GET", path, "", &response); err != nil {
			return all, err
		}
		if response.Data.Incomplete {
			return all, fmt.Errorf("the result of %s is incomplete: %+v", query, response.Data.AuditCoverage)
		}

		all.Records = append(all.Records, response.Data.Records...)
		all.Changes = append(all.Changes, response.Data.Changes...)
		if response.Data.Next == "" {
			return all, nil
		}
		path = query + "&after=" + response.Data.Next
	}
}

// searchAudit fails unless a search finds the expected number of records.
func (s *server) searchAudit(ctx context.Context, filter string, want int) error {
	found, err := s.readAuditPages(ctx, "sys/audit/search?"+filter)
	if err == nil && len(found.Records) != want {
		return fmt.Errorf("the search for %s found %d records instead of %d", filter, len(found.Records), want)
	}
	return err
}

// readHistory fails unless the history of all objects includes the change in an old log.
func (s *server) readHistory(ctx context.Context) error {
	found, err := s.readAuditPages(ctx, "sys/audit/history?kind=all")
	if err == nil && !slices.ContainsFunc(found.Changes, func(c wire.AuditChange) bool { return c.Name == oldPolicy }) {
		return errors.New("the history lacks the policy " + oldPolicy)
	}
	return err
}

// verifyAudit verifies the log, and returns the last seq that the node has compared. It stops waiting after the
// given time, although the node continues.
func (s *server) verifyAudit(ctx context.Context, patience time.Duration) (seq uint64, err error) {
	end := time.Now().Add(patience)
	for body := "{}"; ; {
		var response struct{ Data wire.AuditVerification }
		if err := s.admin(ctx, "POST", "sys/audit-log/verify", body, &response); err != nil {
			return 0, err
		}
		if count := len(response.Data.Logs); count != 1 {
			return 0, fmt.Errorf("the node has %d hash trees instead of one", count)
		}

		result := response.Data.Logs[0]
		passed := result.Compared != nil && result.Compared.From == 1 && len(result.Problems) == 0
		late := time.Now().After(end)
		switch {
		case passed:
			return result.Compared.To, nil
		case response.Data.Done:
			return 0, fmt.Errorf("the verification failed: %+v", result)
		case late && result.Progress == 0:
			return 0, fmt.Errorf("the verification compared no record in %s", patience)
		case late:
			return result.Progress, nil
		}
		body = fmt.Sprintf(`{"id":%q}`, response.Data.ID)
	}
}
