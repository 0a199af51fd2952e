package stored

import "encoding/binary"

// TimePath returns a key for a time-ordered index: the timestamp in 8 big-endian bytes, followed by
// key.
func TimePath(at int64, key []byte) []byte {
	return append(binary.BigEndian.AppendUint64(make([]byte, 0, 8+len(key)), uint64(at)), key...)
}

// PathTime returns the time in a key made by TimePath.
func PathTime(indexKey []byte) int64 { return int64(binary.BigEndian.Uint64(indexKey)) }

// AppendKeyPath appends to dst the path under which the state stores a Key: the mount UUID, a slash
// and the name.
func AppendKeyPath(dst []byte, mount, name string) []byte {
	dst = append(dst, mount...)
	dst = append(dst, '/')
	return append(dst, name...)
}

// AppendVersionPath appends to dst the path under which the state stores a KeyVersion. A zero byte
// follows the name, so that a prefix search for key "a" does not match key "ab". Names cannot
// contain that byte.
func AppendVersionPath(dst []byte, mount, name string, number uint32) []byte {
	dst = append(AppendKeyPath(dst, mount, name), 0)
	return binary.BigEndian.AppendUint32(dst, number)
}

// OncePath returns the path under which the state stores a OnceRecord.
func OncePath(caller string, key []byte) []byte {
	return append(append([]byte(caller), 0), key...)
}

// SecretPath returns the path under which the state stores a SecretID. A zero byte follows the role
// name, so that a prefix search for role "a" does not match role "ab". Names cannot contain that
// byte.
func SecretPath(role string, hash []byte) []byte {
	path := make([]byte, 0, len(role)+1+len(hash))
	return append(append(append(path, role...), 0), hash...)
}

// ProfilePath returns the path under which the state stores a Profile. The path is unambiguous
// because names cannot contain a slash.
func ProfilePath(issuer, name string) []byte { return []byte(issuer + "/" + name) }
