package verdict

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"

	"golang.org/x/term"

	"github.com/signet-kms/signet/client/wire"
)

// terminalText maps a format or a phrase to its wording at a terminal. Scripts depend on the original, which pipes,
// files, and JSON still get. Word a new line well from the start, instead of adding it here.
var terminalText = map[string]string{
	// Headlines.
	"whole up to seq %[2]d": "records %d to %d are intact",
	"whole up to seq %[2]d, apart from the seqs below that nothing proves": "" +
		`records %d to %d are intact, except for those listed as "not covered"`,
	"the log differs from its checkpoint, as acknowledged": "the log differs from its checkpoint (acknowledged)",
	"the log is not proved":                                "the log can't be verified",
	"not compared: %s":                                     "not verified: %s",

	// Why a node didn't verify its log.
	"it is silent; check that it runs and can be reached": "it didn't respond; check that it is running and reachable",
	"it no longer has the directory of this tree":         "the node's directory for this hash tree is missing",
	"it cannot record the question; check its disk":       "it can't write to its audit log; check its disk",
	NoTree: "it hasn't started hashing its audit log; unseal the node",

	// Details.
	"still so; %s":                      "not repaired; %s",
	"these files have the records; %s":  "the supplied files contain the missing records; %s",
	"signature not checked":             "signature not checked (add --trust FILE)",
	"signed by a key of the trust file": "signed by a key in the trust file",
	"up to seq %d by %s at %s":          "up to record %d by %s at %s",
	"cosigned up to seq %d at %s":       "cosigned up to record %d at %s",
	"%s, as the node says: %s":          "%s (reported by the node, not verified): %s",
	"up to seq %d, as the node has announced; not compared": "" +
		"the node pruned the records up to %d, so they weren't verified",
	"%s: on disk before the tree began at %s, and proved only since then": "" +
		"%s: written before hashing began at %s, so earlier changes can't be detected",
	"%s: hashed from disk after a restart, and proved only since then": "" +
		"%s: hashed after a restart, so changes made while the node was down can't be detected",
	"%s: lost before they were hashed, so nothing proves the lines that stand there now": "" +
		"%s: lost before being hashed, so the log's current lines with these numbers can't be verified",
	"%s: before this tree, and in no other": "%s: older than this hash tree, and not part of an earlier one",
	"%s: after the checkpoint":              "%s: written after the latest checkpoint",

	// Faults.
	"its statement and its checkpoint are of two different histories": "" +
		"the tree's statement and checkpoint files have different hashes for the same records",
	"the signed checkpoint is not the one that the node compared with": "" +
		"the node checked its log against a checkpoint that differs from the signed one",
	"this tree has ended, and the one that follows it is not in the directory; copy all of tree/": "" +
		"the log continues in a later hash tree, which is missing from the directory; copy all of tree/",

	// Comparisons with a saved checkpoint.
	"the saved checkpoint reaches seq %d, and this log only seq %d: it was rolled back, or is an older copy": "" +
		"the saved checkpoint ends at record %d, but this log ends at %d, so it was rolled back or is an older copy",
	"the hashes around seq %d were pruned with their records, so nothing can be said; use a later checkpoint": "" +
		"can't check the saved checkpoint, because record %d was pruned; use a later checkpoint",
	"there is no proof from seq %d, because the hash tiles are missing or wrong": "" +
		"can't check the saved checkpoint at record %d, because the node's stored hashes are missing or damaged",
	"there is no proof from seq %d, because the node did not answer: %s": "" +
		"can't check the saved checkpoint at record %d, because the node is unavailable: %s",
	"the records up to seq %d are not those of the saved checkpoint": "" +
		"the records up to %d don't match the saved checkpoint",
	"from seq %d to seq %d, where the tree ended; see its finding": "" +
		"unchanged up to the saved checkpoint at record %d; the tree ended at record %d (see its finding)",
	"from seq %d to seq %d": "unchanged up to the saved checkpoint at record %d, and now ends at record %d",
	"the saved checkpoint is of another cluster: check the file and SIGNET_ADDR": "" +
		"the saved checkpoint belongs to another cluster; check the file and SIGNET_ADDR",
	"the cluster no longer knows this tree: it was rolled back, or rebuilt from a backup": "" +
		"the cluster has no record of this hash tree, so it was rolled back or recovered from a backup",
}

// terminalProblems maps a kind of problem to its wording at a terminal.
var terminalProblems = map[string]string{
	wire.AuditRemoved:   "removed or unreadable",
	wire.AuditReordered: "out of order or duplicated",
	wire.AuditInserted:  "a line was inserted",
	wire.AuditRewritten: "at least one record was changed, along with the node's stored hashes",
	wire.AuditCut:       "the log was truncated, or replaced with an earlier copy",
	wire.AuditReplaced:  "the audit directory was moved or emptied",
	wire.AuditMissing:   "missing, because another program moved or emptied the file",
	wire.AuditForked:    "a witness or a stored checkpoint shows a different history of this log",
}

// formatter is fmt.Sprintf or terminalSprintf.
type formatter func(format string, args ...any) string

// phrase is an argument that terminalText may reword. Other strings are data, and stay as they are.
type phrase string

func formatterFor(w io.Writer) formatter {
	if f, ok := w.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		return terminalSprintf
	}
	return fmt.Sprintf
}

// Reword returns the wording for people of [NoTree], or of a result of [Why].
func Reword(text string) string { return cmp.Or(terminalText[text], text) }

// terminalSprintf is like fmt.Sprintf, but uses the wording for a terminal.
func terminalSprintf(format string, args ...any) string {
	shown := slices.Clone(args)
	for i, arg := range args {
		switch arg := arg.(type) {
		case phrase:
			shown[i] = Reword(string(arg))
		case wire.AuditSeqs:
			shown[i] = describeRecords(arg)
		case wire.AuditProblem:
			shown[i] = describeRecords(arg.AuditSeqs) + ": " + cmp.Or(terminalProblems[arg.Kind], arg.Kind)
		}
	}
	return fmt.Sprintf(Reword(format), shown...)
}

func describeRecords(seqs wire.AuditSeqs) string {
	if seqs.From == seqs.To {
		return fmt.Sprintf("record %d", seqs.From)
	}
	return fmt.Sprintf("records %d to %d", seqs.From, seqs.To)
}
