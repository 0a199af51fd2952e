package auditproof

import (
	"fmt"
	"slices"
	"strings"

	"filippo.io/torchwood"

	"github.com/signet-kms/signet/client/wire"
)

const compareKeys = `
# These keys are what the cluster says. A witness guards against the cluster, so ask its
# operator for the key, and compare.
`

// formatWitnesses returns the witnesses of a trust file, and its quorum. That holds for all logs alike,
// so it is a majority of the witnesses that all active logs have: two histories cannot both get one.
func formatWitnesses(logs []wire.AuditLog) (text []byte) {
	var all, unknown []string
	logsOf := map[string]int{} // witness's name in the file → number of active logs that have it
	active, unwitnessed := 0, 0
	for _, l := range logs {
		if l.State != wire.AuditTreeActive {
			continue
		}
		if l.Why != "" {
			unknown = append(unknown, l.NodeID)
			continue
		}
		if active++; len(l.Witnesses) == 0 {
			unwitnessed++
		}
		for _, w := range l.Witnesses {
			v, err := torchwood.NewCosignatureVerifier(w.Key)
			if err != nil {
				continue // of a later kind, which no cosignature here could be checked with
			}
			name := fmt.Sprintf("%s+%08x", v.Name(), v.KeyHash()) // the names of blocks differ from node to node
			if logsOf[name]++; logsOf[name] == 1 {
				all, text = append(all, name), fmt.Appendf(text, "witness %s %s\n", name, v)
			}
		}
	}
	if len(all) > 0 {
		text = append([]byte(compareKeys), text...)
	}
	for _, node := range unknown {
		text = fmt.Appendf(text, "# Node %q did not answer, so its witnesses are not known.\n", node)
	}
	common := slices.DeleteFunc(slices.Clone(all), func(name string) bool { return logsOf[name] < active })
	switch {
	case len(all) == 0:
		return append(text, "quorum none\n"...)
	case unwitnessed > 0:
		return append(text, "# Some nodes have no witness, so none is demanded. Cosignatures are still checked.\nquorum none\n"...)
	case len(common) == 0:
		return fmt.Appendf(text, "# No witness serves all nodes, so any one is enough.\ngroup witnesses any %s\nquorum witnesses\n", strings.Join(all, " "))
	}
	return fmt.Appendf(text, "group witnesses %d %s\nquorum witnesses\n", len(common)/2+1, strings.Join(common, " "))
}
