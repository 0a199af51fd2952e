package sealing

import (
	"github.com/signet-kms/signet/seal"
)

// SealStatus is what everybody may know of the seal.
type SealStatus struct {
	Type        string // "shamir", or who holds the root key beside the shares: "transit", "exec"
	Initialized bool
	Sealed      bool
	Threshold   int
	Shares      int
	Progress    int
	Nonce       string // of the unseal under way
	ClusterName string // known once unsealed
	ClusterID   string
	Version     string
	Recovery    bool   // the shares are recovery shares: somebody else can unseal the node too
	Migration   bool   // the record is wrapped by others than the configured seals
	Waiting     string // why the node did not unseal by itself yet; "" if it did, or cannot
}

// SealStatus reports the seal; it needs no token, and waits for nothing.
func (s *Service) SealStatus() SealStatus {
	st := SealStatus{Type: s.sealType(), Sealed: true, Version: s.cfg.Version}
	st.Recovery = st.Type != seal.TypeShamir
	record := s.machine.SealRecord()
	if record == nil {
		st.Initialized = s.replica.Initialized()
		return st
	}
	st.Initialized, st.Threshold, st.Shares, st.ClusterID = true, record.Threshold, record.Shares, record.ClusterID
	if p := s.progress.Load(); p != nil {
		st.Progress, st.Nonce = p.Submitted, p.Nonce
	}
	if v := s.replica.View(); v != nil {
		st.Sealed, st.ClusterName = false, v.Cluster.Name
	} else {
		st.Waiting = s.waiting.text()
	}
	st.Migration = s.migrationDue(s.machine.NewestRecord())
	return st
}

// Sealed says whether the node holds no keys.
func (s *Service) Sealed() bool { return s.replica.View() == nil }
