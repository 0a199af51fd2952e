//go:build linux || darwin

package offline

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

// auditVerdict is the result of signet audit verify.
type auditVerdict struct {
	Valid    bool       `json:"valid"`
	Files    int        `json:"files"`
	Records  uint64     `json:"records"`
	FirstSeq uint64     `json:"first_seq"`
	LastSeq  uint64     `json:"last_seq"`
	PrunedTo uint64     `json:"pruned_to_seq"`
	Missing  []auditGap `json:"missing"`
	Damage   []string   `json:"damage"`
}

type auditGap struct {
	From     uint64 `json:"from_seq"`
	To       uint64 `json:"to_seq"`
	Recorded bool   `json:"recorded"`
}

func verifyAuditLog(ctx context.Context, c *cli.Env, dir string, copies []string) error {
	dir = savedtext.ExpandHome(dir)
	for i := range copies {
		copies[i] = savedtext.ExpandHome(copies[i])
	}
	if info, err := os.Stat(dir); err == nil && !info.IsDir() {
		return cli.UsageError(dir+" is not a directory", "name the directory first: signet audit verify "+filepath.Dir(dir))
	}
	for _, path := range copies {
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			return cli.WithHints(err, "arguments after the directory are copies, such as those from logrotate; omit them if there are none")
		}
	}
	interrupted := func([]byte, audit.Parsed) error { return ctx.Err() }
	r, err := audit.Verify(dir, copies, interrupted)
	if err == nil && r.Rotated && len(r.Missing) > 0 {
		r, err = audit.Verify(dir, copies, interrupted)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return cli.WithHints(err, "the audit directory is <data_dir>/audit, unless the configuration has a path in its audit block")
	}
	if err != nil {
		return err
	}
	v := auditVerdict{
		Valid: r.Err() == nil, Files: r.Files, Records: r.Records, FirstSeq: r.First, LastSeq: r.Last, PrunedTo: r.Pruned,
		Missing: []auditGap{}, Damage: []string{},
	}
	rows := []cli.Row{{"valid", v.Valid}, {"files", v.Files}, {"records", fmt.Sprintf("%d, seq %d to %d", r.Records, r.First, r.Last)}}
	if r.Pruned > 0 {
		rows = append(rows, cli.Row{"pruned", fmt.Sprintf("up to seq %d", r.Pruned)})
	}
	for _, damage := range r.Damage {
		v.Damage = append(v.Damage, damage.Error())
		rows = append(rows, cli.Row{"damaged", damage.Error()})
	}
	for i, gap := range r.Missing {
		v.Missing = append(v.Missing, auditGap{gap.From, gap.To, gap.Recorded})
		why := "no record explains it"
		if gap.Recorded {
			why = "another program moved or cut the file; name its copies after the directory"
		} else if i < len(r.Missing)-1 {
			why += ", unless one of those missing later does"
		}
		rows = append(rows, cli.Row{"missing", fmt.Sprintf("seq %d to %d: %s", gap.From, gap.To, why)})
	}
	return c.PrintVerdict(v, v.Valid, cli.Columns(rows...))
}
