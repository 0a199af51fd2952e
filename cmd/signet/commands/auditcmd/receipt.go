package auditcmd

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/cmd/signet/commands/auditcmd/verdict"
)

// checkedReceipt is the result of signet audit check-receipt.
type checkedReceipt struct {
	Valid  bool   `json:"valid"`
	Reason string `json:"reason,omitempty"`
	*auditproof.Receipt
	Approval    *approvedSignature `json:"approval,omitzero"`
	FileMatches bool               `json:"file_matches,omitzero"`
}

func newCheckReceiptCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "check-receipt FILE --trust FILE", Short: "check a receipt offline, and show its record", Args: cli.ExactArgs("FILE"),
		Long: `Checks a receipt from "signet audit prove" without contacting a server. The
record must be in a log whose key is in the trust file, and the witnesses that
the trust file requires must have cosigned that log. Exits with 4 if the receipt
is invalid.

For a key with an approval rule, the receipt also shows the digest that was
signed, the requester, and the approvers. With --file, the receipt is valid only
if it proves an approved signature of that file, as "signet sign" makes it.`,
		Example: "  signet audit check-receipt receipt.txt --trust trust.txt",
	}
	trustName := cli.AddNonEmptyFlag(cmd, "trust",
		"trust `file` with the logs' public keys, from signet audit trust (required)")
	cli.Single(cmd, "trust")
	file := cli.AddNonEmptyFlag(cmd, "file", "check that the receipt is for a signature of this `file` (- for stdin)")
	cli.Single(cmd, "file")
	return c.Action(cmd, func(ctx context.Context, args []string) error {
		switch {
		case *trustName == "":
			return cli.UsageError("--trust is missing: anybody can sign a receipt with a key of their own", "the cluster's keys come from: signet audit trust > FILE")
		case *trustName == "-" && args[0] == "-":
			return cli.Usage(cmd, "only one of the two files can come from stdin")
		case *file == "-" && (*trustName == "-" || args[0] == "-"):
			return cli.Usage(cmd, "--file can't read stdin, because another file already does")
		}
		trust, err := readParsed(c, trustFile(), *trustName, auditproof.ParseTrust)
		if err != nil {
			return err
		}
		text, err := receiptFile().read(c, args[0])
		if err != nil {
			return err
		}
		invalid := func(why string) error {
			return c.PrintVerdict(checkedReceipt{Reason: why}, false, cli.Columns(cli.Row{"valid", false}, cli.Row{"reason", why}))
		}
		receipt, err := trust.OpenReceipt(text)
		if err != nil {
			return invalid(verdict.Explain(err))
		}
		record, err := fieldsOf(wire.AuditRecord{Line: receipt.Record})
		if err != nil {
			return fmt.Errorf("the receipt holds, but its record cannot be read: %w", err)
		}
		checked := checkedReceipt{Valid: true, Receipt: receipt, Approval: record.approvedSignature()}
		rows := append(describeReceipt(receipt, record), checked.Approval.rows()...)
		if *file != "" {
			if why, err := checked.Approval.mismatch(ctx, c, *file); err != nil {
				return err
			} else if why != "" {
				return invalid(why)
			}
			checked.FileMatches, rows = true, append(rows, cli.Row{"file", cli.InputName(*file) + " matches the digest"})
		}
		return c.Print(checked, cli.Columns(rows...))
	})
}

// describeReceipt returns what a valid receipt says about its record f, in words.
func describeReceipt(r *auditproof.Receipt, f fields) []cli.Row {
	rows := []cli.Row{{"valid", true}, {"record", fmt.Sprintf("seq %d of node %s", r.Seq, r.NodeID)}}
	add := func(label, text string) {
		if text != "" {
			rows = append(rows, cli.Row{label, text})
		}
	}
	add("when", f.text("time"))
	add("who", f.phrase("display_name", "%s", "application", "application %s", "accessor", "accessor %s", "remote", "from %s"))
	add("what", f.phrase("operation", "%s", "path", "at %s", "items", "a batch of %s", "count", "%s times", "chunk", "part %s of a batch, whose own record names the caller"))
	add("key", f.phrase("key", "%s", "issuer", "issuer %s", "profile", "profile %s", "key_version", "version %s", "alg", "%s", "kid", "kid %s"))
	if f["outcome"] != nil {
		add("outcome", strings.TrimSuffix(outcomeOf(f)+", "+f.phrase("code", "%s", "detail", "%s"), ", "))
	} else if f.text("type") == "intent" {
		add("outcome", "not in this record, which was written before the change")
	}
	for _, name := range []string{"request_id", "jti", "claims", "input", "output", "fields"} {
		add(strings.ReplaceAll(name, "_", " "), f.text(name))
	}
	for _, item := range f.items() {
		add("item "+item.text("index"), item.phrase("code", "refused: %s", "jti", "jti %s", "key_version", "version %s", "input", "input %s", "output", "output %s", "claims", "claims %s"))
	}
	add("hashed", cmp.Or(map[string]string{
		auditproof.HashedWhenWritten: "when it was written",
		auditproof.HashedReadBack:    "from disk, after the process that wrote it had ended; a change until then would not show",
		auditproof.HashedAdopted:     "from disk, when the tree began; a change until then would not show",
	}[r.Hashed], r.Hashed))
	add("log", r.Origin)
	add("checkpoint", fmt.Sprintf("of %d records, accepted at %s", r.Size, cli.Cell(r.Accepted)))
	for _, c := range r.Cosigned {
		add("cosigned", fmt.Sprintf("by %s at %s", c.Witness, cli.Cell(c.Time)))
	}
	return rows
}

// phrase takes pairs of a field's name and a format, and joins the fields that are there.
func (f fields) phrase(pairs ...string) string {
	var parts []string
	for ; len(pairs) > 0; pairs = pairs[2:] {
		if text := f.text(pairs[0]); text != "" {
			parts = append(parts, fmt.Sprintf(pairs[1], text))
		}
	}
	return strings.Join(parts, ", ")
}
