// Package devicecmd implements "signet device", and what the commands for keys and issuers need for keys that are
// stored in a device, such as an HSM.
//
// It never contacts a device or handles a PIN. Only the nodes do.
//
// A command with any of the adoption flags either adopts a device key or fails, and never creates a software key.
//
// Start reading at [Adoption] in adoption.go.
package devicecmd
