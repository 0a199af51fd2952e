package main

import "fmt"

// aimKind selects how a node's CPU time is compared with the bare handler's (the floor).
type aimKind int

const (
	noAim    aimKind = iota
	ratioAim         // node / floor ≤ limit
	overAim          // node ≤ floor + limit µs
	rawAim           // node ≤ raw signature + limit µs
	batchAim         // node ≤ batchFactor × floor + limit µs
)

// batchFactor is the allowed cost of a batch relative to the bare handler.
const batchFactor = 1.3

// aim is the performance goal of an operation. The zero value means no goal.
type aim struct {
	kind  aimKind
	limit float64
}

// pair holds one measurement of the node and one of the bare handler (the floor), in µs of CPU per
// item.
type pair struct {
	Server float64 `json:"server_us"`
	Floor  float64 `json:"floor_us"`
	Raw    float64 `json:"raw_us,omitempty"` // cost of the signature itself; rawAim only
}

func (p pair) ratio() float64 {
	if p.Floor == 0 {
		return 0
	}
	return p.Server / p.Floor
}

func (p pair) overhead() float64 { return p.Server - p.Floor }

// excess returns the amount by which p misses the aim. Zero or less means that it is met.
func (a aim) excess(p pair) float64 {
	switch a.kind {
	case ratioAim:
		return p.ratio() - a.limit
	case overAim:
		return p.overhead() - a.limit
	case rawAim:
		return p.Server - p.Raw - a.limit
	case batchAim:
		return p.Server - batchFactor*p.Floor - a.limit
	}
	return 0
}

// judge describes the aim and reports whether the median pair meets it.
func (a aim) judge(pairs []pair) (text string, ok bool) {
	if a.kind == noAim || len(pairs) == 0 {
		return "", true
	}
	ok = spreadBy(pairs, a.excess).Median <= 0
	switch a.kind {
	case ratioAim:
		text = fmt.Sprintf("ratio ≤ %g", a.limit)
	case overAim:
		text = fmt.Sprintf("over ≤ %g µs", a.limit)
	case rawAim:
		text = fmt.Sprintf("≤ raw %.1f + %g µs", spreadBy(pairs, func(p pair) float64 { return p.Raw }).Median, a.limit)
	case batchAim:
		text = fmt.Sprintf("≤ %g × floor + %g µs", batchFactor, a.limit)
	}
	return text, ok
}

// verdict returns the table cell for a met or missed aim.
func verdict(ok bool) string {
	if ok {
		return "ok"
	}
	return "OVER"
}
