//go:build !unix

package client

// openFlags are needed on unix only.
const openFlags = 0

// othersModes is 0 because Windows has no permission bits. A file in the user's home directory is
// assumed to be private.
const othersModes = 0
