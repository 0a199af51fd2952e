package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

func batchAuth(token string) http.HandlerFunc {
	return reply(200, fmt.Sprintf(`{"auth":{"client_token":%q,"accessor":"","token_type":"batch","lease_duration":90}}`, token))
}

func TestCreateAcceptsBatchToken(t *testing.T) {
	t.Parallel()
	c, _ := connect(t, Config{}, serve(t, batchAuth("sgb.a"), batchAuth("")))
	req := wire.TokenCreateRequest{Type: wire.BatchToken}
	if auth, err := c.Token().Create(t.Context(), req); err != nil || auth.ClientToken.Reveal() != "sgb.a" {
		t.Errorf("got %v", err)
	}
	if _, err := c.Token().Create(t.Context(), req); !errors.Is(err, ErrBadAnswer) {
		t.Errorf("without a token: %v", err)
	}
}

func TestLoginSourceLogsInAgain(t *testing.T) {
	t.Parallel()
	refused := refuse(400, wire.InvalidCredentials)
	server := serve(t, batchAuth("a"), batchAuth("b"), refused, refused, batchAuth("c"))
	c, _ := connect(t, Config{}, server)
	var at time.Duration
	s := newLoginSource(func(ctx context.Context) (*wire.Auth, error) { return c.AppRole().Login(ctx, "id", Secret{}) })
	s.now = func() time.Time { return time.Unix(0, 0).Add(at) }
	for _, step := range []struct {
		second, logins int
		want           string
	}{{0, 1, "a"}, {59, 1, "a"}, {60, 2, "b"}, {120, 3, "b"}, {121, 3, "b"}, {150, 4, ""}, {151, 5, "c"}} {
		at = time.Duration(step.second) * time.Second
		token, err := s.token(t.Context())
		if token.Reveal() != step.want || (err != nil) != (step.want == "") || len(server.requests()) != step.logins {
			t.Errorf("%+v: %q, %v after %d logins", step, token.Reveal(), err, len(server.requests()))
		}
	}
}

func TestLoginSourceDropsARefusedToken(t *testing.T) {
	t.Parallel()
	logins := serve(t, batchAuth("a"), batchAuth("b"))
	first, _ := connect(t, Config{}, logins)
	source := first.AppRole().TokenSource("id", wire.SecretOf("secret"))
	var callers sync.WaitGroup
	for range 8 {
		callers.Go(func() {
			if token, err := source(t.Context()); err != nil || token.Reveal() != "a" {
				t.Errorf("got %q, %v", token.Reveal(), err)
			}
		})
	}
	callers.Wait()
	server := serve(t, refuse(403, wire.PermissionDenied), refuse(403, wire.InvalidToken), data(`{}`))
	c, _ := connect(t, Config{Token: source}, server)
	for i, want := range []error{ErrPermissionDenied, nil} {
		if _, err := c.Token().LookupSelf(t.Context()); !errors.Is(err, want) {
			t.Errorf("call %d: got %v, want %v", i, err, want)
		}
		if got := len(logins.requests()); got != 1+i {
			t.Errorf("call %d: got %d logins, want %d", i, got, 1+i)
		}
	}
}

func TestCallLogsInAgain(t *testing.T) {
	t.Parallel()
	invalid := refuse(403, wire.InvalidToken)
	ok := data(`{"signature":"vault:v1:AA=="}`)
	write := func(ctx context.Context, path string) func(*Client) error {
		return func(c *Client) error {
			_, err := c.Raw(ctx, "POST", path, nil)
			return err
		}
	}
	upload := func(body io.Reader) func(*Client) error {
		return func(c *Client) error {
			_, err := c.Raft().VerifySnapshot(t.Context(), body)
			return err
		}
	}
	rotate := write(t.Context(), "transit/keys/web/rotate")

	for name, test := range map[string]struct {
		call       func(*Client) error
		responses  []http.HandlerFunc // by default, one rejection and then a success
		attempts   int
		wantTokens string
		wantErr    error
	}{
		"a signature": {call: doRead, wantTokens: "ab"},
		"a write":     {call: rotate, wantTokens: "ab"},
		"an upload":   {call: upload(strings.NewReader("backup")), wantTokens: "ab"},
		"only once": {
			call: doRead, responses: []http.HandlerFunc{invalid},
			wantTokens: "ab", wantErr: ErrInvalidToken,
		},
		"not after an unknown outcome": {
			call: rotate, responses: []http.HandlerFunc{cutOff, invalid, ok},
			wantTokens: "aa", wantErr: ErrOutcomeUnknown,
		},
		"not with the program's idempotency key": {
			call:       write(WithIdempotencyKey(t.Context(), "deploy 7"), "transit/keys/web/rotate"),
			wantTokens: "a", wantErr: ErrInvalidToken,
		},
		"not to revoke the token": {
			call:       write(t.Context(), "auth/token/revoke-self"),
			wantTokens: "a", wantErr: ErrInvalidToken,
		},
		"not to renew the token": {
			call:       write(t.Context(), "auth/token/renew-self"),
			wantTokens: "a", wantErr: ErrInvalidToken,
		},
		"not with a body that can be read only once": {
			call:       upload(io.MultiReader(strings.NewReader("backup"))),
			wantTokens: "a", wantErr: ErrInvalidToken,
		},
		"not if retries are off": {call: doRead, attempts: 1, wantTokens: "a", wantErr: ErrInvalidToken},
	} {
		t.Run(name, func(t *testing.T) {
			if test.responses == nil {
				test.responses = []http.HandlerFunc{invalid, ok}
			}
			login, _ := connect(t, Config{}, serve(t, batchAuth("a"), batchAuth("b"), batchAuth("c")))
			server := serve(t, test.responses...)
			config := Config{Token: login.AppRole().TokenSource("id", Secret{}), Retry: Retry{Attempts: test.attempts}}
			c, _ := connect(t, config, server)

			if err := test.call(c); !errors.Is(err, test.wantErr) {
				t.Errorf("got the error %v, want %v", err, test.wantErr)
			}

			tokens := ""
			for _, request := range server.requests() {
				tokens += request.token
				if first := server.requests()[0].body; request.body != first {
					t.Errorf("a retry has the body %q, want %q", request.body, first)
				}
			}
			if tokens != test.wantTokens {
				t.Errorf("the server got the tokens %q, want %q", tokens, test.wantTokens)
			}
		})
	}
}

func TestFailedSecondLoginKeepsTheCallsError(t *testing.T) {
	t.Parallel()
	login, _ := connect(t, Config{}, serve(t, batchAuth("a"), cutOff))
	source := login.AppRole().TokenSource("id", Secret{})
	c, _ := connect(t, Config{Token: source}, serve(t, refuse(403, wire.InvalidToken)))

	err := doWrite(c)
	if !errors.Is(err, ErrInvalidToken) {
		t.Fatalf("got %v, want ErrInvalidToken", err)
	}
	if errors.Is(err, ErrOutcomeUnknown) {
		t.Error("the login's unknown outcome was reported as that of the write")
	}
	if !strings.Contains(err.Error(), "logging in again failed") {
		t.Errorf("the error doesn't mention the login: %v", err)
	}
}
