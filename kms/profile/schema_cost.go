package profile

import (
	"github.com/signet-kms/signet/client/rawjson"
)

// maxSchemaCost limits the time that validating one JSON value may take. Many subschemas can apply
// to the same value, either directly ($ref, allOf, if …) or through the value's parent (properties,
// items …). Even a small schema can cause a huge number of evaluations, for example through a chain
// of definitions that each refer twice to the next.
//
// The cost is therefore computed before a schema is accepted. A schema's weight is the cost of one
// evaluation, in units of about a microsecond. For a value at depth k, the worst-case total is
//
//	cost(schema, 0) = weight + Σ cost(inPlace, 0)
//	cost(schema, k) = Σ cost(inPlace, k) + Σ cost(overlapping, k-1) + max cost(exclusive, k-1)
//
// where k is at most rawjson.MaxDepth, and inPlace, overlapping and exclusive are the subschema lists
// of schemaNode. If no cost exceeds maxSchemaCost, validation time is linear in the claims' size.
const maxSchemaCost = 512

type visit int

const (
	visitNew visit = iota
	visitOpen
	visitDone
)

// checkCost rejects a schema whose cost exceeds maxSchemaCost. It also rejects reference cycles
// that would evaluate the same JSON value forever.
func (s *survey) checkCost() error {
	// Sort the nodes so that each comes after its inPlace subschemas, whose costs it depends on.
	order := make([]*schemaNode, 0, len(s.order))
	for _, n := range s.order {
		var err error
		if order, err = n.visit(order); err != nil {
			return err
		}
	}
	for level := range rawjson.MaxDepth + 1 {
		now, above := level%2, (level+1)%2
		for _, n := range order {
			n.cost[now] = n.costAt(level, now, above)
			if n.cost[now] > maxSchemaCost {
				return tooCostly(n.at)
			}
		}
	}
	return nil
}

func tooCostly(at string) error {
	return schemaError(at,
		"is too expensive to evaluate: use fewer or smaller patterns, lists and references (cost above %d)",
		maxSchemaCost)
}

// visit is one step of a topological sort. It appends the node to the list, after the subschemas
// that apply to the same JSON value. The recursion is bounded, because each subschema is visited
// once and a schema's size is limited.
func (n *schemaNode) visit(order []*schemaNode) ([]*schemaNode, error) {
	switch n.state {
	case visitDone:
		return order, nil
	case visitOpen:
		return nil, schemaError(n.at, "refers to itself in an endless loop")
	}
	n.state = visitOpen
	for _, other := range n.inPlace {
		var err error
		if order, err = other.visit(order); err != nil {
			return nil, err
		}
	}
	n.state = visitDone
	return append(order, n), nil
}

func (n *schemaNode) costAt(level, now, above int) int {
	sum := 0
	if level == 0 {
		sum = n.weight
	}
	for _, other := range n.inPlace {
		sum += other.cost[now]
	}
	if level == 0 {
		return sum
	}
	for _, other := range n.overlapping {
		sum += other.cost[above]
	}
	highest := 0
	for _, other := range n.exclusive {
		highest = max(highest, other.cost[above])
	}
	return sum + highest
}
