package service

import (
	"net"
	"os"
)

// Notify sends state to systemd, as in sd_notify(3). It does nothing unless NOTIFY_SOCKET is set.
func Notify(state string) error {
	address := os.Getenv("NOTIFY_SOCKET") // a leading "@" means an abstract socket, which package net handles
	if address == "" {
		return nil
	}
	conn, err := net.Dial("unixgram", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = conn.Write([]byte(state))
	return err
}
