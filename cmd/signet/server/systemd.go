//go:build linux || darwin

package server

import (
	"net"
	"os"

	"github.com/hashicorp/go-hclog"
)

// notifySystemd sends state to systemd, as in sd_notify(3). It does nothing unless NOTIFY_SOCKET is
// set.
func notifySystemd(logger hclog.Logger, state string) {
	address := os.Getenv("NOTIFY_SOCKET") // a leading "@" means an abstract socket, which package net handles
	if address == "" {
		return
	}
	conn, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: address, Net: "unixgram"})
	if err == nil {
		_, err = conn.Write([]byte(state))
		_ = conn.Close()
	}
	if err != nil {
		logger.Warn("could not notify the service manager", "state", state, "error", err)
	}
}
