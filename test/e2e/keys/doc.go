// Package keys tests transit keys on real daemons: algorithms, key versions, imported keys, and compatibility
// with Vault. It has only tests.
package keys
