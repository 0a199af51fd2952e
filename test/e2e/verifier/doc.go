// Package verifier tests client/verify beside a real node: both must give the same verdict and reason on the
// same token. It has only tests. Those with a misbehaving issuer or a fake clock are in client/verify.
package verifier
