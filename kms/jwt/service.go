package jwt

import (
	"fmt"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/quota"
	"github.com/signet-kms/signet/kms/transit"
	"github.com/signet-kms/signet/raftstore"
)

// Service manages issuers and profiles, and issues and verifies tokens. It is safe for concurrent
// use.
type Service struct {
	node     *node.Node
	replica  *replica.Replica
	proposer *replica.Proposer
	store    *raftstore.Store
	audit    *audit.Log
	transit  *transit.Service
	quota    *quota.Service

	ForeignKeys *ForeignKeys

	profileLevels profile.Levels
	proofs        dpop.Memory // the DPoP proofs that this node has accepted
}

// New returns the JWT service for n. Call it before the node is unsealed.
func New(n *node.Node, keys *transit.Service, limits *quota.Service) *Service {
	s := &Service{
		node:     n,
		replica:  n.Replica,
		proposer: n.Proposer,
		store:    n.Store,
		audit:    n.Audit,
		transit:  keys,
		quota:    limits,

		ForeignKeys:   newForeignKeys(n),
		profileLevels: profile.MemberLevels(),
	}
	n.Replica.OnView(carryIssuers)
	return s
}

// useIssuer runs a read-only operation with an issuer's key. It opens the key for op.Action and
// passes the opened key to the callback. The caller is authorized before anything about the issuer
// is revealed. A foreign issuer has no key, and only the operations that check its tokens.
func (s *Service) useIssuer(c *node.Call, op node.Operation, name string, do func(a *gate.Admission, i *IssuerView, u *keyring.Use) error) error {
	op.FindKey = func() string { return issuerKeyID(c, name) }
	return s.node.Read(c, op, func(a *gate.Admission) error {
		if f := c.View.Foreign(name); f != nil && (op.Name == "jwt/verify" || op.Name == "jwt/authorize") {
			a.Record.Issuer = name
			if err := checkOpen(f); err != nil {
				return err
			}
			return do(a, viewOfForeign(c.View, f), nil)
		}
		i, u, err := s.openIssuer(c, a, name, op.Action)
		if err != nil {
			return err
		}
		defer u.Close()
		return do(a, i, u)
	})
}

// issuerKeyID returns the ID of an issuer's key for node.Operation.FindKey, or "" if there is none.
func issuerKeyID(c *node.Call, name string) string {
	i, err := findAnyIssuer(c.View, name)
	if err != nil || i.key == nil {
		return ""
	}
	return i.key.ID()
}

// openIssuer finds an issuer and opens its key with the admission's Pass. The caller must close the key.
func (s *Service) openIssuer(c *node.Call, a *gate.Admission, name string, action pass.Action) (*IssuerView, *keyring.Use, error) {
	a.Record.Issuer = name
	find := FindIssuer
	if op := a.Record.Operation; op == "jwt/sign" || op == OperationStatus { // all that an outbound issuer does with tokens
		find = findAnyIssuer
	}
	i, err := find(c.View, name)
	switch {
	case err != nil:
		return nil, nil, err
	case i.key == nil:
		return nil, nil, fmt.Errorf("the issuer %s has no key", name)
	}
	u, err := s.node.OpenKey(c, a.Pass(), action, i.key.ID())
	return i, u, err
}

func checkBatch(items int, batch bool) error {
	switch {
	case items > transit.MaxBatch:
		return errs.Errorf(errs.BadRequest, "batch_input has %d items; at most %d are allowed per request",
			items, transit.MaxBatch)
	case batch && items == 0:
		return errs.Errorf(errs.BadRequest, "missing batch input to process")
	}
	return nil
}
