//go:build libcrypto && cgo && linux

package libcrypto

import (
	"cmp"
	"crypto/fips140"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
)

const (
	libraryFile = "libcrypto.so.3"
	// oldestVersion is 3.0.8 as an OPENSSL_VERSION_NUMBER. Earlier releases have a timing oracle in
	// RSA decryption (CVE-2022-4304).
	oldestVersion = 0x30000080
)

// library is the loaded libcrypto.
type library struct {
	version string
	keys    atomic.Int64 // keys in libcrypto's memory
}

// loaded returns the process's one library, or the reason why it is not used.
var loaded = sync.OnceValues(func() (*library, error) { return load(libraryFile, oldestVersion) })

func load(file string, oldest uint32) (*library, error) {
	if off, err := wire.ParseBool(cmp.Or(savedtext.Getenv(DisableVariable), "false")); off || err != nil {
		return nil, errors.New(DisableVariable + " is set")
	}
	if fips140.Enabled() {
		return nil, errors.New("FIPS 140-3 mode is on, and libcrypto is outside Go's module")
	}
	version, err := openLibrary(file, oldest)
	if err != nil {
		return nil, err
	}
	l := &library{version: version}
	if err := l.selfTest(); err != nil {
		return nil, fmt.Errorf("%s failed the self-test: %w", version, err)
	}
	return l, nil
}

// Version loads the library and returns its version, such as "OpenSSL 3.0.19", or the reason why
// crypto/rsa is used instead.
func Version() (string, error) {
	l, err := loaded()
	if err != nil {
		return "", err
	}
	return l.version, nil
}

// LiveKeys returns the number of keys in libcrypto's memory.
func LiveKeys() int {
	l, err := loaded()
	if err != nil {
		return 0
	}
	return int(l.keys.Load())
}
