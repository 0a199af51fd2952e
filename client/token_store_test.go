package client

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestStoredTokenBelongsToItsServer(t *testing.T) {
	home := setEnvironment(t)
	file, logins := filepath.Join(home, TokenFileName), filepath.Join(home, LoginsFileName)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	store := func(addresses, token string) { must(StoreToken(strings.Fields(addresses), wire.SecretOf(token))) }
	expect := func(addresses, want string) {
		t.Helper()
		if got, err := StoredToken(strings.Fields(addresses)); got.Reveal() != want || errors.Is(err, ErrNoToken) != (want == "") {
			t.Errorf("%s: got %q, %v; want %q", addresses, got.Reveal(), err, want)
		}
	}
	holds := func(path, text string) bool {
		content, _ := os.ReadFile(path)
		return strings.Contains(string(content), text)
	}
	const a, a2, a3, b = "https://a.example", "https://a2.example", "https://a3.example", "https://localhost:8200"

	store(a+" "+a2, "token-a")
	expect("https://A.example:443/", "token-a")
	expect(a3+" "+a2, "token-a")
	expect(a3, "")
	expect(a+":8200", "")
	t.Setenv("SIGNET_ADDR", a+","+a3)
	expect(a3, "token-a")
	expect(b, "")
	t.Setenv("SIGNET_ADDR", "")
	if !holds(file, "token-a\n") || holds(logins, "token-a") {
		t.Error("only the token file should have the last login's token")
	}

	store(b, "old-b")
	store(b, "token-b")
	expect(a, "token-a")
	expect("", "token-b") // the default address
	expect("http://localhost:8200", "")
	if holds(logins, "old-b") {
		t.Error("a replaced token is kept")
	}

	must(ForgetToken([]string{b}))
	expect(b, "")
	expect(a, "token-a")

	// A script or an older release writes the file.
	must(WriteTokenFile(file, wire.SecretOf("unbound")))
	expect(a, "unbound")
	expect(b, "unbound")
	must(os.Remove(file))
	expect(b, "")

	// One token is good at two addresses.
	store(b, "token-a")
	must(ForgetToken([]string{a}))
	expect(a, "")
	expect(b, "token-a")
	must(ForgetToken([]string{b}))
	if left, _ := os.ReadDir(home); len(left) != 0 {
		t.Errorf("left behind: %v", left)
	}

	store(a, "token-a")
	writeFile(t, logins, []byte("[canary"))
	if _, err := StoredToken([]string{b}); !errors.Is(err, ErrTokenFile) || strings.Contains(err.Error(), "canary") {
		t.Errorf("with a damaged list: %v", err)
	}
	store(b, "token-b")
	expect(b, "token-b")
}

func TestConcurrentLoginsAreAllStored(t *testing.T) {
	setEnvironment(t)
	address := func(i int) []string { return []string{fmt.Sprintf("https://n%d.example", i)} }
	var logins sync.WaitGroup
	for i := range 3 {
		logins.Go(func() {
			if err := StoreToken(address(i), wire.SecretOf(fmt.Sprint(i))); err != nil {
				t.Error(err)
			}
		})
	}
	logins.Wait()
	for i := range 3 {
		if token, err := StoredToken(address(i)); err != nil || token.Reveal() != fmt.Sprint(i) {
			t.Errorf("%d: got %q, %v", i, token.Reveal(), err)
		}
	}
}
