// Package deviceserver is the program's side of the protocol between a node and a device. It has what the serve
// commands of signet-seal-pkcs11 and signet-seal-cloud share: the messages, and the loop that responds to them.
//
// It knows no kind of device. It is a module without dependencies, so that neither program depends on the server's.
//
// A program responds only on the socket that the server passed to it, and exits when that socket closes.
//
// Start with [Serve]. kms/internal/device/protocol.go documents the messages, and failure.go beside it the causes.
package deviceserver
