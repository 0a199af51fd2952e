package auditproof

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/note"

	"github.com/signet-kms/signet/client/wire"
)

// ErrUnknownLog means that the trust file has no key for a log.
var ErrUnknownLog = errors.New("the trust file has no key for this log")

// Trust is a parsed trust file: a c2sp.org/tlog-policy with the keys of logs and witnesses.
type Trust struct {
	logs      map[string]string // origin → verifier key
	witnesses []note.Verifier
	rules     string // the lines other than those of logs
}

// FormatTrust returns the trust file for logs, which demands cosignatures if their nodes have witnesses.
func FormatTrust(logs wire.AuditLogs) []byte {
	text := []byte("# The public keys of Signet's audit logs (c2sp.org/tlog-policy).\n")
	for _, l := range logs.Logs {
		text = fmt.Appendf(text, "log %s\n", l.Key)
	}
	return append(text, formatWitnesses(logs.Logs)...)
}

// ParseTrust parses a trust file. Its errors quote no line, since the file may be a secret's by mistake.
func ParseTrust(saved []byte) (*Trust, error) {
	text, err := plain(saved)
	if err != nil {
		return nil, err
	}
	text = strings.Map(func(r rune) rune { // ParsePolicy panics on a line of other white space
		if r != '\n' && unicode.IsSpace(r) {
			return ' '
		}
		return r
	}, text)
	if _, err := torchwood.ParsePolicy([]byte(text)); err != nil {
		why, _, _ := strings.Cut(err.Error(), `"`)
		if strings.HasPrefix(why, "quorum") {
			why = "its quorum names no witness or group"
		}
		return nil, fmt.Errorf("it isn't a trust file from 'signet audit trust': %s", strings.TrimRight(why, ": "))
	}
	t := &Trust{logs: map[string]string{}}
	for line := range strings.Lines(text) {
		code, _, _ := strings.Cut(line, "#")
		switch words := append(strings.Fields(code), ""); words[0] { // ParsePolicy has checked their number and form
		case "log":
			origin, _, _ := strings.Cut(words[1], "+")
			if known, ok := t.logs[origin]; ok && known != words[1] {
				return nil, fmt.Errorf("it has two keys for the log %s", origin)
			}
			t.logs[origin] = words[1]
			continue
		case "witness":
			v, _ := torchwood.NewCosignatureVerifier(words[2])
			t.witnesses = append(t.witnesses, v)
		}
		t.rules += line
	}
	if len(t.logs) == 0 {
		return nil, errors.New("it contains no audit log keys; create a trust file with 'signet audit trust'")
	}
	return t, nil
}

// Origins returns the origins of the logs that have a key, sorted.
func (t *Trust) Origins() []string { return slices.Sorted(maps.Keys(t.logs)) }

// Policy returns what a checkpoint of one log must satisfy. A policy with several logs would demand
// the signatures of all. Error: ErrUnknownLog.
func (t *Trust) Policy(origin string) (torchwood.Policy, error) {
	key, ok := t.logs[origin]
	if !ok {
		return nil, fmt.Errorf("%w: %.200q", ErrUnknownLog, origin)
	}
	return torchwood.ParsePolicy([]byte("log " + key + "\n" + t.rules))
}

// Verifier implements note.Verifiers, with the keys of logs and witnesses.
func (t *Trust) Verifier(name string, hash uint32) (note.Verifier, error) {
	known := t.witnesses
	if v, err := note.NewVerifier(t.logs[name]); err == nil {
		known = append(slices.Clip(known), v)
	}
	for _, v := range known {
		if v.Name() == name && v.KeyHash() == hash {
			return v, nil
		}
	}
	return nil, &note.UnknownVerifierError{Name: name, KeyHash: hash}
}
