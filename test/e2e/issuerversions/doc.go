// Package issuerversions tests the versions of issuers' keys on real daemons: rotation to another algorithm,
// and the life of an outbound issuer. It has only tests.
package issuerversions
