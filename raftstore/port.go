package raftstore

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// port is the cluster port: one listener that carries raft RPCs and peer requests, distinguished by
// ALPN. Peers are authenticated in the TLS handshake, before any application data is read.
type port struct {
	log        hclog.Logger
	dir        *dataDir
	identity   Identity
	listener   net.Listener
	raft       chan net.Conn    // accepted raft connections
	peers      chan net.Conn    // accepted connections that carry peer requests
	handshakes handshakeLimiter // incoming handshakes in progress
	refusals   refusals         // tracks which peers accept or refuse our certificate
	raftDials  sync.Map         // the set of *pendingDial

	closing chan struct{}
	ctx     context.Context // canceled when the port closes
	cancel  context.CancelFunc
	once    sync.Once
	done    sync.WaitGroup

	mu         sync.Mutex // guards the fields below
	memberList *MemberList
	cert       *tls.Certificate
	detours    map[string]detour     // node ID → where it responds instead of at its listed address
	conns      map[*peerConn]*Member // open connection → the peer's member list entry at handshake time
}

const handshakeTimeout = 5 * time.Second

// openPort loads the stored member list and certificate, and starts listening.
func openPort(o Options, d *dataDir, id Identity, log hclog.Logger) (*port, error) {
	p := &port{
		log: log.Named("peers"), dir: d, identity: id,
		raft: make(chan net.Conn), peers: make(chan net.Conn),
		closing: make(chan struct{}), conns: map[*peerConn]*Member{}, detours: map[string]detour{},
	}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	if err := p.load(o.Level); err != nil {
		return nil, err
	}
	var err error
	if p.listener, err = net.Listen("tcp", o.Listen); err != nil {
		return nil, fmt.Errorf("can't listen on the cluster port: %w", err)
	}
	p.done.Go(p.accept)
	return p, nil
}

// load reads the stored member list and certificate, if any. The argument is the highest supported
// feature level.
func (p *port) load(level uint64) error {
	memberList, err := readMemberList(p.dir, level)
	if err != nil {
		return err
	}
	p.memberList = memberList
	der, err := os.ReadFile(p.dir.file(nodeCertFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	p.cert, err = p.dir.nodeCertificate(der)
	return err
}

// readMemberList returns the stored member list, or nil if there is none. Errors: ErrLevel if the
// list needs a higher feature level than the given one, ErrIdentity, file system errors.
func readMemberList(d *dataDir, level uint64) (*MemberList, error) {
	b, err := os.ReadFile(d.file(memberListFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if err := CheckLevel(b, level); err != nil {
		return nil, fmt.Errorf("%s: %w", d.file(memberListFile), err)
	}
	memberList, err := ParseMemberList(b)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrIdentity, d.file(memberListFile), err)
	}
	return memberList, nil
}

func (p *port) credentials() (*MemberList, *tls.Certificate) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.memberList, p.cert
}

// setMemberList installs a new member list and disconnects nodes that are no longer in it.
func (p *port) setMemberList(r *MemberList) {
	p.mu.Lock()
	p.memberList = r
	p.dropOutdatedDetours()
	var gone []net.Conn
	for conn, was := range p.conns {
		if m := r.Member(was.NodeID); m == nil || m.Removed || m.Incarnation != was.Incarnation || !bytes.Equal(m.TLSKey, was.TLSKey) {
			p.log.Debug("disconnecting a node that is no longer in the cluster", "node", was.NodeID)
			gone = append(gone, conn)
		}
	}
	p.mu.Unlock()
	for _, conn := range gone { // close outside the lock, because Close takes p.mu
		_ = conn.Close()
	}
}

func (p *port) setCertificate(own *tls.Certificate) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cert = own
}

func (p *port) accept() {
	for {
		conn, err := p.listener.Accept()
		if err != nil {
			select {
			case <-p.closing:
				return
			case <-time.After(100 * time.Millisecond): // pause before retrying; file descriptors may have run out
				continue
			}
		}
		p.handshakes.begin(conn)
		p.done.Go(func() { p.handshake(conn) })
	}
}

// handshake authenticates an accepted connection and dispatches it by protocol.
func (p *port) handshake(conn net.Conn) {
	defer p.handshakes.end(conn)
	config, err := p.tlsConfig("", alpnRaft, alpnPeer)
	if err != nil {
		_ = conn.Close()
		return
	}
	ctx, cancel := context.WithTimeout(p.ctx, handshakeTimeout)
	defer cancel()
	tlsConn := tls.Server(timed(conn), config)
	err = tlsConn.HandshakeContext(ctx)
	p.handshakes.end(conn)
	if err != nil {
		p.log.Debug("rejected a connection on the cluster port", "remote", conn.RemoteAddr(), "error", err)
		_ = conn.Close()
		return
	}
	to := p.peers
	switch tlsConn.ConnectionState().NegotiatedProtocol {
	case alpnRaft:
		to = p.raft
	case alpnPeer:
	default:
		_ = tlsConn.Close()
		return
	}
	tracked, ok := p.track(tlsConn, false)
	if !ok {
		_ = tlsConn.Close()
		return
	}
	select {
	case to <- tracked:
	case <-p.closing:
		_ = tracked.Close()
	case <-ctx.Done():
		_ = tracked.Close()
	}
}

