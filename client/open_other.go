//go:build !unix

package client

// openFlags is 0 because only Unix needs extra flags to open the token file.
const openFlags = 0

// othersModes is 0 because Windows has no permission bits. A file in the user's home directory is
// assumed to be private.
const othersModes = 0
