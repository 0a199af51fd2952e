package raftstore

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
)

// ALPN protocols of the cluster port. Peers must also agree on the TLS server name, which holds the
// cluster id and epoch. A quorum recovery advances the epoch, so nodes left out of the recovery
// cannot reconnect.
const (
	alpnRaft = "signet-raft/1" // raft RPCs
	alpnPeer = "signet-peer/1" // peer requests: see CallPeer
)

func (r *MemberList) serverName() string {
	return fmt.Sprintf("e%d.%s.signet", r.Epoch, r.ClusterID)
}

var (
	errNoMemberList = errors.New("this node can't connect to other nodes because it hasn't joined a cluster yet")
	errNoPeerCert   = errors.New("the peer presented no certificate")
)

// tlsConfig returns the configuration for peer connections: TLS 1.3 only, mutual authentication, no resumption. If a node id
// is given, only that peer is accepted.
func (p *port) tlsConfig(wanted string, protocols ...string) (*tls.Config, error) {
	memberList, own := p.credentials()
	if memberList == nil || len(memberList.CA) == 0 || own == nil {
		return nil, errNoMemberList
	}
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		Certificates:           []tls.Certificate{*own},
		ServerName:             memberList.serverName(),
		NextProtos:             protocols,
		ClientAuth:             tls.RequireAnyClientCert,
		InsecureSkipVerify:     true, // certificates name node ids, not hosts, so VerifyConnection checks them
		SessionTicketsDisabled: true,
		VerifyConnection: func(cs tls.ConnectionState) error {
			if cs.ServerName != memberList.serverName() {
				return fmt.Errorf("the peer belongs to a different cluster, or a recovery has separated it from this "+
					"one: %q", cs.ServerName)
			}
			if len(cs.PeerCertificates) == 0 {
				return errNoPeerCert
			}
			id, err := memberList.verify(cs.PeerCertificates[0])
			if err == nil && wanted != "" && id != wanted {
				err = fmt.Errorf("node %s responded at the address of node %s; check the cluster_addr of both nodes",
					id, wanted)
			}
			return err
		},
	}, nil
}

// verify returns the id of the member that cert belongs to. The certificate must be signed by the
// cluster's CA and hold the key listed for that member. Validity dates are ignored: a wrong clock
// must not partition the cluster, and access is revoked through the member list.
func (r *MemberList) verify(cert *x509.Certificate) (id string, err error) {
	id = cert.Subject.CommonName
	m := r.Member(id)
	switch {
	case m == nil:
		return "", fmt.Errorf("node %q is not in the member list", id)
	case m.Removed:
		return "", fmt.Errorf("node %s was removed from the cluster", id)
	case !bytes.Equal(cert.RawSubjectPublicKeyInfo, m.TLSKey):
		return "", fmt.Errorf("node %s presented a key that does not match the member list", id)
	}
	ca, err := x509.ParseCertificate(r.CA)
	if err != nil {
		return "", err
	}
	if err := cert.CheckSignatureFrom(ca); err != nil {
		return "", fmt.Errorf("node %s: its certificate was not signed by this cluster's CA: %w", id, err)
	}
	return id, nil
}

// peerOf returns the peer's node id on a connection that passed verify.
func peerOf(conn *tls.Conn) string {
	return conn.ConnectionState().PeerCertificates[0].Subject.CommonName
}

// CheckCertificate returns an error unless the given certificate was issued by ca for this node's
// id and key.
func (i Identity) CheckCertificate(der, ca []byte) error {
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return fmt.Errorf("this node's cluster certificate is invalid: %w", err)
	}
	m := Member{NodeID: i.NodeID, TLSKey: i.Public, Suffrage: Voter}
	_, err = (&MemberList{CA: ca, Members: []Member{m}}).verify(cert)
	return err
}

func stripPort(hostport string) string { return strings.TrimSuffix(hostport, ":443") }
