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
	// Method is "approle", "jwt", "kubernetes", or "cert". The default is "jwt" if JWT or JWTFile is set, and
	// otherwise "approle" if RoleIDFile is set. The fields of other methods are ignored.
	Method  string
	Mount   string // path below auth/; the default is the method's name
	Role    string // not used by approle, where the role ID identifies the role
	JWT     Secret // text that holds the JWT; see [ExtractJWT]
	JWTFile string // for kubernetes, the default is [ServiceAccountTokenPath]

	// RoleIDFile and SecretIDFile are the paths of the files for approle. Each contains its ID, or the whole output of
	// the command that returned it. The secret ID's file must not be accessible to all users. Leave SecretIDFile empty
	// for a role that doesn't require a secret ID.
	RoleIDFile, SecretIDFile string
}

// LoginFromEnvironment reads SIGNET_AUTH_METHOD, SIGNET_AUTH_MOUNT, SIGNET_ROLE, SIGNET_JWT, SIGNET_JWT_FILE,
// SIGNET_ROLE_ID_FILE, and SIGNET_SECRET_ID_FILE. If the last two select the method, it sets Method to "approle".
func LoginFromEnvironment() LoginSettings {
	l := LoginSettings{
		Method:       strings.ToLower(savedtext.Getenv("SIGNET_AUTH_METHOD")),
		Mount:        savedtext.Getenv("SIGNET_AUTH_MOUNT"),
		Role:         savedtext.Getenv("SIGNET_ROLE"),
		JWTFile:      savedtext.Getenv("SIGNET_JWT_FILE"),
		RoleIDFile:   savedtext.Getenv("SIGNET_ROLE_ID_FILE"),
		SecretIDFile: savedtext.Getenv("SIGNET_SECRET_ID_FILE"),
	}
	if jwt := savedtext.Getenv("SIGNET_JWT"); jwt != "" {
		l.JWT = wire.SecretOf(jwt)
	}
	if l.usesAppRole() {
		l.Method = "approle"
	}
	return l
}

func (l LoginSettings) hasJWT() bool { return l.JWTFile != "" || !l.JWT.IsZero() }

func (l LoginSettings) hasIDFile() bool { return l.RoleIDFile != "" || l.SecretIDFile != "" }

func (l LoginSettings) usesAppRole() bool {
	selectedByFiles := l.Method == "" && l.hasIDFile() && !l.hasJWT()
	return l.Method == "approle" || selectedByFiles
}

// Login logs in as l describes, and returns the new token. The client needs no token to call it. If l
// describes no login, the error matches [ErrNoToken].
func (c *Client) Login(ctx context.Context, l LoginSettings) (*wire.Auth, error) {
	switch {
	case l.usesAppRole():
		ids, err := l.readAppRoleIDs()
		if err != nil {
			return nil, err
		}
		return c.loginWithIDs(ctx, l.Mount, ids)
	case l.Method == "cert":
		return c.CertAuth(l.Mount).Login(ctx, l.Role)
	case l.Method == "kubernetes", l.Method == "jwt", l.Method == "" && l.hasJWT():
		if l.Method == "" && l.hasIDFile() {
			c.warnAll([]string{"both a JWT and AppRole files are configured, so the login uses the JWT; " +
				"set SIGNET_AUTH_METHOD to jwt, or to approle to use SIGNET_ROLE_ID_FILE instead"})
		}

		jwt, err := l.readJWT(ctx)
		if err != nil {
			return nil, err
		}
		return c.authAt(cmp.Or(l.Mount, l.Method, "jwt")).loginWithJWT(ctx, l.Role, jwt)
	case l.Method == "oidc":
		return nil, fmt.Errorf("%w: the oidc auth method needs an interactive login; run: signet login --method oidc",
			ErrNoToken)
	case l.Method == "":
		return nil, fmt.Errorf("%w: a role alone is not enough: set SIGNET_JWT_FILE or SIGNET_JWT, "+
			"SIGNET_ROLE_ID_FILE for AppRole, or SIGNET_AUTH_METHOD to kubernetes or cert", ErrNoToken)
	}
	return nil, fmt.Errorf("%w: SIGNET_AUTH_METHOD must be approle, jwt, kubernetes, or cert; to choose a mount path, "+
		"set SIGNET_AUTH_MOUNT", ErrNoToken)
}

// TokenSource returns a source for [Config.Token] that logs in as l describes, and ignores SIGNET_TOKEN and stored
// tokens. It logs in through the client that needs the token, and repeats the login as [AppRole.TokenSource] does.
// Don't share it among the clients of different clusters.
//
// For approle, TokenSource fails if it can't read the files now. The source reads them again for every call, and logs
// in again if an ID has changed. While a file is unusable, it uses the previous IDs and warns through [Config.Warn].
// Any other mistake in l is reported by the first call that needs a token.
func (l LoginSettings) TokenSource() (TokenSource, error) {
	if !l.usesAppRole() {
		login := func(ctx context.Context, c *Client) (*wire.Auth, error) { return c.Login(ctx, l) }
		return newLoginSource(asCaller(login)).token, nil
	}

	source := &appRoleSource{settings: l}
	if _, err := source.current(); err != nil {
		return nil, err
	}
	return source.token, nil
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
//  3. The token of a login with [LoginFromEnvironment], which is repeated as by [LoginSettings.TokenSource].
//
// If no client calls the source, the server is that of [FromEnvironment].
func EnvironmentToken() TokenSource {
	var logins sync.Map // server and settings → TokenSource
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
		settings := []string{l.Method, l.Mount, l.Role, l.JWTFile, l.RoleIDFile, l.SecretIDFile}
		key := fmt.Sprintf("%q %q", serverOf(addresses), settings)
		source, found := logins.Load(key)
		if !found {
			source, _ = logins.LoadOrStore(key, newEnvironmentSource(l))
		}
		return source.(TokenSource)(ctx)
	}
}

// newEnvironmentSource returns the source for l, which came from the environment.
func newEnvironmentSource(l LoginSettings) TokenSource {
	if l.usesAppRole() {
		return (&appRoleSource{settings: l}).token
	}

	return newLoginSource(asCaller(func(ctx context.Context, c *Client) (*wire.Auth, error) {
		return c.Login(ctx, LoginFromEnvironment()) // the program may have put a new JWT in SIGNET_JWT
	})).token
}

// asCaller returns a function that calls login with the client that needs a token. If there is none, it uses a client
// from the environment.
func asCaller(login func(context.Context, *Client) (*wire.Auth, error)) func(context.Context) (*wire.Auth, error) {
	return func(ctx context.Context) (*wire.Auth, error) {
		if c := callerOf(ctx); c != nil {
			return login(ctx, c)
		}

		c, err := New(FromEnvironment())
		if err != nil {
			return nil, err
		}
		defer c.Close()
		return login(ctx, c)
	}
}

func environmentAddresses() []string {
	return append([]string(nil), wire.ParseList(savedtext.Getenv("SIGNET_ADDR"))...)
}
