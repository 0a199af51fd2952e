package sealing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/members"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/logentry"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
	"github.com/signet-kms/signet/seal/barrier"
)

// InitRequest holds the parameters of a new cluster. If Shares and Threshold are both 0, they
// default to 5 and 3.
type InitRequest struct {
	Shares    int
	Threshold int
	Recovery  bool   // Shares and Threshold refer to recovery shares; required with auto-unseal
	RootToken string // root token to use, in development mode only; generated if empty

	PGPKeys         []string // if not empty, one OpenPGP public key for each share
	RootTokenPGPKey string   // if not empty, the OpenPGP public key for the root token

	JoinNodes []string // if not empty, the ids of the nodes for a standing join token
	AtNode    bool     // the caller is on the node's own machine; required with retry_join
}

// InitResult holds the secrets of a new cluster. They are returned once and never stored.
type InitResult struct {
	redact.Secret
	Shares    []seal.Share
	Recovery  bool // Shares are recovery shares, because the cluster uses auto-unseal
	RootToken credential.Token
	Response  *wire.InitResponse // the same secrets, encrypted to the request's PGP keys if it has any
}

// Init creates the cluster: the seal record, the shares, the first barrier key version, the default
// policy and the root token. It writes a single log entry, so it is atomic across a crash. The node
// stays sealed. If auto-unseal is configured, each seal wraps the root key before anything is
// written, and the shares are recovery shares. A node with retry_join first makes sure that no
// listed node has a cluster.
//
// Errors: errs.Initialized, errs.BadRequest, errs.AuditUnavailable, errs.OutcomeUnknown,
// errs.SealUnavailable, and errs.Busy if ctx ended or the node stopped before the entry was
// written. After errs.SealUnavailable or errs.Busy, no cluster has been created.
func (s *Service) Init(ctx context.Context, o node.Origin, req InitRequest) (*InitResult, error) {
	s.node.Lifecycle.Lock()
	defer s.node.Lifecycle.Unlock()
	if req.Shares == 0 && req.Threshold == 0 {
		req.Shares, req.Threshold, req.Recovery = 5, 3, len(s.cfg.Seals) > 0
	}
	to, joinToken, err := s.checkInit(req)
	if err == nil {
		attempt := random.Text(12)
		s.initAttempt.Store(&attempt)
		defer s.initAttempt.Store(nil)
		err = s.checkPeers(ctx, attempt)
	}
	if err != nil {
		s.node.Reject(o, nil, err)
		return nil, err
	}
	rec := s.node.NewRecord(o, "sys/init")
	rec.Type, rec.Fields = audit.TypeIntent, map[string]string{"shares": fmt.Sprint(req.Shares), "threshold": fmt.Sprint(req.Threshold)}
	if joinToken != nil {
		rec.Fields["node_ids"] = strings.Join(joinToken.Nodes, ",")
	}
	if err := s.audit.Append(rec); err != nil {
		return nil, translate.Error(err)
	}
	result, err := s.makeCluster(ctx, o, req, to, joinToken)
	out := *rec
	out.Type, out.Outcome, out.Code = audit.TypeOutcome, translate.Outcome(err), errs.Code(err)
	if joinToken != nil && joinToken.ID != "" {
		out.Fields = maps.Clone(rec.Fields)
		out.Fields["join_token"] = joinToken.ID
	}
	s.audit.AppendLate(&out)
	if err == nil {
		s.log.Info("cluster initialized", "shares", req.Shares, "threshold", req.Threshold)
	}
	return result, err
}

// checkInit validates a request. It returns the request's PGP keys, and its join token or nil.
func (s *Service) checkInit(req InitRequest) (to recipients, joinToken *clusterstate.JoinToken, err error) {
	if err := s.replica.CheckInitialized(); !errors.Is(err, errs.NotInitialized) {
		return to, nil, cmp.Or(err, error(errs.Initialized))
	}
	if len(s.cfg.Peers) > 0 && !req.AtNode {
		return to, nil, errInitNotAtNode
	}
	if err := cmp.Or(s.checkShareKind(req), CheckSplit(req.fieldPrefix(), req.Shares, req.Threshold)); err != nil {
		return to, nil, err
	}
	if to, err = parseRecipients(req); err == nil && len(req.JoinNodes) > 0 {
		joinToken, err = s.members.FirstJoinToken(req.JoinNodes)
	}
	return to, joinToken, err
}

// checkShareKind requires recovery shares if auto-unseal is configured, and unseal shares if it is
// not. The error text begins as Vault's does.
func (s *Service) checkShareKind(req InitRequest) error {
	if auto := len(s.cfg.Seals) > 0; req.Recovery == auto {
		return nil
	}
	return errs.Errorf(errs.BadRequest, "parameters %[1]s_shares,%[1]s_threshold not applicable to seal type %[2]s: give %[3]s_shares and %[3]s_threshold instead",
		req.fieldPrefix(), s.sealType(), InitRequest{Recovery: !req.Recovery}.fieldPrefix())
}

// fieldPrefix returns the first word of the API's names for Shares and Threshold.
func (req InitRequest) fieldPrefix() string {
	if req.Recovery {
		return "recovery"
	}
	return "secret"
}

