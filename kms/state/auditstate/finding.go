package auditstate

import (
	"cmp"
	"slices"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Limits of findings. MaxText is in bytes.
const (
	maxFindings = 256 // of one tree; later ones widen the last of their kind
	maxRepaired = 16  // ranges in one Repair; joining them can cause another finding, but never hides one
	MaxText     = 1024
)

// Problem is a place where a log contradicts its tree. The kinds are those of wire.AuditProblem.
type Problem struct {
	Kind   string `codec:"k"`
	Seqs   Seqs   `codec:"s"`
	Detail string `codec:"d,omitempty"`
	Digest string `codec:"h,omitempty"` // see wire.AuditProblem
}

func (p *Problem) validate() error {
	if p.Kind == "" || len(p.Kind)+len(p.Detail)+len(p.Digest) > MaxText || p.Seqs.From > p.Seqs.To {
		return stateerr.Corruptf("a finding against an audit log is malformed")
	}
	return nil
}

// Finding is a Problem on record.
type Finding struct {
	Number       uint64           `codec:"n"` // unique among all trees
	Time         int64            `codec:"t"`
	Problem      Problem          `codec:"p"`
	Acknowledged *Acknowledgement `codec:"a,omitempty"`
	Repaired     *Repair          `codec:"r,omitempty"`
}

// Repair lists the seqs of a finding that have since matched the tree again. The finding no longer
// explains a problem with any of them.
type Repair struct {
	Time int64  `codec:"t"` // when seqs were last added
	Seqs []Seqs `codec:"s"` // ascending
}

// overlaps reports whether r, which may be nil, includes any of the given seqs.
func (r *Repair) overlaps(seqs Seqs) bool {
	return r != nil && slices.ContainsFunc(r.Seqs, func(s Seqs) bool { return s.From <= seqs.To && seqs.From <= s.To })
}

// Covers reports whether r, which may be nil, includes all of the given seqs.
func (r *Repair) Covers(seqs Seqs) bool {
	return r != nil && slices.ContainsFunc(r.Seqs, func(s Seqs) bool { return s.From <= seqs.From && seqs.To <= s.To })
}

// Acknowledgement ends the alarm of a finding.
type Acknowledgement struct {
	Time   int64  `codec:"t"`
	By     string `codec:"b"`
	Reason string `codec:"r"`
}

// Knows reports whether a finding of the same kind includes the seqs of p, has its digest or none, and
// has not been repaired at any of those seqs.
func (t *Tree) Knows(p Problem) bool {
	return slices.ContainsFunc(t.Findings, func(f Finding) bool {
		return f.Problem.Kind == p.Kind && f.Problem.Seqs.From <= p.Seqs.From && p.Seqs.To <= f.Problem.Seqs.To &&
			(f.Problem.Digest == "" || f.Problem.Digest == p.Digest) && !f.Repaired.overlaps(p.Seqs)
	})
}

// KnowsRepair reports whether the finding that r names is already repaired at all seqs of r.
func (t *Tree) KnowsRepair(r Repaired) bool {
	return slices.ContainsFunc(t.Findings, func(f Finding) bool {
		return f.Number == r.Finding && !slices.ContainsFunc(r.Seqs, func(s Seqs) bool { return !f.Repaired.Covers(s) })
	})
}

// OpenFindings counts the findings against all trees that nobody has acknowledged.
func (t Table) OpenFindings() (open int) {
	for _, tree := range btree.Values(t.trees, nil) {
		for _, f := range tree.Findings {
			if f.Acknowledged == nil {
				open++
			}
		}
	}
	return open
}

// addFinding changes and stores t, which must be a copy.
func (tx *Txn) addFinding(t *Tree, p Problem) {
	defer tx.put(t)
	if t.Knows(p) {
		return
	}
	t.Findings = slices.Clone(t.Findings)
	for i, f := range slices.Backward(t.Findings) {
		if len(t.Findings) >= maxFindings && f.Problem.Kind == p.Kind {
			p.Seqs = Seqs{min(p.Seqs.From, f.Problem.Seqs.From), max(p.Seqs.To, f.Problem.Seqs.To)}
			p.Digest = "" // none stands for both
			t.Findings[i] = Finding{Number: f.Number, Time: tx.Time, Problem: p}
			return
		}
	}
	number := uint64(1)
	for _, other := range tx.table.All() {
		number += uint64(len(other.Findings))
	}
	t.Findings = append(t.Findings, Finding{Number: number, Time: tx.Time, Problem: p})
}

// addRepair changes and stores t, which must be a copy.
func (tx *Txn) addRepair(t *Tree, r Repaired) {
	i := slices.IndexFunc(t.Findings, func(f Finding) bool { return f.Number == r.Finding })
	if i < 0 {
		return
	}
	seqs := slices.Concat(cmp.Or(t.Findings[i].Repaired, new(Repair)).Seqs, r.Seqs)
	slices.SortStableFunc(seqs, func(a, b Seqs) int { return cmp.Compare(a.From, b.From) })
	t.Findings = slices.Clone(t.Findings)
	t.Findings[i].Repaired = &Repair{tx.Time, joinSeqs(seqs, 0, maxRepaired)}
	tx.put(t)
}

// AddFindings records repairs, and then the problems that the tree does not know yet. Result: nil.
type AddFindings struct {
	Tree     string     `codec:"i"`
	Problems []Problem  `codec:"p"`
	Repairs  []Repaired `codec:"r,omitempty"`
}

// Repaired names seqs to add to the Repair of a finding.
type Repaired struct {
	Finding uint64 `codec:"n"`
	Seqs    []Seqs `codec:"s"`
}

func (c *AddFindings) MinLevel() uint64 {
	return stored.LevelIf(len(c.Repairs) > 0, feature.AuditRepairs)
}

// Downgrade drops the repairs. The first comparison after the upgrade reports them again.
func (c *AddFindings) Downgrade(uint64) stored.Command {
	return &AddFindings{Tree: c.Tree, Problems: c.Problems}
}

func (c *AddFindings) Validate() error {
	for _, r := range c.Repairs {
		if len(r.Seqs) == 0 || slices.ContainsFunc(r.Seqs, func(s Seqs) bool { return s.From == 0 || s.From > s.To }) {
			return stateerr.Corruptf("the repair of a finding is malformed")
		}
	}
	for _, p := range c.Problems {
		if err := p.validate(); err != nil {
			return err
		}
	}
	return nil
}

func (c *AddFindings) Apply(tx *Txn) error {
	if tx.table.ByID(c.Tree) == nil {
		return stateerr.ErrStale
	}
	for _, r := range c.Repairs {
		tx.addRepair(new(*tx.table.ByID(c.Tree)), r)
	}
	for _, p := range c.Problems {
		tx.addFinding(new(*tx.table.ByID(c.Tree)), p)
	}
	return nil
}

// Acknowledge marks findings by their numbers. One that is acknowledged keeps its first reason. Result: nil.
type Acknowledge struct {
	Numbers []uint64 `codec:"n"`
	By      string   `codec:"b"`
	Reason  string   `codec:"r"`
}

func (c *Acknowledge) Validate() error {
	if c.Reason == "" || len(c.Reason) > MaxText || len(c.By) > MaxText {
		return stateerr.Corruptf("the acknowledgement of a finding is malformed")
	}
	return nil
}

func (c *Acknowledge) Apply(tx *Txn) error {
	for _, old := range tx.table.All() {
		t := *old
		t.Findings = slices.Clone(t.Findings)
		for i, f := range t.Findings {
			if f.Acknowledged == nil && slices.Contains(c.Numbers, f.Number) {
				t.Findings[i].Acknowledged = &Acknowledgement{tx.Time, c.By, c.Reason}
				tx.put(&t)
			}
		}
	}
	return nil
}
