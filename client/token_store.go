package client

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// LoginsFileName is the file beside [TokenFileName] that says which server a stored token belongs to. It
// also holds the tokens of earlier logins to other servers.
const LoginsFileName = ".signet-logins"

// maxStoredLogins limits the file of logins. The oldest are dropped.
const maxStoredLogins = 100

// StoredToken returns the token that [StoreToken] stored for one of the addresses, which are those of
// [Config.Addresses]. The addresses that SIGNET_ADDR lists count as one server. A token that something else
// wrote to [TokenFilePath] has no server, and is returned for any. Errors match [ErrNoToken] or [ErrTokenFile].
func StoredToken(addresses []string) (Secret, error) {
	s, err := readTokenStore()
	if err != nil {
		return Secret{}, err
	}
	return s.find(serverOf(addresses))
}

// StoreToken stores token for the server at addresses, in the place of its earlier one, and writes it to
// [TokenFilePath]. It replaces files that cannot be used. Errors match [ErrTokenFile].
func StoreToken(addresses []string, token Secret) error {
	return changeTokenStore(func(s *tokenStore, _ error) error {
		server := serverOf(addresses)
		logins := []storedLogin{{server, tokenHash(token), token}}
		for _, l := range s.logins {
			switch {
			case !overlap(l.Addresses, server) && !l.Token.IsZero():
			case l.Hash == tokenHash(s.latest) && l.Hash != logins[0].Hash:
				l.Token = Secret{} // it is in the token file until that is replaced, and must not lose its server
			default:
				continue
			}
			logins = append(logins, l)
		}
		s.latest, s.logins = token, logins[:min(len(logins), maxStoredLogins)]
		if err := s.writeLogins(); err != nil {
			return err
		}
		return WriteTokenFile(s.path, token)
	})
}

// ForgetToken removes the token that [StoredToken] returns, and has its errors. It revokes nothing.
func ForgetToken(addresses []string) error {
	return changeTokenStore(func(s *tokenStore, err error) error {
		if err != nil {
			return err
		}
		server := serverOf(addresses)
		token, err := s.find(server)
		if err != nil {
			return err
		}
		if tokenHash(token) == tokenHash(s.latest) {
			if err := os.Remove(s.path); err != nil {
				return fmt.Errorf("%w: %w", ErrTokenFile, err)
			}
			s.latest = Secret{}
		}
		s.logins = slices.DeleteFunc(s.logins, func(l storedLogin) bool {
			return l.Token.IsZero() || l.Hash == tokenHash(token) && overlap(l.Addresses, server)
		})
		return s.writeLogins()
	})
}

// tokenStore is the content of the two files. See "Stored tokens" in DESIGN.md.
type tokenStore struct {
	path   string        // of the token file
	latest Secret        // its token, or zero
	logins []storedLogin // newest first
}

type storedLogin struct {
	Addresses []string `json:"addresses"`
	Hash      string   `json:"sha256"`
	// Token is left out of the file if the token file has it. It is zero once that is removed or replaced.
	Token Secret `json:"token,omitzero"`
}

func tokenHash(token Secret) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(token.Reveal())))
}

func (s *tokenStore) loginsPath() string { return filepath.Join(filepath.Dir(s.path), LoginsFileName) }

// readTokenStore returns what it could read, even with an error.
func readTokenStore() (s *tokenStore, err error) {
	s = new(tokenStore)
	if s.path, err = TokenFilePath(); err != nil {
		return s, err
	}
	if s.latest, err = FileToken(s.path)(context.Background()); errors.Is(err, ErrNoToken) {
		err = nil
	}
	text, loginsErr := readPrivateFile(s.loginsPath(), 2*maxStoredLogins*maxToken)
	if len(text) > 0 && json.Unmarshal(text, &s.logins) != nil { // the decoder's message could quote a token
		s.logins, loginsErr = nil, fmt.Errorf("%w: %s is damaged", ErrTokenFile, s.loginsPath())
	}
	latest := tokenHash(s.latest)
	for i, l := range s.logins {
		if l.Hash == latest {
			s.logins[i].Token = s.latest
		}
	}
	return s, cmp.Or(err, loginsErr)
}

func (s *tokenStore) find(server []string) (Secret, error) {
	latest := tokenHash(s.latest)
	if !s.latest.IsZero() && !slices.ContainsFunc(s.logins, func(l storedLogin) bool { return l.Hash == latest }) {
		return s.latest, nil
	}
	var others []string
	for _, l := range s.logins {
		switch {
		case l.Token.IsZero():
		case overlap(l.Addresses, server):
			return checkToken(l.Token.Reveal())
		default:
			others = append(others, l.Addresses...)
		}
	}
	if others == nil {
		return Secret{}, ErrNoToken
	}
	return Secret{}, fmt.Errorf("%w: no token is stored for this server, but you are logged in at %s",
		ErrNoToken, oneLine(strings.Join(others, ", ")))
}

func (s *tokenStore) writeLogins() error {
	if len(s.logins) == 0 {
		if err := os.Remove(s.loginsPath()); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%w: %w", ErrTokenFile, err)
		}
		return nil
	}
	for i, l := range s.logins {
		if l.Hash == tokenHash(s.latest) {
			s.logins[i].Token = Secret{}
		}
	}
	text, err := json.Marshal(s.logins, jsontext.WithIndent("  "))
	if err != nil {
		return err
	}
	return writePrivateFile(s.loginsPath(), string(text))
}

// changeTokenStore calls change with the results of readTokenStore, while other programs wait their turn.
func changeTokenStore(change func(*tokenStore, error) error) error {
	path, err := TokenFilePath()
	if err != nil {
		return err
	}
	// A directory is a lock on every system. One that outlasts the wait was left by a crash.
	lock := path + ".lock"
	for end := time.Now().Add(5 * time.Second); errors.Is(os.Mkdir(lock, 0o700), fs.ErrExist) && time.Now().Before(end); {
		time.Sleep(10 * time.Millisecond)
	}
	defer func() { _ = os.Remove(lock) }()
	return change(readTokenStore())
}

// serverOf returns the sorted canonical forms of addresses, with those in SIGNET_ADDR if that lists one of them.
func serverOf(addresses []string) []string {
	server := canonicalAddresses(addresses)
	if cluster := canonicalAddresses(environmentAddresses()); overlap(server, cluster) {
		server = append(server, cluster...)
	}
	slices.Sort(server)
	return slices.Compact(server)
}

// canonicalAddresses returns nil if one of the addresses is invalid.
func canonicalAddresses(addresses []string) (out []string) {
	parsed, _ := parseAddresses(addresses)
	for _, u := range parsed {
		host := strings.ToLower(u.Hostname())
		if host == "localhost" {
			host = "127.0.0.1"
		}
		port := cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])
		out = append(out, (&url.URL{Scheme: u.Scheme, Host: net.JoinHostPort(host, port)}).String())
	}
	return out
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(address string) bool { return slices.Contains(b, address) })
}
