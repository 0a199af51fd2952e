package main

import (
	"context"
	"errors"
	"fmt"
)

// comparison holds the cost of one operation in two setups, such as an empty node and a full one.
// The goal is that the second setup costs little more than the first.
type comparison struct {
	Name     string     `json:"operation"`
	P50      [2]float64 `json:"p50_us"`
	CPU      [2]float64 `json:"cpu_us"`
	RatioP50 spread     `json:"ratio_p50"`
	RatioCPU spread     `json:"ratio_cpu"`
	Aim      string     `json:"aim,omitempty"`
	OK       bool       `json:"ok"`
	Note     string     `json:"note,omitempty"`
}

// turn is one round of a comparison. It holds one measurement of each of the two setups.
type turn [2]result

// compare summarizes the rounds of a comparison by their medians. The goal is met if neither the
// latency ratio nor the CPU ratio exceeds limit.
func compare(name string, turns []turn, limit float64) comparison {
	c := comparison{Name: name}
	for i := range c.P50 {
		c.P50[i] = spreadBy(turns, func(t turn) float64 { return t[i].P50 }).Median
		c.CPU[i] = spreadBy(turns, func(t turn) float64 { return t[i].CPU }).Median
	}
	c.RatioP50 = spreadBy(turns, func(t turn) float64 { return quotient(t[1].P50, t[0].P50) })
	c.RatioCPU = spreadBy(turns, func(t turn) float64 { return quotient(t[1].CPU, t[0].CPU) })
	c.Aim, c.OK = fmt.Sprintf("both ≤ %g", limit), c.RatioP50.Median <= limit && c.RatioCPU.Median <= limit
	return c
}

func quotient(a, b float64) float64 {
	if b == 0 {
		return 0
	}
	return a / b
}

// sendEachOnce measures requests that cannot be repeated. It sends each once, all over the same
// connection. The first request is left out of the measurement.
func sendEachOnce(ctx context.Context, t target, exchanges []exchange) (result, error) {
	r, err := load{conns: 1, minOps: len(exchanges) - 1}.run(ctx, t, exchanges)
	if r.Errors > 0 {
		err = errors.New(r.First)
	}
	return r, err
}
