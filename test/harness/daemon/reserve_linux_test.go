package daemon

import (
	"errors"
	"fmt"
	"net"
	"syscall"
	"testing"
)

func TestConsecutivePortsAreReservedOnce(t *testing.T) {
	t.Parallel()
	first := PortsForTest(t, 6)
	for port := first; port < first+6; port++ {
		if _, err := reservePort(port); !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("a second reservation of port %d: %v", port, err)
		}
		l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
		if err != nil {
			t.Fatal(err)
		}
		_ = l.Close()
	}
}
