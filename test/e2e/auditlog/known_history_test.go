//go:build slow

package auditlog_test

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"maps"
	mathrand "math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// event is a successful request.
type event struct {
	id     string    // the request ID, or for a change, the setting that only it has
	time   time.Time // just after the response
	topics []string  // the queries that must find it
}

// knownHistory drives a cluster, and remembers everything that it did.
type knownHistory struct {
	t       *testing.T
	cluster *apitest.Cluster
	random  *mathrand.Rand
	root    string

	engine, method string   // the current paths of two mounts
	family         []string // a leaked token and its descendants
	leaked         string   // the first one's accessor
	rule           string   // the only path in the policy "reviewed"

	events []event
	marks  []time.Time // times at which no request was running
	moved  time.Time
	round  int
}

func TestEveryAnswerIsTrueOrIncomplete(t *testing.T) {
	t.Parallel()
	h := newKnownHistory(t)
	order := h.random.Perm(3)
	pruning, losing := h.cluster.Nodes[order[0]], h.cluster.Nodes[order[1]]

	h.work()
	h.restore()
	h.check("after the restore", true)
	h.work()
	h.moveMounts()
	h.work()
	h.check("after the moves", false)
	h.prune(pruning)
	h.work()
	h.check("after pruning", false)
	h.loseAuditDisk(losing)
	h.work()
	h.check("after the loss", false)
}

func newKnownHistory(t *testing.T) *knownHistory {
	seed, _ := strconv.ParseUint(os.Getenv("RAPID_SEED"), 10, 64)
	if seed == 0 {
		seed = mathrand.Uint64()
	}
	t.Logf("to repeat this history, set RAPID_SEED=%d", seed)

	retention := apitest.AuditBlock(`rotate_size = "256KiB"`, `keep_size = "1MiB"`)
	h := &knownHistory{
		t:       t,
		cluster: apitest.NewCluster(t, 3, apitest.Durability("os"), retention),
		random:  mathrand.New(mathrand.NewPCG(seed, 0)),
		engine:  "team",
		method:  "ci",
	}
	n := h.cluster.Nodes[0]
	h.root = n.Root()
	h.mark()

	n.Must("sys/mounts/team", object{"type": "transit"})
	n.Must("sys/auth/ci", object{"type": "approle"})
	n.Must("transit/keys/filler", object{"type": "ed25519"})
	for i := range 4 {
		n.Must(fmt.Sprint("team/keys/k", i), object{"type": "ed25519"})
	}

	leaked := n.Must("auth/token/create", object{"ttl": "1h"})
	h.leaked = leaked.Text("auth", "accessor")
	h.family = []string{leaked.Text("auth", "client_token")}
	return h
}

func (h *knownHistory) mark() { h.marks = append(h.marks, time.Now().UTC()) }

func (h *knownHistory) anyNode() *apitest.Node {
	return h.cluster.Nodes[h.random.IntN(len(h.cluster.Nodes))]
}

func (h *knownHistory) post(n *apitest.Node, token, path string, body object) apitest.Reply {
	h.t.Helper()
	reply := n.DoRetrying("POST", path, token, body)
	if reply.Status >= 300 {
		h.t.Fatalf("%s: %s", path, reply)
	}
	return reply
}

func (h *knownHistory) remember(id string, topics ...string) {
	h.events = append(h.events, event{id: id, time: time.Now(), topics: topics})
}

// work begins a period, in which every node handles some of each kind of request.
func (h *knownHistory) work() {
	h.mark()
	for _, i := range h.random.Perm(len(h.cluster.Nodes)) {
		n := h.cluster.Nodes[i]
		parent := h.family[h.random.IntN(len(h.family))]
		orphan := h.post(n, parent, "auth/token/create-orphan", object{"ttl": "1h"})
		h.family = append(h.family, orphan.Text("auth", "client_token"))

		key := fmt.Sprint("k", h.random.IntN(4))
		path, message := h.engine+"/sign/"+key, object{"input": "aGk="}
		h.remember(h.post(n, h.root, path, message).RequestID(), "signature", key)
		descendant := h.family[h.random.IntN(len(h.family))]
		h.remember(h.post(h.anyNode(), descendant, path, message).RequestID(), "signature", key, "descendant")

		h.writePolicy(n)
		h.post(n, h.root, "auth/"+h.method+"/role/deploy", object{"token_num_uses": h.round})
		h.remember(strconv.Itoa(h.round), "role")
	}
}

func (h *knownHistory) writePolicy(n *apitest.Node) {
	h.round++
	h.rule = fmt.Sprint("transit/sign/v", h.round)
	text := fmt.Sprintf(`path %q { capabilities = ["update"] }`, h.rule)
	h.post(n, h.root, "sys/policies/acl/reviewed", object{"policy": text})
	h.remember(h.rule, "policy")
}

