package auditproof

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/note"

	"github.com/signet-kms/signet/client/savedtext"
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

// FormatTrust returns the trust file for logs.
func FormatTrust(logs wire.AuditLogs) []byte {
	text := []byte("# The public keys of Signet's audit logs (c2sp.org/tlog-policy).\n")
	for _, l := range logs.Logs {
		text = fmt.Appendf(text, "log %s\n", l.Key)
	}
	return append(text, "quorum none\n"...)
}

// plain undoes what editors and shells do to a text file: another encoding, CRLF, and blank lines
// before and after.
func plain(saved []byte) (string, error) {
	text, err := savedtext.Decode(saved)
	return strings.TrimSpace(strings.ReplaceAll(string(text), "\r\n", "\n")) + "\n", err
}

// ParseTrust parses a trust file.
func ParseTrust(saved []byte) (*Trust, error) {
	text, err := plain(saved)
	if err != nil {
		return nil, err
	}
	if _, err := torchwood.ParsePolicy([]byte(text)); err != nil {
		return nil, fmt.Errorf("it is no trust file, as 'signet audit trust' prints one: %w", err)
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
		return nil, errors.New("it has the key of no log")
	}
	return t, nil
}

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
