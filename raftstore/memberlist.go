package raftstore

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
)

// Values of Member.Suffrage.
const (
	Voter   = "voter"   // votes, can be elected and counts toward the quorum
	Replica = "replica" // replicates and serves but does not vote
)

// MaxMembers limits the size of a MemberList, including replicas and removed members.
const MaxMembers = 256

// Member is one node in a MemberList. It holds no secrets.
type Member struct {
	NodeID      string `json:"node_id"`
	Incarnation string `json:"incarnation"` // random id that changes when the node's data directory is wiped
	TLSKey      []byte `json:"tls_key"`     // the node's public key, as DER SubjectPublicKeyInfo (RFC 5280, section 4.1)
	Address     string `json:"address"`     // host:port of the cluster port; "" for a node without one
	APIAddress  string `json:"api_address,omitempty"`
	Suffrage    string `json:"suffrage"` // the role last requested for the node: Voter or Replica
	Removed     bool   `json:"removed"`  // if true, the node may not connect until it is wiped and joins again

	// Rejoined is when the node took the place of a removed one with its id, in Unix nanoseconds, or 0.
	// It needs feature level 7.
	Rejoined int64 `json:"rejoined,omitempty"`
	// RejoinIndex is a log index after that removal, or 0. The node starts no election with a shorter log.
	// It needs feature level 9.
	RejoinIndex uint64 `json:"rejoin_index,omitempty"`
	// Awaited marks a node that was removed only for its silence, and whose successor a standing join token
	// admits. It needs feature level 9.
	Awaited bool `json:"awaited,omitempty"`
}

// MemberList is the cluster's member list. It is committed to the log and also stored in a file,
// because a starting node must know its peers before it can replicate from them. This package
// trusts the list, so the caller must verify that it is authentic.
type MemberList struct {
	ClusterID string   `json:"cluster_id"`
	Epoch     uint64   `json:"epoch"`   // incremented by each quorum recovery: see Recovery
	Version   uint64   `json:"version"` // incremented by every change
	CA        []byte   `json:"ca"`      // DER certificate of the cluster's CA; empty if no peers yet
	Members   []Member `json:"members"`

	Level uint64 `json:"level,omitempty"` // feature level that every member must support
}

// ParseMemberList decodes and validates the output of Marshal. Releases before 0.4.0 wrote a bare
// array of members, which is read as a list with Version 0.
func ParseMemberList(b []byte) (*MemberList, error) {
	r := &MemberList{}
	var err error
	if bytes.HasPrefix(b, []byte("[")) {
		err = strictJSON(b, &r.Members)
	} else {
		err = strictJSON(b, r)
	}
	if err != nil {
		return nil, fmt.Errorf("member list: %w", err)
	}
	return r, r.check()
}

func strictJSON(b []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		return err
	}
	if d.More() {
		return errors.New("trailing data")
	}
	return nil
}

// Marshal validates r and encodes it deterministically.
func (r *MemberList) Marshal() ([]byte, error) {
	if err := r.check(); err != nil {
		return nil, err
	}
	return json.Marshal(r)
}

func (r *MemberList) check() error {
	if len(r.Members) > MaxMembers {
		return fmt.Errorf("member list: %d members exceed the limit of %d", len(r.Members), MaxMembers)
	}
	seen := map[string]bool{}
	for _, m := range r.Members {
		switch {
		case !validID(m.NodeID):
			return fmt.Errorf("member list: %q is not a valid node ID", m.NodeID)
		case seen[m.NodeID]:
			return fmt.Errorf("member list: node %s is listed twice", m.NodeID)
		case m.Suffrage != Voter && m.Suffrage != Replica:
			return fmt.Errorf("member list: node %s has the role %q, which is neither voter nor replica",
				m.NodeID, m.Suffrage)
		case len(m.TLSKey) == 0:
			return fmt.Errorf("member list: node %s has no TLS key", m.NodeID)
		}
		seen[m.NodeID] = true
	}
	if len(r.CA) != 0 {
		if _, err := x509.ParseCertificate(r.CA); err != nil {
			return fmt.Errorf("member list: invalid CA certificate: %w", err)
		}
	}
	return nil
}

// CheckLevel returns ErrLevel if an encoded MemberList is too new for this build. The known argument is the build's highest
// feature level. Only the list's level field is decoded, because a newer build may write fields that ParseMemberList
// rejects.
func CheckLevel(memberList []byte, known uint64) error {
	var r struct {
		Level uint64 `json:"level"`
	}
	_ = json.Unmarshal(memberList, &r) // ignore malformed input here; ParseMemberList reports it
	return checkLevel(r.Level, known)
}

func checkLevel(level, known uint64) error {
	if level <= known {
		return nil
	}
	return fmt.Errorf("%w (the cluster is at feature level %d, but this release supports only levels up to %d)",
		ErrLevel, level, known)
}

// Member returns the member with the given id, even a removed one, or nil.
func (r *MemberList) Member(id string) *Member {
	if r == nil {
		return nil
	}
	if i := slices.IndexFunc(r.Members, func(m Member) bool { return m.NodeID == id }); i >= 0 {
		return &r.Members[i]
	}
	return nil
}

// With returns the next version of the list, with m added. Any existing member with the same id is replaced.
func (r *MemberList) With(m Member) *MemberList {
	next := *r
	next.Version++
	next.Members = slices.Clone(r.Members)
	if i := slices.IndexFunc(next.Members, func(o Member) bool { return o.NodeID == m.NodeID }); i >= 0 {
		next.Members[i] = m
	} else {
		next.Members = append(next.Members, m)
	}
	return &next
}

// CheckAddress returns an error unless address is a host:port that other nodes could dial.
func CheckAddress(address string) error {
	host, port, err := net.SplitHostPort(address)
	switch {
	case err != nil || host == "" || port == "" || port == "0" || strings.ContainsAny(address, "/ @"):
		return fmt.Errorf("%q is not a valid cluster address: use host:port", address)
	case net.ParseIP(host) != nil && net.ParseIP(host).IsUnspecified():
		return fmt.Errorf("%q is a wildcard address: use the address at which other nodes reach this one", address)
	}
	return nil
}
