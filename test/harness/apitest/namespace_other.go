//go:build !linux

package apitest

import (
	"errors"
	"os"
)

// newNamespace fails, because only Linux has network namespaces.
func newNamespace() (*os.File, error) {
	return nil, errors.New("network namespaces require Linux")
}

func inNamespace(_ *os.File, do func() error) error { return do() }
