// Package deployment tests what is deployed around the server, on real daemons: signet-seal-cloud
// with moto as AWS KMS, and signet-seal-pkcs11 with SoftHSM. It has only tests.
package deployment
