// Package devicetest simulates an HSM and its program inside a test's process, so that quick tests need neither cgo
// nor SoftHSM. It speaks the real protocol, and can inject faults. For a whole node, use kmstest.NewNodeWithDevice.
package devicetest
