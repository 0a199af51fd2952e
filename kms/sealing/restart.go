package sealing

import (
	"errors"

	"github.com/signet-kms/signet/kms/errs"
)

// errRestarting has the code with which all releases of the CLI and the SDK send a share again.
var errRestarting = errs.Rephrase(errs.NoLeader,
	"this node is restarting to clear its memory after a seal: the share did not count, so send it again shortly")

// RestartWith sets the function with which ClearMemory begins to replace the process. Call it before the node
// handles requests.
func (s *Service) RestartWith(restart func() error) { s.restart = restart }

// ClearMemory begins to replace the process after Seal, because wiping can't reach the copies of secrets that
// libraries and the Go runtime have made. If the process has to keep running, it returns a warning for the operator.
func (s *Service) ClearMemory() (warning string) {
	if s.restart == nil {
		return ""
	}

	first, err := s.stopAcceptingShares()
	if first {
		err = s.restart()
		s.restarting.Store(err == nil)
	}
	if err == nil {
		return ""
	}

	s.log.Warn("secrets may remain in memory, because the sealed node can't restart", "error", err)
	return "the node was sealed, but keys, shares, and tokens may remain in its memory until you restart it; " +
		"it can't restart itself: " + err.Error()
}

// stopAcceptingShares prepares for a restart. It returns false without an error if another request has done so.
func (s *Service) stopAcceptingShares() (first bool, err error) {
	s.node.Lifecycle.Lock()
	defer s.node.Lifecycle.Unlock()

	switch {
	case s.replica.View() != nil:
		return false, errors.New("it has already been unsealed again")
	case s.audit.Err() != nil || s.audit.Stats().LatePending > 0:
		return false, errors.New("unwritten audit records would be lost, so repair the audit log's disk first")
	}
	return !s.restarting.Swap(true), nil
}

// StopFields returns the fields for the audit record of the process's stop.
func (s *Service) StopFields() map[string]string {
	if s.restarting.Load() {
		return map[string]string{"reason": "seal"}
	}
	return nil
}

// KeepSealed keeps auto-unseal from undoing an operator's seal, even if an attempt is in progress.
func (s *Service) KeepSealed() {
	if len(s.cfg.Seals) > 0 {
		s.autoUnseal.disabled.Store(true)
		s.autoUnseal.setReason("an operator sealed this node: unseal it with shares, or restart it")
	}
}
