package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

const applicationPath = "identity/applications"

// Application provides the endpoints under identity/applications/.
type Application struct{ c *Client }

// Application returns the API for identity/applications/.
func (c *Client) Application() Application { return Application{c} }

// Write registers an application, or updates an existing one with the fields set in req.
func (a Application) Write(ctx context.Context, name string, req wire.ApplicationRequest) error {
	return a.change(ctx, http.MethodPost, name, "", req)
}

// Read describes an application, or returns an error that matches [ErrNotFound].
func (a Application) Read(ctx context.Context, name string) (wire.ApplicationData, error) {
	path, err := join(applicationPath, name)
	if err != nil {
		return wire.ApplicationData{}, err
	}
	return fetch[wire.ApplicationData](ctx, a.c, call{method: http.MethodGet, path: path})
}

// List returns the names of all applications, sorted.
func (a Application) List(ctx context.Context) ([]string, error) {
	return list(ctx, a.c, applicationPath)
}

// Delete removes an application and revokes its tokens. It fails if a role still refers to the
// application.
func (a Application) Delete(ctx context.Context, name string) error {
	return a.change(ctx, http.MethodDelete, name, "", nil)
}

// Block suspends an application's access. Once Block returns, every new request from the
// application fails until Unblock is called. Rejected callers are shown the reason.
func (a Application) Block(ctx context.Context, name, reason string) error {
	return a.change(ctx, http.MethodPost, name, "/block", wire.BlockRequest{Reason: reason})
}

// Unblock restores the access of a blocked application.
func (a Application) Unblock(ctx context.Context, name string) error {
	return a.change(ctx, http.MethodPost, name, "/unblock", nil)
}

func (a Application) change(ctx context.Context, method, name, subpath string, body any) error {
	path, err := join(applicationPath, name)
	if err != nil {
		return err
	}
	return a.c.run(ctx, call{method: method, path: path + subpath, mutates: true, body: body})
}
