// Package mountpath finds the mount in an API path. It needs no mount table, because no mount's path
// may contain a word with which an endpoint begins. The audit log and the CLI therefore read
// every path as the server did, even after its mount is gone.
package mountpath

import (
	"errors"
	"fmt"
	"strings"
)

// Paths of the built-in mounts.
const (
	Transit = "transit"
	AppRole = "auth/approle"
	Token   = "auth/token"
)

// MaxLength is the length limit of a mount's path, in bytes.
const MaxLength = 200

// beginsTransit reports whether an endpoint of Vault's transit engine begins with word. It includes
// endpoints that Signet lacks, so that they can be added.
func beginsTransit(word string) bool {
	switch word {
	case "keys", "sign", "verify", "encrypt", "decrypt", "rewrap", "datakey", "datakeys", "derivedkeys", "derive-key", "hmac", "cmac", "hash", "random",
		"export", "byok-export", "backup", "restore", "config", "cache-config", "wrapping_key":
		return true
	}
	return false
}

func beginsAppRole(word string) bool { return word == "login" || word == "role" || word == "tidy" }

// Reserved reports whether the server itself answers the paths that begin with segment.
func Reserved(segment string) bool {
	return segment == "sys" || segment == "auth" || segment == "identity" || segment == "jwt" || segment == "cubbyhole"
}

// CutTransit splits a path below /v1/, such as "team/eu/sign/web", into its mount and the rest
// ("sign/web"). It reports false if the path cannot belong to a transit mount.
func CutTransit(path string) (mount, rest string, ok bool) {
	if first, _, _ := strings.Cut(path, "/"); first == "" || Reserved(first) {
		return "", "", false
	}
	return cut(path, 0, beginsTransit)
}

// CutAppRole is like CutTransit for an AppRole mount. The mount includes "auth/". Other auth
// methods may have the same words, so the path alone does not prove the mount's type.
func CutAppRole(path string) (mount, rest string, ok bool) {
	if !strings.HasPrefix(path, "auth/") || strings.HasPrefix(path, Token+"/") {
		return "", "", false
	}
	return cut(path, len("auth/"), beginsAppRole)
}

// IsLogin reports whether an audit record's operation is the login of an auth method. That is
// "auth/TYPE/login", wherever the method is mounted.
func IsLogin(operation string) bool {
	below, isAuth := strings.CutPrefix(operation, "auth/")
	typ, rest, _ := strings.Cut(below, "/")
	return isAuth && typ != "token" && rest == "login"
}

// cut splits path before the first word that begins an endpoint. The segment at from always belongs
// to the mount.
func cut(path string, from int, begins func(string) bool) (mount, rest string, ok bool) {
	for {
		slash := strings.IndexByte(path[from:], '/')
		if slash < 0 {
			return "", "", false
		}
		from += slash + 1
		if word, _, _ := strings.Cut(path[from:], "/"); begins(word) {
			return path[:from-1], path[from:], true
		}
	}
}

// Check returns an error unless a mount can be created at path, which has no outer slashes. The path
// of an auth method begins with "auth/".
func Check(path string) error {
	below, isAuth := strings.CutPrefix(path, "auth/")
	if len(path) > MaxLength {
		return fmt.Errorf("a mount's path can have at most %d characters", MaxLength)
	}
	segments := strings.Split(below, "/")
	for i, word := range segments {
		switch {
		case !ValidName(word):
			return errors.New("each part of a mount's path must have 1 to 128 characters of a-z, A-Z, 0-9, '.', '_' " +
				"and '-', starting with a letter or a digit")
		case i == 0 && (isAuth && (word == "token" || word == "auth") || !isAuth && Reserved(word)):
			return fmt.Errorf("paths that begin with %s/ are reserved; choose another name", word)
		case i > 0 && (word == "tune" || isAuth && beginsAppRole(word) || !isAuth && beginsTransit(word)):
			return fmt.Errorf("%q is the name of an endpoint, so it can only be the first part of a mount's path; "+
				"write it as in %s-%s", word, segments[i-1], word)
		}
	}
	return nil
}

// ValidName reports whether s matches ^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$, as the names of keys and
// roles and the parts of a mount's path must.
func ValidName(s string) bool {
	if len(s) == 0 || len(s) > 128 {
		return false
	}
	for i := range len(s) {
		switch c := s[i]; {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9':
		case i > 0 && (c == '.' || c == '_' || c == '-'):
		default:
			return false
		}
	}
	return true
}
