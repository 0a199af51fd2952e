//go:build !(libcrypto && cgo && linux)

package libcrypto

import (
	"crypto/ecdsa"
	"crypto/rsa"
)

// Version returns "" and no error, because this build never loads the library.
func Version() (string, error) { return "", nil }

// Open returns nil, because this build never loads the library.
func Open(*rsa.PrivateKey) Key { return nil }

// OpenEC returns nil, because this build never loads the library.
func OpenEC(*ecdsa.PrivateKey) ECKey { return nil }
