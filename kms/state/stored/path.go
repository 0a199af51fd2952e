package stored

import "encoding/binary"

// TimePath returns the tree key for an index ordered by time: 8 bytes of time, then key.
func TimePath(at int64, key []byte) []byte {
	return append(binary.BigEndian.AppendUint64(make([]byte, 0, 8+len(key)), uint64(at)), key...)
}

// PathTime returns the time in a key made by TimePath.
func PathTime(indexKey []byte) int64 { return int64(binary.BigEndian.Uint64(indexKey)) }

// AppendKeyPath appends a key's tree key to dst: the mount UUID, a slash and the name.
func AppendKeyPath(dst []byte, mount, name string) []byte {
	dst = append(dst, mount...)
	dst = append(dst, '/')
	return append(dst, name...)
}

// AppendVersionPath appends a key version's tree key to dst. A zero byte follows the name, so that
// a prefix search for key "a" does not match key "ab". Names cannot contain that byte.
func AppendVersionPath(dst []byte, mount, name string, number uint32) []byte {
	dst = append(AppendKeyPath(dst, mount, name), 0)
	return binary.BigEndian.AppendUint32(dst, number)
}

// OncePath returns an idempotency record's tree key.
func OncePath(caller string, key []byte) []byte {
	return append(append([]byte(caller), 0), key...)
}

// SecretPath returns a secret ID's tree key. A zero byte follows the role name, so that a prefix
// search for role "a" does not match role "ab". Names cannot contain that byte.
func SecretPath(role string, hash []byte) []byte {
	path := make([]byte, 0, len(role)+1+len(hash))
	return append(append(append(path, role...), 0), hash...)
}

// ProfilePath returns a profile's tree key. Names cannot contain a slash.
func ProfilePath(issuer, name string) []byte { return []byte(issuer + "/" + name) }
