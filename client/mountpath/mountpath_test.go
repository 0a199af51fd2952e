package mountpath

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestPathOutsideTheAPIHasNoMount(t *testing.T) {
	t.Parallel()
	if mount, _, ok := CutTransit("/v2/keys/web"); ok {
		t.Errorf("mount %q", mount)
	}
}

// Whatever follows a mount that Check accepts, the path is cut at that mount.
func TestEveryAcceptedMountIsFoundAgain(t *testing.T) {
	t.Parallel()
	words := rapid.SampledFrom([]string{"a", "team", "keys", "sign", "config", "role", "login", "auth", "token", "sys", "jwt", "tune", "transit", ""})
	rapid.Check(t, func(t *rapid.T) {
		mount := strings.Join(rapid.SliceOfN(words, 1, 3).Draw(t, "mount"), "/")
		if Check(mount) != nil {
			return
		}
		cut, other, rest := CutTransit, CutAppRole, "keys"
		if strings.HasPrefix(mount, "auth/") {
			cut, other, rest = CutAppRole, CutTransit, "role"
		}
		rest = strings.Join(append([]string{rest}, rapid.SliceOfN(words, 0, 3).Draw(t, "rest")...), "/")
		gotMount, gotRest, ok := cut(mount + "/" + rest)
		if _, _, both := other(mount + "/" + rest); !ok || both || gotMount != mount || gotRest != rest {
			t.Fatalf("%s/%s is cut into %q and %q", mount, rest, gotMount, gotRest)
		}
	})
}

func TestIsLogin(t *testing.T) {
	t.Parallel()
	for operation, want := range map[string]bool{
		"auth/approle/login": true, "auth/jwt/login": true,
		"auth/approle/role/login": false, "auth/token/login": false, "auth/approle/login/x": false, "auth/login": false, "sys/login": false, "": false,
	} {
		if IsLogin(operation) != want {
			t.Errorf("%q: %v", operation, !want)
		}
	}
}
