package sys

import (
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

// MayReadOpenAPI checks and records a request for the OpenAPI document. Every token may read the document unless a rule
// denies it; see policy.Caller.
func (s *Service) MayReadOpenAPI(c *node.Call) error {
	op := node.Operation{Name: "sys/internal/specs/openapi", Need: policy.Read}
	return s.node.Read(c, op, func(*gate.Admission) error { return nil })
}
