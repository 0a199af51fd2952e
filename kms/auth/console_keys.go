package auth

import (
	"strings"

	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

const maxGrantedKeys = 100

// grantedKeys lists the keys that the caller can read or use, and that the given policies name. It never expands a
// wildcard, because that would list keys for a caller who lacks the list capability.
func grantedKeys(c *node.Call, policyNames []string) (keys []wire.GrantedKey) {
	policies, _, err := access.ParsePolicies(c.View.State, policyNames)
	if err != nil {
		return nil
	}

	seen := map[string]bool{}
	for _, p := range policies {
		for _, pattern := range p.Paths() {
			mount, name, exists := keyInPattern(c, pattern)
			if !exists || seen[mount+"/"+name] {
				continue
			}
			seen[mount+"/"+name] = true

			if operations := allowedKeyOperations(c, mount, name); len(operations) > 0 {
				keys = append(keys, wire.GrantedKey{Mount: mount, Name: name, Operations: operations})
			}
			if len(keys) == maxGrantedKeys {
				return keys
			}
		}
	}
	return keys
}

// keyInPattern finds the transit key in a pattern such as "transit/sign/web" or "transit/sign/web/*".
func keyInPattern(c *node.Call, pattern string) (mount, name string, exists bool) {
	mount, rest, isTransit := mountpath.CutTransit(pattern)
	segments := strings.Split(rest, "/")
	m := c.View.Mounts().At(mount + "/")
	if !isTransit || len(segments) < 2 || m == nil {
		return "", "", false
	}

	k := c.View.Key(m.UUID, segments[1])
	return mount, segments[1], k != nil && k.Deleted == 0 && k.Issuer == ""
}

func allowedKeyOperations(c *node.Call, mount, name string) (operations []string) {
	if c.Caller.Allow(mount+"/keys/"+name, policy.Read) {
		operations = append(operations, "read")
	}
	for _, verb := range []string{"sign", "verify", "encrypt", "decrypt", "rewrap", "hmac"} {
		if c.Caller.Allow(mount+"/"+verb+"/"+name, policy.Update) {
			operations = append(operations, verb)
		}
	}
	return operations
}
