// Package service has what Signet's long-running programs share: private Unix sockets, an AppRole login from files
// that can be replaced, and notifications for systemd.
package service
