// Package vaultsdk tests that key backups made by Vault's own code restore into Signet, and that
// the ciphertexts, signatures and HMACs of that code stay valid. With the build tag "openbao" it
// uses OpenBao's code.
//
// It is a module of its own because the two SDKs take a minute to compile. scripts/test runs it only
// with --long. Other runs restore the backups in kms/transit/testdata, which these commands write:
//
//	go test . -update
//	go test . -update -tags openbao
package vaultsdk
