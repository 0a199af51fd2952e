package apitest

import "os"

// Host is a machine in a [Network], for a program that the test starts itself.
type Host struct {
	IP string
	w  *Network
	ns *os.File
}

// AddHost adds a machine that can reach all others.
func (w *Network) AddHost() Host {
	w.t.Helper()
	i, ns := w.add()
	return Host{networkHost(i), w, ns}
}

// Do calls f. The sockets and processes that f creates in its own goroutine belong to the host.
func (h Host) Do(f func() error) error { return inNamespace(h.ns, f) }

// Unplug drops all packets to and from the host, permanently.
func (h Host) Unplug() { h.w.ip(h.ns, "link set e0 down") }
