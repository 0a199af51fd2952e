package auditcmd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

// approvedSignature is what the record of a signature says about its approval.
type approvedSignature struct {
	ID             string            `json:"id"`
	Digest         string            `json:"digest"`
	Reason         string            `json:"reason"`
	Requester      string            `json:"requester"`
	RequesterMount string            `json:"requester_mount"`
	Claims         map[string]string `json:"claims"`
	Approvers      []string          `json:"approvers"`
	ApproverMount  string            `json:"approver_mount"`
	Login          string            `json:"login_fingerprint"`
}

// approvedSignature returns nil unless the record is of a successful signature under an approval. Other records, such
// as those of requests and withheld signatures, have some of the same fields.
func (f fields) approvedSignature() *approvedSignature {
	var more fields
	_ = json.Unmarshal(f["fields"], &more) // most records have none
	if f.text("operation") != "transit/sign" || f.text("outcome") != "ok" || more[wire.AuditApprovalDigest] == nil {
		return nil
	}
	claims := map[string]string{}
	for name := range more {
		if claim, ok := strings.CutPrefix(name, "metadata."); ok {
			claims[claim] = more.text(name)
		}
	}
	return &approvedSignature{
		ID:             more.text(wire.AuditApprovalID),
		Digest:         more.text(wire.AuditApprovalDigest),
		Reason:         more.text(wire.AuditApprovalReason),
		Requester:      more.text(wire.AuditApprovalRequester),
		RequesterMount: more.text(wire.AuditApprovalRequesterAuth),
		Claims:         claims,
		Approvers:      strings.Split(more.text(wire.AuditApprovalApprovers), ", "),
		ApproverMount:  more.text(wire.AuditApprovalApproverAuth),
		Login:          more.text(wire.AuditApprovalLogin),
	}
}

func (s *approvedSignature) rows() (rows []cli.Row) {
	if s == nil {
		return nil
	}
	add := func(label, text string) { rows = append(rows, cli.Row{cli.Literal(label), text}) }
	add("digest", s.Digest)
	add("requester", s.Requester+" (auth/"+s.RequesterMount+")")
	for _, name := range slices.Sorted(maps.Keys(s.Claims)) {
		add("claim", name+"="+s.Claims[name])
	}
	add("approval", fmt.Sprintf("%s, for %q", s.ID, s.Reason))
	add("approvers", strings.Join(s.Approvers, ", ")+" (auth/"+s.ApproverMount+")")
	add("login fingerprint", s.Login)
	return rows
}

// mismatch explains why s, which may be nil, isn't a signature of the file. It returns "" if it is one.
func (s *approvedSignature) mismatch(ctx context.Context, c *cli.Env, file string) (string, error) {
	if s == nil {
		return "the receipt is authentic, but its record isn't of an approved signature, so it names no file", nil
	}
	algorithm, _, _ := strings.Cut(s.Digest, ":")
	digest, err := c.FileDigest(ctx, file, algorithm)
	if err != nil || digest == s.Digest {
		return "", err
	}
	return fmt.Sprintf("the receipt is for %s, but %s has the digest %s; either it is a different file, or a tool such as "+
		"jarsigner signed a digest of its own", s.Digest, cli.InputName(file), digest), nil
}