func (s *Service) makeCluster(ctx context.Context, o node.Origin, req InitRequest, to recipients, joinToken *clusterstate.JoinToken) (*InitResult, error) {
	if s.cfg.Dev {
		ctx = context.WithoutCancel(ctx) // a dev server keeps its own share, so init may finish without the client
	}
	now := clock.Now().UnixNano()
	cluster := clusterstate.Cluster{
		ID: random.UUID(), Name: s.cfg.ClusterName, Created: now,
		TokenKey: stored.SecretOf(random.Bytes(32)), AuditKey: stored.SecretOf(random.Bytes(32)), Dev: s.cfg.Dev,
	}
	if cluster.Name == "" {
		cluster.Name = "signet"
	}
	record, shares, opened, err := seal.Create(seal.Params{ClusterID: cluster.ID, Shares: req.Shares, Threshold: req.Threshold, Now: now})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errs.BadRequest, err)
	}
	defer opened.Wipe()
	if len(s.cfg.Seals) > 0 {
		if record, err = s.firstSeal(ctx, o, record, opened); err != nil {
			return nil, err
		}
	}
	root := credential.NewToken(cluster.TokenKey)
	if req.RootToken != "" {
		if !s.cfg.Dev {
			return nil, fmt.Errorf("%w: only a development node accepts a custom root token", errs.BadRequest)
		}
		root = credential.TokenOf(req.RootToken)
	}
	genesis := &state.Genesis{
		Cluster: cluster, Level: machine.BuildLevel(),
		Mount:   mounts.Mount{UUID: random.UUID(), Path: "transit/", Type: "transit", Description: "keys that sign and encrypt", Accessor: "transit_" + random.Text(8)},
		Default: authstate.Policy{Name: "default", Text: policy.DefaultPolicy, Updated: now},
		Root:    root.AsRoot(now),
	}
	made := &InitResult{Shares: shares, Recovery: record.AutoUnseal(), RootToken: root}
	if made.Response, err = to.response(made); err != nil {
		return nil, err
	}
	first := &raftstore.MemberList{ClusterID: cluster.ID, Epoch: 1, Level: genesis.Level, Members: []raftstore.Member{s.replica.SelfMember(raftstore.Voter)}}
	if joinToken != nil {
		if made.Response.JoinToken, err = members.FoundWith(joinToken, genesis, first); err != nil {
			return nil, err
		}
		defer clear(genesis.CAKey)
	}
	entry, err := genesisEntry(record, opened.Barrier(), genesis, first, now)
	if err != nil {
		return nil, err
	}
	if err := s.commitGenesis(ctx, entry); err != nil {
		return nil, err
	}
	return made, nil
}

// commitGenesis writes the cluster's first log entry.
//
// It writes nothing if the request has been cancelled: the client would never receive the only copy
// of the shares, and nobody could unseal the cluster. Cancellation does not interrupt a raft call
// that has already started.
func (s *Service) commitGenesis(request context.Context, entry []byte) error {
	if err := initAbandoned(request); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(request), 30*time.Second)
	defer cancel()
	// Raft may already be bootstrapped, if an earlier Init crashed before it wrote its entry. That
	// is not an error.
	if err := s.store.Bootstrap(ctx); err != nil && !errors.Is(err, raftstore.ErrBootstrapped) {
		return err
	}
	if err := s.store.WaitLeader(ctx); err != nil {
		return fmt.Errorf("%w: %w", errs.NoLeader, err)
	}
	// Wait for pending entries, because the entry of an earlier Init may still commit.
	if err := s.store.Barrier(ctx); err != nil {
		return translate.Error(err)
	}
	if s.machine.SealRecord() != nil {
		return errs.Initialized
	}
	if err := initAbandoned(request); err != nil {
		return err
	}
	if _, err := s.store.Propose(ctx, entry); err != nil {
		return translate.Error(err)
	}
	return nil
}

// initAbandoned returns errs.Busy if the request has ended.
func initAbandoned(request context.Context) error {
	if request.Err() == nil {
		return nil
	}
	return errs.Errorf(errs.Busy, "the request was canceled or timed out; nothing was initialized, try again")
}

// firstSeal wraps a new root key with the configured seals and returns the resulting seal record.
func (s *Service) firstSeal(ctx context.Context, o node.Origin, created *seal.Record, opened *seal.Opened) (*seal.Record, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.node.Running, cancel)() // cancel at shutdown: the client would never get the shares
	wrappings, err := s.wrap(ctx, s.node.NewRecord(o, "seal/wrap"), opened, s.cfg.Seals, created.ClusterID)
	if err = cmp.Or(initAbandoned(ctx), err); err != nil {
		return nil, err
	}
	return opened.FirstSeal(wrappings)
}

func genesisEntry(record *seal.Record, bar *barrier.Barrier, genesis *state.Genesis, first *raftstore.MemberList, now int64) ([]byte, error) {
	membership, err := first.Marshal()
	if err != nil {
		return nil, err
	}
	recordBytes, err := record.Marshal()
	if err != nil {
		return nil, err
	}
	var parts []logentry.Part
	for _, clear := range []struct {
		kind    logentry.PartKind
		purpose string
		body    []byte
	}{{logentry.PartSeal, machine.MACSeal, recordBytes}, {logentry.PartMembership, machine.MACMembership, membership}} {
		mac, err := bar.MAC(clear.purpose, clear.body)
		if err != nil {
			return nil, err
		}
		parts = append(parts, logentry.Part{Kind: clear.kind, Data: machine.ClearRecord{Body: clear.body, MAC: mac}.Encode()})
	}
	command, err := state.Encode(&state.Numbered{Epoch: 1, At: now, Proposal: random.ProposalID(), Command: genesis})
	if err != nil {
		return nil, err
	}
	sealed, err := bar.Seal(machine.CommandName, command)
	if err != nil {
		return nil, err
	}
	return logentry.EncodeEntry(append(parts, logentry.Part{Kind: logentry.PartCommand, Data: sealed})...), nil
}
