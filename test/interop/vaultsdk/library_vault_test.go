//go:build !openbao

package vaultsdk

import (
	"github.com/hashicorp/vault/sdk/helper/keysutil"
	"github.com/hashicorp/vault/sdk/logical"
)

const library = "vault"

type (
	policy        = keysutil.Policy
	policyRequest = keysutil.PolicyRequest
	storage       = logical.InmemStorage
)

const (
	sha256Hash = keysutil.HashTypeSHA2256
	asn1Format = keysutil.MarshalingTypeASN1
)

func newLockManager() (*keysutil.LockManager, error) { return keysutil.NewLockManager(true, 0) }

func keyTypes() map[string]keysutil.KeyType {
	return map[string]keysutil.KeyType{
		"aes128-gcm96":      keysutil.KeyType_AES128_GCM96,
		"aes256-gcm96":      keysutil.KeyType_AES256_GCM96,
		"chacha20-poly1305": keysutil.KeyType_ChaCha20_Poly1305,
		"ecdsa-p256":        keysutil.KeyType_ECDSA_P256,
		"ecdsa-p384":        keysutil.KeyType_ECDSA_P384,
		"ecdsa-p521":        keysutil.KeyType_ECDSA_P521,
		"ed25519":           keysutil.KeyType_ED25519,
		"rsa-2048":          keysutil.KeyType_RSA2048,
		"rsa-3072":          keysutil.KeyType_RSA3072,
		"rsa-4096":          keysutil.KeyType_RSA4096,
		"hmac":              keysutil.KeyType_HMAC,
	}
}
