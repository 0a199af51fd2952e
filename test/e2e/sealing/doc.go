// Package sealing tests the seal on real daemons: unsealing, auto-unseal, seal migration, rekeying, and root
// token generation. It has only tests.
package sealing
