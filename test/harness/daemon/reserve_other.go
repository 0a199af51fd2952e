//go:build !linux

package daemon

import (
	"fmt"
	"net"
	"sync"
)

// The range of ports to reserve. It is below the ports that macOS and Windows assign automatically.
const (
	firstPort = 20000
	lastPort  = 32000
)

// claims keeps the sockets of reserved ports as its keys, so that the garbage collector doesn't close them.
var claims sync.Map

// reservePorts reserves n consecutive ports and returns the first.
//
// Only Linux lets a server listen on a TCP port to which another socket is bound. Elsewhere, a test process claims a
// TCP port by binding the UDP port with the same number, and the other test processes respect that claim.
func reservePorts(n int) (int, error) {
	first := firstPort
	for port := firstPort; port <= lastPort; port++ {
		if !claimPort(port) {
			first = port + 1
		} else if port-first+1 == n {
			return first, nil
		}
	}
	return 0, fmt.Errorf("there are no %d consecutive free ports between %d and %d", n, firstPort, lastPort)
}

// claimPort claims a port, and reports whether a server can listen on it.
func claimPort(port int) bool {
	address := fmt.Sprintf("127.0.0.1:%d", port)
	claim, err := net.ListenPacket("udp", address)
	if err != nil {
		return false
	}
	claims.Store(claim, nil)

	listener, err := net.Listen("tcp", address)
	if err != nil {
		return false
	}
	return listener.Close() == nil
}
