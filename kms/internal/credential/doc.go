// Package credential defines the formats of service tokens and AppRole secret ids, and generates,
// validates and hashes them. Only the hashes are ever stored.
package credential
