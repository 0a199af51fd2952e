package kms

// condition is something that allowed an answer, beside the policy for the request's path and
// the key versions in use. It is given the call as it would be in a newer state, and returns an
// error if the answer is not allowed there.
type condition func(now *Call) error

// requires has Confirm check a condition that holds in the call's view.
func (c *Call) requires(holds condition) { c.conditions = append(c.conditions, holds) }

// Confirm reports whether a result may still leave: the node was not sealed since Begin and has
// a lease; the caller may still ask for it; and the key versions behind it are still in use.
// Otherwise the result is withheld. Errors: ErrSealed, ErrNoLease, ErrNoLeader, ErrKeyDeleted,
// ErrVersionState, ErrVersionTooOld, ErrBusy, and those of stillAllowed.
func (s *Service) Confirm(c *Call) error {
	v, err := s.newest(c)
	if err != nil {
		return err
	}
	// The caller first: one that is refused must not learn the state of a key.
	if err := s.stillAllowed(v, c); err != nil {
		return err
	}
	return c.stillUsable(v)
}

// stillAllowed checks the caller, its policies and the call's conditions in v. Errors:
// ErrInvalidToken, ErrInvalidCredentials, ErrApplicationBlocked, ErrPermissionDenied, and those
// of the conditions.
func (s *Service) stillAllowed(v *view, c *Call) error {
	if c.token == nil || v == c.known && !c.expired() {
		return nil
	}
	_, caller, err := s.callerIn(v, c)
	if err != nil {
		return err
	}
	if !caller.Allow(c.Path, c.needs) {
		return ErrPermissionDenied
	}
	for _, holds := range c.conditions {
		now := *c
		now.view, now.Caller = v, caller
		if err := holds(&now); err != nil {
			return err
		}
	}
	return nil
}

// confirmCredentials is the last check before a write of a caller that showed a role id and a
// secret id. Its command names no token, so the state machine cannot check the caller. Errors:
// those of Confirm.
func (s *Service) confirmCredentials(c *Call) error {
	if c.login == nil {
		return nil
	}
	return s.Confirm(c)
}

// confirmSecret is the last check before a secret leaves that a committed write created. It waits
// through an election, since the secret cannot be asked for again. Error: ErrOutcomeUnknown,
// because the codes of Confirm tell a client that nothing was written.
func (s *Service) confirmSecret(c *Call, kind string) error {
	err := s.ConfirmRest(c)
	if err == nil {
		return nil
	}
	s.Withhold(c, ErrOutcomeUnknown)
	return saying(ErrOutcomeUnknown, "the %s was created but is withheld (%s), so nobody has it; the audit log names it under this request's id", kind, Code(err))
}

// askAgain is the error for a result that a change has overtaken.
func askAgain(kind, name string) error {
	return saying(ErrBusy, "the %s %s changed while the request was under way; nothing was answered, ask again", kind, name)
}
