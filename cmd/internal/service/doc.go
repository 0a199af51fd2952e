// Package service has what Signet's long-running programs share: private Unix sockets and notifications for systemd.
package service
