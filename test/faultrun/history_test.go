//go:build slow

package faultrun

import (
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// op is an operation as its client observed it. Saving and restoring a backup affect all keys;
// other operations affect one.
type op struct {
	client int
	key    string // name of the key; "" when saving or restoring a backup
	kind   string // one of "create", "rotate", "config", "read", "save" and "restore"
	arg    int64  // the min_decryption_version that a "config" operation sets

	call, ret    int64 // start and end in ns since the run began; ret == never if the outcome is unknown
	version, min int64 // the response's latest_version and min_decryption_version; valid only if shown is true
	shown        bool
	node         string
}

const never = math.MaxInt64

// history records the operations of all clients.
type history struct {
	began time.Time

	mu         sync.Mutex
	ops        []op
	acked      []ack
	tried      int
	unknown    int
	violations []string
}

// ack is a write that was acknowledged.
type ack struct {
	node  *apitest.Node
	id    string // request ID
	label string
}

func (h *history) now() int64 { return int64(time.Since(h.began)) }

func (h *history) add(o op) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.ops = append(h.ops, o)
}

func (h *history) violated(format string, args ...any) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.violations) < 200 {
		h.violations = append(h.violations, fmt.Sprintf("%.3fs ", time.Since(h.began).Seconds())+fmt.Sprintf(format, args...))
	}
}

// register is the state of one key in the linearizability model.
type register struct {
	exists       bool
	version, min int64
	saved        int64 // min_decryption_version in the backup; 0 if the backup lacks the key
}

// writes returns the porcupine model of a key. Restoring the backup keeps the key's latest version
// and never lowers its min_decryption_version.
func writes() porcupine.Model {
	return porcupine.Model{
		Partition: func(all []porcupine.Operation) [][]porcupine.Operation {
			byKey := map[string][]porcupine.Operation{}
			for _, o := range all {
				key := o.Input.(op).key
				byKey[key] = append(byKey[key], o)
			}
			var out [][]porcupine.Operation
			for key, ops := range byKey {
				if key != "" {
					out = append(out, append(ops, byKey[""]...))
				}
			}
			return out
		},
		Init: func() any { return register{} },
		Step: func(state, input, output any) (bool, any) {
			return step(state.(register), input.(op))
		},
		DescribeOperation: func(input, _ any) string {
			o := input.(op)
			return fmt.Sprintf("%s %s %d → v%d min %d at %s", o.key, o.kind, o.arg, o.version, o.min, o.node)
		},
		DescribeState: func(state any) string { return fmt.Sprint(state) },
	}
}

// step reports whether o is legal in state s, and returns the next state. An operation with an
// unknown outcome is always legal, since it can be ordered last.
func step(s register, o op) (bool, register) {
	next := s
	switch o.kind {
	case "create":
		if s.exists {
			return o.ret == never, s
		}
		next.exists, next.version, next.min = true, 1, 1
	case "rotate":
		next.version++
	case "config":
		next.min = o.arg
	case "save":
		next.saved = s.min // s.min is 0 if the key does not exist yet
		return true, next
	case "restore":
		if s.exists {
			next.min = max(s.min, s.saved)
		}
		return true, next
	}
	if o.ret == never {
		if !s.exists && o.kind != "create" {
			return true, s
		}
		return true, next
	}
	ok := (s.exists || o.kind == "create") && next.min <= next.version
	if o.shown {
		ok = ok && o.version == next.version && o.min == next.min
	}
	return ok, next
}

// linearizable checks the writes with porcupine. If file is set, it writes a visualization there.
func (h *history) linearizable(file string) porcupine.CheckResult {
	var ops []porcupine.Operation
	for _, o := range h.ops {
		if o.kind != "read" {
			ops = append(ops, porcupine.Operation{ClientId: o.client, Input: o, Call: o.call, Output: o, Return: o.ret})
		}
	}
	model := writes()
	result, info := porcupine.CheckOperationsVerbose(model, ops, 30*time.Second)
	if file != "" {
		if err := porcupine.VisualizePath(model, info, file); err != nil {
			h.violated("porcupine's picture: %v", err)
		}
	}
	return result
}

// staleReads flags reads that returned a value that was already overwritten, or not yet written.
func (h *history) staleReads() {
	byKey := map[string][]op{}
	for _, o := range h.ops {
		if o.kind != "read" {
			byKey[o.key] = append(byKey[o.key], o)
		}
	}
	for _, r := range h.ops {
		if r.kind == "read" {
			if why := unreadable(r, append(byKey[r.key], byKey[""]...)); why != "" {
				h.violated("a read of %s at %s, begun at %.3fs, shows %s", r.key, r.node, float64(r.call)/1e9, why)
			}
		}
	}
}

func unreadable(r op, writes []op) string {
	var least, most int64
	configs := []op{{kind: "config", arg: 1, call: -1, ret: -1}} // every key starts with min_decryption_version 1
	for _, w := range writes {
		switch w.kind {
		case "config":
			configs = append(configs, w)
			continue
		case "save", "restore":
			continue
		}
		if w.ret < r.call {
			least++
		}
		if w.call < r.ret {
			most++
		}
	}
	allowed := false
	for _, w := range append(configs, restoredConfigs(configs, writes)...) {
		allowed = allowed || w.arg == r.min && w.call < r.ret && !w.overwritten(configs, r)
	}
	switch {
	case r.version < least:
		return fmt.Sprintf("version %d, and %d were acknowledged before", r.version, least)
	case r.version > most:
		return fmt.Sprintf("version %d, and %d were asked for", r.version, most)
	case !allowed:
		return fmt.Sprintf("minimum %d, which was overwritten before", r.min)
	}
	return ""
}

// restoredConfigs returns the key configurations that a restore may have brought back. A
// configuration qualifies if it may have been current when the backup was saved.
func restoredConfigs(configs, writes []op) []op {
	var out []op
	for _, save := range writes {
		for _, restore := range writes {
			for _, w := range configs {
				if save.kind == "save" && restore.kind == "restore" && w.call < save.ret && !w.overwritten(configs, save) {
					out = append(out, op{kind: "config", arg: w.arg, call: restore.call, ret: restore.ret})
				}
			}
		}
	}
	return out
}

// overwritten reports whether the value that this operation wrote was certainly replaced before the
// operation r began. That is the case if another configuration change ran entirely between the two.
func (o op) overwritten(configs []op, r op) bool {
	for _, w := range configs {
		if w.call > o.ret && w.ret < r.call {
			return true
		}
	}
	return false
}
