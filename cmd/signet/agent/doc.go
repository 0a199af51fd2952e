// Package agent serves keys in Signet to local programs, through the ssh-agent protocol and through the protocol of
// the PKCS #11 module in cmd/signet-pkcs11. On the module's socket, it also signs for signet-gpg (openpgp.go).
//
// It never has a private key, and it never decides whether a key may sign. Each signature is a request to the cluster,
// which checks the policy and the key's state, and writes the audit record.
//
// A tool keeps the public key that it has read. An SSH key or a PKCS #11 handle therefore always means the same key
// version, even after the key is rotated or the agent is restarted.
//
// Start reading at agent.go. cmd/signet-pkcs11/DESIGN.md explains the trade-offs.
package agent
