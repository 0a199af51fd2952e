// Package ship delivers a node's audit log to sinks: syslog, HTTP receivers, a file or stdout. A
// sink is a goroutine and a cursor file over the segments that are on disk anyway.
//
// It never runs on a request's path, keeps no queue, and needs no key, so it works while the node
// is sealed. Sinks come from the configuration file. Only a development node also takes them from
// the API, as audit devices that end with the process (kms/mount).
//
// A cursor passes a record only after the receiver has confirmed it, or after its loss has been
// written to the audit log. Delivery is at least once and in order.
//
// Start at worker.go, or at kind.go to add a kind of sink. DESIGN.md explains what counts as a confirmation.
package ship
