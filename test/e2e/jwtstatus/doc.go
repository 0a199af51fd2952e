// Package jwtstatus tests jwt/status on real daemons, with tokens that are signed outside by a copy of
// an issuer's key. It has only tests.
package jwtstatus
