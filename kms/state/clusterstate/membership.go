package clusterstate

import (
	"math"
	"slices"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Membership is the part of the cluster configuration that is kept in the encrypted state. It
// excludes the member list, which sealed nodes must be able to read. That list is stored in
// plaintext, as a "membership record" in the log entry that changed it.
type Membership struct {
	Version    uint64        `codec:"v"`           // version of the current membership record; 0 in a new cluster
	CAKey      stored.Secret `codec:"k,omitempty"` // private key of the CA that signs node certificates, in PKCS #8 (RFC 5208)
	JoinTokens []JoinToken   `codec:"j,omitempty"`
	Level      uint64        `codec:"l,omitempty"` // the cluster's feature level; never decreases
	Autopilot  *Autopilot    `codec:"a,omitempty"` // nil means DefaultAutopilot
	Departed   int64         `codec:"d,omitempty"` // when a node was last removed at feature.Departures or above, in Unix nanoseconds
}

// JoinToken lets one node join the cluster once, or, as a standing token, each of several nodes any number of
// times. Only the token's hash is stored.
type JoinToken struct {
	ID       string `codec:"i"`
	Hash     []byte `codec:"h"`           // 32-byte hash of the join token
	NodeID   string `codec:"n"`           // "" in a standing token
	Suffrage string `codec:"s"`           // the node's intended role: voter or replica
	Created  int64  `codec:"c"`           // creation time in Unix nanoseconds
	Expire   int64  `codec:"e"`           // expiry time in Unix nanoseconds
	Used     string `codec:"u,omitempty"` // incarnation (data directory ID) of the node that used the token; "" if unused
	Maker    string `codec:"m,omitempty"` // display name of the auth token that created this join token

	Nodes    []string `codec:"l,omitempty"` // ids of the nodes that a standing token admits; never empty in one
	Admitted []string `codec:"a,omitempty"` // the last maxAdmitted incarnations that a standing token has admitted
}

// NoExpiry is the Expire of a standing token that lasts until it is revoked.
const NoExpiry = math.MaxInt64

const maxAdmitted = 128

// Standing reports whether t is a standing token.
func (t *JoinToken) Standing() bool { return len(t.Nodes) > 0 }

// usedBy returns t after a node has joined with it, and reports whether it admits that node.
func (t JoinToken) usedBy(nodeID, incarnation string) (JoinToken, bool) {
	if !t.Standing() {
		admits := t.Used == "" || t.Used == incarnation
		t.Used = incarnation
		return t, admits
	}
	if !slices.Contains(t.Admitted, incarnation) {
		t.Admitted = slices.Concat(t.Admitted[max(0, len(t.Admitted)+1-maxAdmitted):], []string{incarnation})
	}
	return t, slices.Contains(t.Nodes, nodeID)
}

// withoutNodes takes nodes off the standing tokens, and drops those that then list none.
func withoutNodes(tokens []JoinToken, nodes []string) (kept []JoinToken) {
	for _, t := range tokens {
		if t.Standing() {
			t.Nodes = slices.DeleteFunc(slices.Clone(t.Nodes), func(id string) bool { return slices.Contains(nodes, id) })
			if !t.Standing() {
				continue
			}
		}
		kept = append(kept, t)
	}
	return kept
}

// Autopilot configures how the leader reconciles cluster members. Durations are in nanoseconds.
type Autopilot struct {
	Cleanup       bool   `codec:"c,omitempty"` // whether the leader removes dead nodes from the cluster
	DeadAfter     int64  `codec:"d"`           // a node is dead after being unreachable this long
	LastContact   int64  `codec:"l"`           // a node is unhealthy after this long without a leader
	MaxTrailing   uint64 `codec:"t"`           // a node is unhealthy if it lags by more than this many log entries
	MinQuorum     uint64 `codec:"q,omitempty"` // minimum number of voters that must remain after removing a dead node
	Stabilization int64  `codec:"s"`           // how long a node must be healthy to become a voter
}

// DefaultAutopilot returns the settings used until autopilot is configured.
func DefaultAutopilot() Autopilot {
	const second = 1e9
	return Autopilot{DeadAfter: 24 * 60 * 60 * second, LastContact: 10 * second, MaxTrailing: 1000, Stabilization: 2 * second}
}

// AutopilotNow returns the configured autopilot settings, or the defaults.
func (s *Table) AutopilotNow() Autopilot {
	if s.Membership.Autopilot == nil {
		return DefaultAutopilot()
	}
	return *s.Membership.Autopilot
}

// JoinToken returns the join token with the given ID, even if it has expired, or nil.
func (s *Table) JoinToken(id string) *JoinToken {
	if i := slices.IndexFunc(s.Membership.JoinTokens, func(t JoinToken) bool { return t.ID == id }); i >= 0 {
		return &s.Membership.JoinTokens[i]
	}
	return nil
}

// SetAutopilot replaces the autopilot settings. Its Basis is a hash of the settings being replaced. Result: nil.
type SetAutopilot struct {
	Config Autopilot `codec:"c"`
	stored.Basis
}

func (c *SetAutopilot) Apply(tx *Txn) error {
	if err := stored.CheckBasis(c.Basis, tx.Membership.Autopilot); err != nil {
		return err
	}
	set := c.Config
	tx.Membership.Autopilot = &set
	return nil
}

func (c *SetAutopilot) Downgrade(uint64) stored.Command { d := *c; d.Basis = stored.Basis{}; return &d }

// MaxJoinTokens limits the number of stored join tokens.
const MaxJoinTokens = 64

// SetMembership activates a new membership record, which is stored next to the command in the same log entry. Version
// must be the current version plus one. If JoinToken is set, that token is bound to the joining node, which Incarnation
// identifies. No other node can use the token afterwards, unless it is a standing one. Result: nil.
type SetMembership struct {
	Version     uint64        `codec:"v"`
	CAKey       stored.Secret `codec:"k,omitempty"` // set only if the cluster has no CA key yet
	JoinToken   string        `codec:"j,omitempty"` // ID of the join token that a joining node used, if any
	Incarnation string        `codec:"i,omitempty"`
	Departure   bool          `codec:"d,omitempty"` // the new record removes a node, or ends a quorum recovery
	Node        string        `codec:"n,omitempty"` // id of the joining node, if JoinToken is a standing token
	Dismissed   []string      `codec:"x,omitempty"` // ids of nodes that an operator removed, which no existing standing token admits again
}

func (c *SetMembership) MinLevel() uint64 {
	return max(stored.LevelIf(c.Departure, feature.Departures),
		stored.LevelIf(c.Node != "" || len(c.Dismissed) > 0, feature.StandingJoinTokens))
}

// Downgrade keeps Node, so that a join with a standing token is refused.
func (c *SetMembership) Downgrade(level uint64) stored.Command {
	d := *c
	d.Departure, d.Dismissed = c.Departure && level >= feature.Departures, nil
	return &d
}

func (c *SetMembership) Apply(tx *Txn) error {
	m := &tx.Membership
	if c.Version != m.Version+1 {
		return stateerr.ErrMembershipChanged
	}
	tokens := m.JoinTokens
	if c.JoinToken != "" {
		i := slices.IndexFunc(tokens, func(t JoinToken) bool { return t.ID == c.JoinToken })
		if i < 0 || tokens[i].Expire <= tx.Time {
			return stateerr.ErrJoinToken
		}
		used, admits := tokens[i].usedBy(c.Node, c.Incarnation)
		if !admits {
			return stateerr.ErrJoinToken
		}
		tokens = slices.Clone(tokens)
		tokens[i] = used
	}
	if len(c.Dismissed) > 0 {
		tokens = withoutNodes(tokens, c.Dismissed)
	}
	if len(c.CAKey) != 0 && len(m.CAKey) != 0 {
		return stateerr.ErrMembershipChanged // another leader created a CA key first
	}
	m.Version, m.JoinTokens = c.Version, tokens
	if len(c.CAKey) != 0 {
		m.CAKey = c.CAKey
	}
	if c.Departure {
		m.Departed = tx.Time
	}
	return nil
}

// CreateJoinToken stores a join token and removes expired ones. Result: nil.
type CreateJoinToken struct {
	Token JoinToken `codec:"t"`
}

func (c *CreateJoinToken) MinLevel() uint64 {
	return stored.LevelIf(c.Token.Standing() || len(c.Token.Admitted) > 0, feature.StandingJoinTokens)
}

// Downgrade drops nothing: a standing token is refused until all members know them.
func (c *CreateJoinToken) Downgrade(uint64) stored.Command { return c }

func (c *CreateJoinToken) Apply(tx *Txn) error {
	t := c.Token
	if t.ID == "" || len(t.Hash) != 32 || t.NodeID == "" && !t.Standing() {
		return stateerr.Corruptf("join token lacks an ID, hash, or node ID")
	}
	kept := slices.DeleteFunc(slices.Clone(tx.Membership.JoinTokens), func(o JoinToken) bool { return o.Expire <= tx.Time })
	if len(kept) >= MaxJoinTokens {
		return stateerr.ErrTooManyJoinToken
	}
	tx.Membership.JoinTokens = append(kept, t)
	return nil
}

// DeleteJoinToken removes a join token. Result: bool, whether it existed.
type DeleteJoinToken struct {
	ID string `codec:"i"`
}

func (c *DeleteJoinToken) Apply(tx *Txn) error {
	before := tx.Membership.JoinTokens
	kept := slices.DeleteFunc(slices.Clone(before), func(o JoinToken) bool { return o.ID == c.ID })
	tx.Result = len(kept) != len(before)
	tx.Membership.JoinTokens = kept
	return nil
}
