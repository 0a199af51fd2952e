// Package deployment tests what is deployed around the server, on real daemons: signet-seal-cloud
// with moto as AWS KMS, signet-seal-pkcs11 with SoftHSM, and the Helm chart with kube-apiserver. It
// has only tests.
package deployment
