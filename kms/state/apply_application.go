package state

func (c *PutApplication) apply(tx *txn) error {
	a := c.Application
	if a.Name == "" {
		return corrupt("an application without a name")
	}
	old, exists := tx.applications.Get([]byte(a.Name))
	if err := current(c.Basis, old); err != nil {
		return err
	}
	a.Created, a.Activated, a.Blocked, a.Reason = tx.next.Time, 0, 0, ""
	if exists {
		a.Created, a.Activated, a.Blocked, a.Reason = old.Created, old.Activated, old.Blocked, old.Reason
	}
	a.Updated = tx.next.Time
	tx.applications.Insert([]byte(a.Name), &a)
	tx.result = &a
	return nil
}

func (c *SetApplicationState) apply(tx *txn) error {
	old, ok := tx.applications.Get([]byte(c.Name))
	switch {
	case !ok:
		return ErrApplicationMissing
	case !c.Blocked && old.Blocked == 0:
		return ErrNotBlocked
	}
	a := *old
	a.Reason = c.Reason
	switch {
	case !c.Blocked:
		a.Blocked, a.Reason = 0, ""
	case a.Blocked == 0:
		a.Blocked = tx.next.Time
	}
	tx.applications.Insert([]byte(a.Name), &a)
	tx.result = &a
	return nil
}

func (c *PutApplication) recall(tx *txn) any      { return tx.recallApplication(c.Application.Name) }
func (c *SetApplicationState) recall(tx *txn) any { return tx.recallApplication(c.Name) }

func (tx *txn) recallApplication(name string) any {
	if a, ok := tx.applications.Get([]byte(name)); ok {
		return a
	}
	return nil
}

// apply goes through all tokens, which an index would spare: but the index would
// cost every login and every unseal, and applications are rarely deleted.
func (c *DeleteApplication) apply(tx *txn) error {
	if len(rolesOf(tx.approles.Root(), c.Name)) != 0 {
		return ErrApplicationInUse
	}
	_, existed := tx.applications.Delete([]byte(c.Name))
	if tx.knows(2) {
		if !existed {
			tx.result = 0 // nor has any token it: see insertToken
			return nil
		}
		tx.cutOffApplication(c.Name, tx.issuedBefore(c.Dated)+retirementReturn)
	}
	var theirs [][]byte
	tx.tokens.Root().Walk(func(_ []byte, t *Token) bool {
		if t.Application == c.Name {
			theirs = append(theirs, t.Hash)
		}
		return false
	})
	removed := 0
	for _, hash := range theirs {
		removed += tx.removeTree(hash)
	}
	tx.result = removed
	return nil
}

// cutOffApplication refuses what any issuer issued to an application before a time, in
// seconds since 1970. Deleted issuers may come back.
func (tx *txn) cutOffApplication(name string, before int64) {
	tx.issuers.Root().Walk(func(_ []byte, i *Issuer) bool {
		key := tx.next.IssuedKey(i)
		id := key.Application(name)
		tx.issued.put(&id, tx.keptForRevoked(i), markCutOff|issuedMark(before))
		return false
	})
	if !tx.knows(3) {
		return
	}
	// A destroyed issuer may be made again with its key. Its URL is not known any more.
	tx.tombstones.Root().Walk(func(_ []byte, t *Tombstone) bool {
		if len(t.KIDs) == 0 {
			return false
		}
		id := tx.next.deletedApplication(name)
		tx.issued.put(&id, tx.keptLongest(), markCutOff|issuedMark(before))
		return true
	})
}

func (s *State) deletedApplication(name string) IssuedID {
	all := s.issuedKeyOf("")
	return all.Application(name)
}

// ApplicationDeleted is the revoked-before time of a deleted application at issuers that
// were made later with an imported key, in seconds since 1970; 0 for none.
func (s *State) ApplicationDeleted(name string) int64 {
	if name == "" || s.issued.counts[aboutApplication] == 0 {
		return 0
	}
	return s.CutOff(s.deletedApplication(name))
}
