// Package clusterca is the certificate authority for connections between nodes. It signs only the
// certificates of cluster members. The CA key is stored in the encrypted state. Only this package
// parses the key, and it does so afresh for each signature.
package clusterca
