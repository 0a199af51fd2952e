// Package signingtools tests "signet agent" and its PKCS #11 module with real daemons and unmodified tools. It has only
// tests.
package signingtools
