package main

import (
	"context"
	"log"
)

// A part measures one section of the page.
type part struct {
	name    string
	measure func(context.Context) error
}

func (b *bench) parts() []part {
	return []part{
		{"operations", b.operations},
		{"rewrap", b.rewraps},
		{"jwt", b.jwts},
		{"verifiers", b.verifiers},
		{"agent", b.agent},
		{"device", b.device},
		{"growth", b.growth},
		{"inventory", b.inventory},
		{"neighbor", b.neighbor},
		{"overload", b.overload},
		{"failover", b.failover},
		{"audit", b.oldAuditLog},
	}
}

// measureParts lists the parts that fail in b.FailedParts and continues, so that one failure doesn't discard
// an hour of figures. It returns an error only if the run is interrupted.
func (b *bench) measureParts(ctx context.Context, parts []part) error {
	for _, p := range parts {
		err := p.measure(ctx)
		for _, s := range b.servers {
			s.Kill()
		}

		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			log.Printf("the part %s failed: %v", p.name, err)
			b.FailedParts = append(b.FailedParts, p.name)
		}
	}
	return nil
}
