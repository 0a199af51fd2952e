package sealing

import (
	"github.com/signet-kms/signet/seal"
)

// SealStatus is the public status of the seal.
type SealStatus struct {
	Type        string // "shamir", or the auto-unseal provider: "transit" or "exec"
	Initialized bool
	Sealed      bool
	Threshold   int
	Shares      int
	Progress    int
	Given       []int  // numbers of the shares that Progress counts; must not be modified
	Nonce       string // identifies the unseal in progress
	ClusterName string // empty while the node is sealed
	ClusterID   string
	Version     string
	Recovery    bool   // the cluster uses auto-unseal, so the shares are recovery shares
	Migration   bool   // the configured seals are not the ones that currently protect the root key
	Waiting     string // why the node is still waiting for auto-unseal; empty if it is not waiting
}

// SealStatus returns the status of the seal. It needs no token and does not block.
func (s *Service) SealStatus() SealStatus {
	st := SealStatus{Type: s.sealType(), Sealed: true, Version: s.cfg.Version}
	st.Recovery = st.Type != seal.TypeShamir
	record := s.machine.SharesRecord()
	if record == nil {
		st.Initialized = s.replica.Initialized()
		return st
	}
	st.Initialized, st.Threshold, st.Shares, st.ClusterID = true, record.Threshold, record.Shares, record.ClusterID
	if p := s.progress.Load(); p != nil && p.Generation == record.Generation {
		st.Progress, st.Given, st.Nonce = p.Submitted, p.given, p.Nonce
	}
	if v := s.replica.View(); v != nil && !s.Sealed() {
		st.Sealed, st.ClusterName = false, v.Cluster.Name
	} else {
		st.Waiting = s.autoUnseal.text()
		if st.Waiting == "" && s.machine.MissedRekey() {
			st.Waiting = s.missedRekeyReason()
		}
	}
	st.Migration = s.migrationDue(s.machine.NewestRecord())
	return st
}

// Sealed reports whether the node is sealed. A node that has decrypted its state still rejects
// requests as sealed until its unseal is on record, so it must not claim to be unsealed before then.
func (s *Service) Sealed() bool {
	return s.replica.View() == nil || s.opening.Load() && s.replica.ServingPeriod.Load() == 0
}

// migrationDue reports whether a seal migration is needed: the configured seals differ from those
// that wrap the root key in the seal record r.
func (s *Service) migrationDue(r *seal.Record) bool {
	if r == nil {
		return false
	}
	for _, w := range s.cfg.Seals {
		if _, ok := r.WrappedBy(w); !ok {
			return true
		}
	}
	return len(r.Wrappings) != len(s.cfg.Seals)
}

// sealType returns the seal type from the seal record or, before init, from the configuration.
func (s *Service) sealType() string {
	switch record := s.machine.NewestRecord(); {
	case record != nil:
		return record.Type
	case len(s.cfg.Seals) > 0:
		return s.cfg.Seals[0].Type()
	}
	return seal.TypeShamir
}
