package daemon

import "fmt"

// ReserveAddress returns a loopback address that belongs to the caller until its process exits.
// Connections to it are refused, except while a server listens on it.
func ReserveAddress() (string, error) {
	port, err := reservePorts(1)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("127.0.0.1:%d", port), nil
}
