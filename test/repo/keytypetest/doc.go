// Package keytypetest compares the declared key types with the lists that the SDK, the CLI, and the manual keep,
// because those can't import the server's declarations. It contains only tests.
package keytypetest