// restore reverts a change to the policy.
func (h *knownHistory) restore() {
	backup, rule := fixture.SaveBackup(h.t, h.cluster.Leader()), h.rule
	h.writePolicy(h.anyNode())
	apitest.WantStatus(h.t, fixture.RestoreBackup(h.cluster.Leader(), backup), 200)
	h.cluster.Settle()
	h.rule = rule
}

func (h *knownHistory) moveMounts() {
	h.anyNode().Must("sys/remount", object{"from": "team", "to": "eu"})
	h.anyNode().Must("sys/remount", object{"from": "auth/ci", "to": "auth/build"})
	h.engine, h.method = "eu", "build"
	h.moved = time.Now()
}

// prune keeps one node busy until it has pruned all records of the history so far.
func (h *knownHistory) prune(n *apitest.Node) {
	log := activeLog(h.t, n)
	pruned := func() bool {
		records, err := n.Audit()
		return err == nil && records[0].Seq > log.LastSeq()
	}

	// Filling the log is bounded by work, not by time: 100 batches are several times keep_size, even compressed.
	for batches := 0; batches < 100 && (batches < 15 || !pruned()); batches++ {
		batch := make([]object, 1000)
		for i := range batch {
			batch[i] = object{"input": base64.StdEncoding.EncodeToString([]byte(rand.Text()))}
		}
		n.Must("transit/hmac/filler", object{"batch_input": batch})
	}
	h.cluster.Eventually("the busy node has pruned its log", pruned)
	n.Forget()
}

func (h *knownHistory) loseAuditDisk(n *apitest.Node) {
	activeLog(h.t, n)
	n.Stop()
	n.Tampers()
	n.Forget()
	apitest.NoError(h.t, os.RemoveAll(n.AuditDir()))
	h.start(n)

	h.cluster.Eventually("the finding is acknowledged", func() bool {
		request := object{"findings": []int{1}, "reason": "the disk failed"}
		return n.DoRetrying("POST", "sys/audit-log/acknowledge", h.root, request).Status < 300
	})
}

func (h *knownHistory) start(n *apitest.Node) {
	n.Start()
	h.cluster.Unseal(n)
	h.cluster.Settle()
}

func (h *knownHistory) sys(n *apitest.Node) client.Sys { return n.Client(h.root).Sys() }

// truth returns the sorted IDs of a topic's requests in a period.
func (h *knownHistory) truth(topic string, from, to time.Time) (ids []string) {
	for _, e := range h.events {
		if slices.Contains(e.topics, topic) && e.time.After(from) && !e.time.After(to) {
			ids = append(ids, e.id)
		}
	}
	slices.Sort(ids)
	return ids
}

// answer is what a query returned, and what it should have returned.
type answer struct {
	got, want any
	wire.AuditCoverage
}

// check asks every query about each period, and about all of them. The latest period must be covered, and if intact
// is set, all must be.
func (h *knownHistory) check(when string, intact bool) {
	now := time.Now().UTC()
	ends := append(slices.Clone(h.marks[1:]), now)
	for i, from := range h.marks {
		for _, to := range slices.Compact([]time.Time{ends[i], now}) {
			for name, query := range h.queries() {
				// The leaked token is older than every gap, so its descendants may have been created in one.
				covered := intact || (i == len(h.marks)-1 && name != "descendants")
				h.checkAnswer(fmt.Sprintf("%s, %s from mark %d to %s", when, name, i, to), covered, func() answer {
					return query(from, to)
				})
			}
		}
	}
	h.checkAnswer(when+", the current policy", true, h.currentPolicy)
}

func (h *knownHistory) checkAnswer(name string, covered bool, query func() answer) {
	var a answer
	h.cluster.Eventually("all nodes respond", func() bool { // on a busy machine, one can be too slow
		a = query()
		return !strings.Contains(fmt.Sprint(a.Caveats), "couldn't be read") &&
			!slices.ContainsFunc(a.Nodes, func(n wire.AuditNode) bool { return !n.Answered })
	})

	hasGap := slices.ContainsFunc(a.Nodes, func(n wire.AuditNode) bool { return len(n.Gaps) > 0 })
	switch {
	case !a.Incomplete && fmt.Sprint(a.got) != fmt.Sprint(a.want):
		h.t.Errorf("%s: the answer claims to be complete, but is %v, want %v", name, a.got, a.want)
	case a.Incomplete && covered:
		h.t.Errorf("%s: the logs cover the period, but the answer is incomplete: %+v", name, a.AuditCoverage)
	case a.Incomplete && !hasGap && len(a.Caveats) == 0:
		h.t.Errorf("%s: the answer doesn't say what it lacks: %+v", name, a.AuditCoverage)
	}
}

