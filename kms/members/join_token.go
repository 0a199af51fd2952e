package members

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/clusterca"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
)

const (
	joinTokenTTL    = time.Hour
	maxJoinTokenTTL = 24 * time.Hour
	joinTokenPrefix = "sgj1" // token type and format version
	memberIDRule    = "1 to 128 letters, digits, '.', '_' and '-'"
)

var (
	memberID    = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$`)
	joinTokenID = regexp.MustCompile(`^[A-Za-z0-9]{12}$`)
)

// CreateJoinToken creates an expiring join token that is bound to a node id, a role (voter or
// replica) and the cluster's CA. The caller needs the update and sudo capabilities on
// sys/storage/raft/join-token. Error: errs.BadRequest.
func (s *Service) CreateJoinToken(ctx context.Context, c *node.Call, req wire.JoinTokenRequest) (*wire.JoinTokenData, error) {
	t, text, err := s.createJoinToken(ctx, c, "sys/storage/raft/join-token", func(membership *raftstore.MemberList, now time.Time) (t clusterstate.JoinToken, err error) {
		ttl := cmp.Or(req.TTL.Value, joinTokenTTL)
		switch m := membership.Member(req.NodeID); {
		case !memberID.MatchString(req.NodeID):
			err = fmt.Errorf("%w: node_id must be the ID of the joining node, consisting of %s",
				errs.BadRequest, memberIDRule)
		case ttl < time.Minute || ttl > maxJoinTokenTTL:
			err = fmt.Errorf("%w: a join token's ttl must be between one minute and one day, not %v",
				errs.BadRequest, ttl)
		case s.cfg.Store.Listen == "":
			err = errNoClusterPort
		case m != nil && !m.Removed:
			err = fmt.Errorf("%w: node %s is already in the cluster; %s",
				errs.BadRequest, req.NodeID, s.replacementAdvice(req.NodeID))
		case !req.NonVoter.Value:
			err = checkVoterLimit(membership, req.NodeID)
		}
		return clusterstate.JoinToken{NodeID: req.NodeID, Suffrage: suffrageOf(req.NonVoter.Value), Expire: now.Add(ttl).UnixNano()}, err
	})
	if err != nil {
		return nil, err
	}
	return &wire.JoinTokenData{JoinToken: text, ID: t.ID, NodeID: t.NodeID, NonVoter: req.NonVoter.Value, ExpiresAt: expiryOf(t)}, nil
}

var errNoClusterPort = fmt.Errorf("%w: no other node can join because this node has no cluster port: set "+
	"cluster_addr in its configuration, and restart it", errs.BadRequest)

// createJoinToken stores a token with the nodes, role and expiry that terms returns, and returns it with its text.
func (s *Service) createJoinToken(ctx context.Context, c *node.Call, operation string, terms func(*raftstore.MemberList, time.Time) (clusterstate.JoinToken, error)) (t clusterstate.JoinToken, text wire.Secret, err error) {
	s.awaitCA(ctx)
	_, err = s.node.Write(ctx, c, node.Operation{Name: operation, Need: policy.Update | policy.Sudo}, func(a *gate.Admission) (state.Command, error) {
		membership, err := s.machine.Membership()
		if err != nil {
			return nil, err
		}
		now := time.Unix(0, c.Now())
		if t, err = terms(membership, now); err != nil {
			return nil, err
		}
		if len(membership.CA) == 0 { // the leader has not created the cluster's CA yet; see ensureCA
			return nil, errs.Errorf(errs.NoLeader, "the cluster port is being set up; try again shortly")
		}
		t.Created, t.Maker = now.UnixNano(), c.Caller.DisplayName
		if text, err = mintJoinToken(&t, membership.CA); err != nil {
			return nil, err
		}
		noteJoinToken(a, &t)
		return &clusterstate.CreateJoinToken{Token: t}, nil
	})
	if err == nil && (t.ID == "" || c.Replayed) {
		err = errs.Errorf(errs.IdempotencySpent, "this request already created a join token, which can't be shown "+
			"again: use a new idempotency key to create another")
	}
	if err == nil {
		err = s.node.ConfirmSecret(c, "join token")
	}
	return t, text, err
}

// mintJoinToken gives t an id and the hash of a new secret, and returns the token's text, which pins the given CA.
func mintJoinToken(t *clusterstate.JoinToken, ca []byte) (wire.Secret, error) {
	pin, err := clusterca.SPKIHash(ca)
	if err != nil {
		return wire.Secret{}, err
	}
	secret := random.Bytes(32)
	defer clear(secret)
	t.ID = random.Text(12)
	t.Hash = joinHash(t.ID, secret)
	return wire.SecretOf(strings.Join([]string{joinTokenPrefix, t.ID, base64.RawURLEncoding.EncodeToString(secret), base64.RawURLEncoding.EncodeToString(pin[:])}, ".")), nil
}

func noteJoinToken(a *gate.Admission, t *clusterstate.JoinToken) {
	a.Note("join_token", t.ID)
	if t.Standing() {
		a.Note("node_ids", strings.Join(t.Nodes, ","))
	} else {
		a.Note("node_id", t.NodeID)
	}
}

// expiryOf returns when t expires, or the zero time if it does not.
func expiryOf(t clusterstate.JoinToken) time.Time {
	if t.Expire == clusterstate.NoExpiry {
		return time.Time{}
	}
	return time.Unix(0, t.Expire).UTC()
}

// awaitCA waits briefly for the cluster's CA, which the leader creates just after it starts
// serving.
func (s *Service) awaitCA(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for s.cfg.Store.Listen != "" && ctx.Err() == nil {
		if membership, err := s.machine.Membership(); err != nil || len(membership.CA) != 0 {
			return
		}
		clock.Sleep(ctx, 20*time.Millisecond)
	}
}

func suffrageOf(replica bool) string {
	if replica {
		return raftstore.Replica
	}
	return raftstore.Voter
}

// joinHash hashes a join token's secret. The cluster stores only this hash.
func joinHash(id string, secret []byte) []byte {
	h := sha256.New()
	h.Write([]byte("signet join token v1\x00" + id + "\x00"))
	h.Write(secret)
	return h.Sum(nil)
}

// parseJoinToken splits a join token into its id, its secret and the pinned hash of the CA's key.
func parseJoinToken(token string) (id string, secret []byte, pin [32]byte, err error) {
	token = savedtext.Secret(token)
	why := "it was truncated or changed"
	switch kind := seal.Identify(token); {
	case strings.HasPrefix(token, joinTokenPrefix+"."):
	case kind != "":
		why = "this is " + kind
	case joinTokenID.MatchString(token):
		why = "this is a join token's ID, not the token itself"
	default:
		why = "it must begin with " + joinTokenPrefix
	}
	bad := fmt.Errorf("%w: malformed join token: %s; create one with 'signet operator raft join-token' on the cluster", errs.BadRequest, why)
	parts := strings.Split(token, ".")
	if len(parts) != 4 || parts[0] != joinTokenPrefix {
		return "", nil, pin, bad
	}
	secret, err1 := base64.RawURLEncoding.Strict().DecodeString(parts[2])
	pinned, err2 := base64.RawURLEncoding.Strict().DecodeString(parts[3])
	if err1 != nil || err2 != nil || len(secret) != 32 || len(pinned) != 32 || parts[1] == "" {
		return "", nil, pin, bad
	}
	return parts[1], secret, [32]byte(pinned), nil
}

// JoinTokens lists the unexpired join tokens, oldest first. The caller needs the list and sudo
// capabilities on sys/storage/raft/join-token. Error: errs.NotFound if there are none.
func (s *Service) JoinTokens(c *node.Call) (out wire.JoinTokenList, err error) {
	out.KeyInfo = map[string]wire.JoinTokenInfo{}
	err = s.node.Read(c, node.Operation{Name: "sys/storage/raft/join-token/list", Need: policy.List | policy.Sudo}, func(*gate.Admission) error {
		now := c.Now()
		for _, t := range c.View.Membership.JoinTokens {
			if t.Expire <= now {
				continue
			}
			out.Keys = append(out.Keys, t.ID)
			info := wire.JoinTokenInfo{
				NodeID: t.NodeID, NonVoter: t.Suffrage == raftstore.Replica, CreatedBy: t.Maker, UsedBy: t.Used,
				CreatedAt: time.Unix(0, t.Created).UTC(), ExpiresAt: expiryOf(t),
			}
			if t.Standing() {
				info.NodeIDs = &t.Nodes
			}
			out.KeyInfo[t.ID] = info
		}
		if out.Keys == nil {
			return errs.NotFound
		}
		return nil
	})
	return out, err
}

// DeleteJoinToken revokes a join token. A node that already joined with it remains a member. The
// caller needs the delete and sudo capabilities on sys/storage/raft/join-token/ID. A token that is
// gone gets a warning. Error: errs.NotFound if id is not that of a join token, which would stay valid.
func (s *Service) DeleteJoinToken(ctx context.Context, c *node.Call, id string) error {
	_, err := s.node.Write(ctx, c, node.Operation{Name: "sys/storage/raft/join-token/delete", Need: policy.Delete | policy.Sudo}, func(a *gate.Admission) (state.Command, error) {
		a.Note("join_token", id)
		t := c.View.JoinToken(id)
		if t == nil {
			return nil, missingJoinToken(c, id)
		}
		noteJoinToken(a, t)
		return &clusterstate.DeleteJoinToken{ID: id}, nil
	})
	return err
}

// missingJoinToken answers a request to revoke a join token that does not exist under id.
func missingJoinToken(c *node.Call, id string) error {
	for _, t := range c.View.Membership.JoinTokens {
		switch {
		case t.NodeID == id || slices.Contains(t.Nodes, id):
			return fmt.Errorf("%w: no join token %s: that is a node ID; the ID of that node's join token is %s",
				errs.NotFound, stateerr.Quote(id), t.ID)
		case strings.HasPrefix(id, joinTokenPrefix+"."+t.ID+"."):
			return fmt.Errorf("%w: this is the join token itself, not its ID: find the ID with "+
				"'signet operator raft join-tokens'", errs.NotFound)
		}
	}
	if !joinTokenID.MatchString(id) {
		return fmt.Errorf("%w: no join token %s: a join token's ID has 12 letters and digits",
			errs.NotFound, stateerr.Quote(id))
	}
	c.WarnMinor("there is no join token with this ID: it has expired or was revoked, or the ID is mistyped")
	return nil
}
