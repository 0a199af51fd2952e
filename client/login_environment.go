package client

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"
	"sync"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
)

// LoginSettings describe a login that needs no person.
type LoginSettings struct {
	Method  string // "jwt", "kubernetes" or "cert"; the default is "jwt" if JWT or JWTFile is set
	Mount   string // path below auth/; the default is the method's name
	Role    string
	JWT     Secret // text that holds the JWT; see [ExtractJWT]
	JWTFile string // for kubernetes, the default is [ServiceAccountTokenPath]
}

// LoginFromEnvironment reads SIGNET_AUTH_METHOD, SIGNET_AUTH_MOUNT, SIGNET_ROLE, SIGNET_JWT and
// SIGNET_JWT_FILE.
func LoginFromEnvironment() LoginSettings {
	l := LoginSettings{
		Method: strings.ToLower(savedtext.Getenv("SIGNET_AUTH_METHOD")), Mount: savedtext.Getenv("SIGNET_AUTH_MOUNT"),
		Role: savedtext.Getenv("SIGNET_ROLE"), JWTFile: savedtext.Getenv("SIGNET_JWT_FILE"),
	}
	if jwt := savedtext.Getenv("SIGNET_JWT"); jwt != "" {
		l.JWT = wire.SecretOf(jwt)
	}
	return l
}

func (l LoginSettings) hasJWT() bool { return l.JWTFile != "" || !l.JWT.IsZero() }

// Login logs in as l describes, and returns the new token. The client needs no token to call it. If l
// describes no login, the error matches [ErrNoToken].
func (c *Client) Login(ctx context.Context, l LoginSettings) (*wire.Auth, error) {
	switch {
	case l.Method == "cert":
		return c.CertAuth(l.Mount).Login(ctx, l.Role)
	case l.Method == "kubernetes", l.Method == "jwt", l.Method == "" && l.hasJWT():
		jwt, err := l.readJWT(ctx)
		if err != nil {
			return nil, err
		}
		return c.authAt(cmp.Or(l.Mount, l.Method, "jwt")).loginWithJWT(ctx, l.Role, jwt)
	case l.Method == "oidc":
		return nil, fmt.Errorf("%w: the oidc auth method needs an interactive login; run: signet login --method oidc",
			ErrNoToken)
	case l.Method == "":
		return nil, fmt.Errorf("%w: a role alone is not enough: set SIGNET_JWT_FILE or SIGNET_JWT, or SIGNET_AUTH_METHOD to kubernetes or cert", ErrNoToken)
	}
	return nil, fmt.Errorf("%w: SIGNET_AUTH_METHOD must be jwt, kubernetes, or cert; to choose a mount path, "+
		"set SIGNET_AUTH_MOUNT", ErrNoToken)
}

func (l LoginSettings) readJWT(ctx context.Context) (Secret, error) {
	switch {
	case l.JWTFile != "" && !l.JWT.IsZero():
		return Secret{}, fmt.Errorf("%w: both SIGNET_JWT and SIGNET_JWT_FILE are set: unset one", ErrNoJWT)
	case !l.JWT.IsZero():
		if info, err := os.Stat(l.JWT.Reveal()); err == nil && !info.IsDir() {
			return Secret{}, fmt.Errorf("%w: SIGNET_JWT contains the path of a file; set SIGNET_JWT_FILE instead",
				ErrNoJWT)
		}
		return ExtractJWT([]byte(l.JWT.Reveal()), "SIGNET_JWT")
	case l.JWTFile != "" || l.Method == "kubernetes":
		return JWTFile(cmp.Or(l.JWTFile, ServiceAccountTokenPath))(ctx)
	}
	return Secret{}, fmt.Errorf("%w: set SIGNET_JWT_FILE or SIGNET_JWT", ErrNoJWT)
}

// EnvironmentToken returns a source that yields the first of these, looked up again for every call:
//
//  1. SIGNET_TOKEN.
//  2. The token that `signet login` stored for the calling client's server; see [StoredToken].
//  3. The token of a login with [LoginFromEnvironment], which is repeated as by [AppRole.TokenSource].
//
// If no client calls the source, the server is that of [FromEnvironment].
func EnvironmentToken() TokenSource {
	var logins sync.Map // server and settings → *loginSource
	return func(ctx context.Context) (Secret, error) {
		if text := savedtext.Secret(os.Getenv("SIGNET_TOKEN")); text != "" {
			return checkToken(text)
		}
		addresses := environmentAddresses()
		if c := callerOf(ctx); c != nil {
			addresses = c.addresses
		}
		token, err := StoredToken(addresses)
		if err == nil {
			return token, nil
		}
		// Any error leads to the login, since a container's home directory is often missing or another user's.
		l := LoginFromEnvironment()
		if l.Method == "" && l.Role == "" && !l.hasJWT() {
			return Secret{}, err
		}
		key := fmt.Sprintf("%q", append(serverOf(addresses), l.Method, l.Mount, l.Role, l.JWTFile))
		source, found := logins.Load(key)
		if !found {
			source, _ = logins.LoadOrStore(key, newLoginSource(loginFromEnvironment))
		}
		return source.(*loginSource).token(ctx)
	}
}

func loginFromEnvironment(ctx context.Context) (_ *wire.Auth, err error) {
	c := callerOf(ctx)
	if c == nil {
		if c, err = New(FromEnvironment()); err != nil {
			return nil, err
		}
		defer c.Close()
	}
	return c.Login(ctx, LoginFromEnvironment())
}

func environmentAddresses() []string {
	return append([]string(nil), wire.ParseList(savedtext.Getenv("SIGNET_ADDR"))...)
}