func (h *knownHistory) queries() map[string]func(from, to time.Time) answer {
	type query = func(from, to time.Time) answer
	search := func(topic string, f client.AuditFilter) query {
		return func(from, to time.Time) answer { return h.search(topic, f, from, to) }
	}
	return map[string]query{
		"search":         search("signature", client.AuditFilter{}),
		"search by path": search("signature", client.AuditFilter{Mount: h.engine}),
		"descendants":    search("descendant", client.AuditFilter{Accessor: h.leaked, Descendants: true}),
		"policy history": func(from, to time.Time) answer { return h.history("policy", "reviewed", from, to) },
		"role history":   h.roleHistory,
		"count":          h.count,
		"inventory":      h.inventory,
	}
}

func signatures(f client.AuditFilter, from, to time.Time) client.AuditFilter {
	f.Operation, f.Outcome = "transit/sign", "ok"
	f.From, f.To = from, to
	return f
}

func (h *knownHistory) search(topic string, f client.AuditFilter, from, to time.Time) answer {
	a := answer{want: h.truth(topic, from, to)}
	sys := h.sys(h.anyNode())
	var ids []string
	for first := true; first || a.Next != ""; first = false {
		page, err := sys.SearchAudit(h.t.Context(), signatures(f, from, to), client.AuditPage{After: a.Next, Limit: 10})
		apitest.NoError(h.t, err)
		a.Extend(page.AuditCoverage)

		for _, r := range page.Records {
			parsed, err := audit.ParseLine([]byte(r.Line))
			apitest.NoError(h.t, err)
			ids = append(ids, parsed.RequestID)
		}
	}

	slices.Sort(ids)
	a.got = ids
	return a
}

func (h *knownHistory) count(from, to time.Time) answer {
	counts, err := h.sys(h.anyNode()).CountAudit(h.t.Context(), signatures(client.AuditFilter{}, from, to), nil, 0)
	apitest.NoError(h.t, err)
	return answer{counts.Total.Requests, len(h.truth("signature", from, to)), counts.AuditCoverage}
}

func (h *knownHistory) history(kind, name string, from, to time.Time) answer {
	a := answer{want: h.truth(kind, from, to)}
	sys := h.sys(h.anyNode())
	var ids []string
	for first := true; first || a.Next != ""; first = false {
		query := client.AuditHistoryQuery{Kind: kind, Name: name, From: from, To: to, After: a.Next}
		page, err := sys.AuditHistory(h.t.Context(), query)
		apitest.NoError(h.t, err)
		a.Extend(page.AuditCoverage)

		for _, change := range page.Changes {
			switch {
			case change.Action == wire.AuditRelated || change.Operation == "sys/storage/raft/restore":
			case kind == "role":
				ids = append(ids, change.Settings["token_num_uses"])
			default:
				ids = slices.AppendSeq(ids, maps.Keys(change.Settings))
			}
		}
	}

	slices.Sort(ids)
	a.got = ids
	return a
}

// roleHistory names the role by the path that its mount had at the end of the period.
func (h *knownHistory) roleHistory(from, to time.Time) answer {
	if to.Before(h.moved) {
		return h.history("role", "ci/deploy", from, to)
	}
	return h.history("role", h.method+"/deploy", from, to)
}

// currentPolicy reads a history without a period up to its latest change, as "--limit 1 --full" does.
func (h *knownHistory) currentPolicy() answer {
	a := answer{want: map[string]string{h.rule: "update"}}
	sys := h.sys(h.anyNode())
	for first := true; first || a.Next != ""; first = false {
		query := client.AuditHistoryQuery{Kind: "policy", Name: "reviewed", After: a.Next}
		page, err := sys.AuditHistory(h.t.Context(), query)
		apitest.NoError(h.t, err)
		a.Extend(page.AuditCoverage)

		for _, change := range page.Changes {
			if change.Action == wire.AuditRelated {
				continue
			}
			if a.got = change.Settings; change.Incomplete { // it says that it doesn't know the settings
				a.got = a.want
			}
			return a
		}
	}
	return a
}

func (h *knownHistory) inventory(from, to time.Time) answer {
	query := client.InventoryQuery{Mount: h.engine, Usage: "keys", From: from, To: to}
	inventory, err := h.sys(h.anyNode()).KeyInventory(h.t.Context(), query)
	apitest.NoError(h.t, err)

	var got, want []int64
	for _, key := range inventory.Keys {
		uses := int64(len(h.truth(strings.TrimPrefix(key.Name, h.engine+"/"), from, to)))
		got = append(got, key.Usage.Requests)
		want = append(want, uses)

		calledUnused := key.Usage.Status == wire.UsageUnused || key.Usage.Status == wire.UsageNever
		if calledUnused && uses > 0 {
			h.t.Errorf("%s was used since %s, but its usage is %+v", key.Name, from, key.Usage)
		}
	}
	return answer{got, want, inventory.Usage.AuditCoverage}
}