// peerConn is a connection to an authenticated member.
type peerConn struct {
	*tls.Conn
	port        *port
	tcp         *timedConn // the connection below TLS
	id          string
	address     string // the peer's listed address when this node dialed it, or ""
	kind        connKind
	requests    int         // number of peer requests that use the connection; guarded by port.mu
	verdictSeen atomic.Bool // true once we know whether the peer accepted our certificate
}

func (c *peerConn) Close() error {
	c.port.mu.Lock()
	delete(c.port.conns, c)
	c.port.mu.Unlock()
	return c.Conn.Close()
}

// track registers a connection until it is closed. It fails if the peer was removed or its key
// changed during the handshake.
func (p *port) track(conn *tls.Conn, dialed bool) (*peerConn, bool) {
	c := &peerConn{Conn: conn, port: p, tcp: conn.NetConn().(*timedConn), id: peerOf(conn)}
	c.kind = connKind{conn.ConnectionState().NegotiatedProtocol, dialed}
	shown := conn.ConnectionState().PeerCertificates[0].RawSubjectPublicKeyInfo
	p.mu.Lock()
	defer p.mu.Unlock()
	m := p.memberList.Member(c.id)
	if m == nil || m.Removed || !bytes.Equal(m.TLSKey, shown) {
		return nil, false
	}
	p.conns[c] = m
	return c, true
}

// dial connects to a member. It fails for unknown and removed nodes.
func (p *port) dial(ctx context.Context, id, protocol string) (net.Conn, error) {
	memberList, _ := p.credentials()
	m := memberList.Member(id)
	switch {
	case memberList == nil:
		return nil, errNoMemberList
	case m == nil || m.Removed:
		return nil, fmt.Errorf("node %q is not a member of the cluster", id)
	case m.Address == "":
		return nil, fmt.Errorf("node %q has no cluster port", id)
	}

	d, ok := p.detourTo(m)
	if !ok {
		return p.dialAt(ctx, m, m.Address, protocol)
	}

	conn, err := p.dialAt(ctx, m, d.actual, protocol)
	if err != nil && !errors.Is(err, context.Canceled) {
		p.dropDetour(id, d)
	}
	return conn, err
}

// dialAt connects to address, and fails unless the node there proves that it is the given member.
func (p *port) dialAt(ctx context.Context, m *Member, address, protocol string) (net.Conn, error) {
	id := m.NodeID
	config, err := p.tlsConfig(id, protocol)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	defer context.AfterFunc(p.ctx, cancel)()
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	if tcp, ok := conn.(*net.TCPConn); ok && protocol == alpnPeer {
		// Discard unsent data when the connection is closed, as it is when a request times out. By
		// default the kernel keeps retransmitting for minutes. A write already reported as "outcome
		// unknown" could then arrive when the network recovers, and overwrite later writes. Only
		// the requesting side needs this.
		if err := tcp.SetLinger(0); err != nil {
			_ = conn.Close()
			return nil, err
		}
	}
	tlsConn := tls.Client(timed(conn), config)
	if err := tlsConn.HandshakeContext(ctx); err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("%w with node %s: %w", errHandshake, id, err)
	}
	if tlsConn.ConnectionState().NegotiatedProtocol != protocol {
		_ = tlsConn.Close()
		return nil, fmt.Errorf("node %s doesn't support the protocol %s", id, protocol)
	}
	tracked, ok := p.track(tlsConn, true)
	if !ok {
		_ = tlsConn.Close()
		return nil, fmt.Errorf("node %q is no longer a member of the cluster", id)
	}
	tracked.address = m.Address
	return tracked, nil
}

// close closes the listener and all connections.
func (p *port) close() {
	p.once.Do(func() {
		close(p.closing)
		p.cancel()
		_ = p.listener.Close()
		p.mu.Lock()
		open := make([]net.Conn, 0, len(p.conns))
		for c := range p.conns {
			open = append(open, c)
		}
		p.mu.Unlock()
		for _, c := range open {
			_ = c.Close()
		}
		p.done.Wait()
	})
}

// streams adapts the port to raft.StreamLayer. Raft addresses are node ids; network addresses are
// kept only in the member list, so they can change.
type streams struct{ *port }

type nodeAddr string

func (nodeAddr) Network() string  { return "signet" }
func (a nodeAddr) String() string { return string(a) }

func (s streams) Accept() (net.Conn, error) { return acceptFrom(s.port, s.raft) }
func (s streams) Addr() net.Addr            { return nodeAddr(s.identity.NodeID) }
func (s streams) Close() error              { return nil } // does nothing, because the Store closes the port itself

func (s streams) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	pending := &pendingDial{string(address), time.Now(), cancel}
	s.raftDials.Store(pending, nil)
	defer s.raftDials.Delete(pending)
	return s.dial(ctx, string(address), alpnRaft)
}

// ServerAddr implements raft.ServerAddressProvider.
func (s streams) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	return raft.ServerAddress(id), nil
}

func acceptFrom(p *port, from <-chan net.Conn) (net.Conn, error) {
	select {
	case c := <-from:
		return c, nil
	case <-p.closing:
		return nil, net.ErrClosed
	}
}
