package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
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
	for i, want := range []error{ErrPermissionDenied, ErrInvalidToken, nil} {
		if _, err := c.Token().LookupSelf(t.Context()); !errors.Is(err, want) || len(logins.requests()) != 1+i/2 {
			t.Errorf("call %d: %v after %d logins", i, err, len(logins.requests()))
		}
	}
}
