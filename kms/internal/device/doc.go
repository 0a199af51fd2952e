// Package device runs the programs through which a node reaches its signing devices, such as HSMs. Each device has
// one child process from unseal until seal, which the package starts, probes, and replaces.
//
// It never loads a vendor's library, sees a PIN, or creates or deletes a key. It doesn't authorize requests either, so
// only the keyring may call [Sign].
//
// Invariant: a failing device affects only its own keys. Every wait and every queue is bounded, and a PIN that the
// device has rejected isn't tried again.
//
// Start reading at [Sign], then device.supervise and connection.call. health.go decides when to replace a program, and
// protocol.go defines the messages.
package device
