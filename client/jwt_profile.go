package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// WriteProfile creates or completely replaces one of an issuer's profiles. [Config.Warn] learns
// which fields that widens or resets.
func (j JWT) WriteProfile(ctx context.Context, issuer, name string, profile wire.Profile) (wire.ProfileData, error) {
	return j.profile(ctx, call{method: http.MethodPut, mutates: true, body: profile}, issuer, name)
}

// UpdateProfile changes the fields that are set in changes, and sets those named in clear, such as
// "subject" or "claims.allowed", to their defaults. All others stay, even if another caller has just
// changed them; see [wire.ProfileRequest]. If there is no such profile, the error has the code
// [wire.ProfileNotFound]. It needs the capabilities update and read.
func (j JWT) UpdateProfile(ctx context.Context, issuer, name string, changes wire.Profile, clear ...string) (wire.ProfileData, error) {
	body := wire.ProfileRequest{Profile: changes, Merge: wire.BoolOf(true), Clear: clear}
	return j.profile(ctx, call{method: http.MethodPut, mutates: true, body: body}, issuer, name)
}

// ReadProfile returns a profile with its defaults filled in, or an error that
// matches [ErrNotFound].
func (j JWT) ReadProfile(ctx context.Context, issuer, name string) (wire.ProfileData, error) {
	return j.profile(ctx, call{method: http.MethodGet}, issuer, name)
}

// ListProfiles returns the names of an issuer's profiles, sorted.
func (j JWT) ListProfiles(ctx context.Context, issuer string) ([]string, error) {
	path, err := join(issuerPath, issuer, "profiles")
	if err != nil {
		return nil, err
	}
	return list(ctx, j.c, path)
}

// DeleteProfile removes a profile if it exists. Tokens issued with the profile stay valid until
// they expire or are revoked.
func (j JWT) DeleteProfile(ctx context.Context, issuer, name string) error {
	path, err := join(issuerPath, issuer, "profiles", name)
	if err != nil {
		return err
	}
	return j.c.run(ctx, call{method: http.MethodDelete, path: path, mutates: true})
}

func (j JWT) profile(ctx context.Context, cl call, issuer, name string) (wire.ProfileData, error) {
	path, err := join(issuerPath, issuer, "profiles", name)
	if err != nil {
		return wire.ProfileData{}, err
	}
	cl.path = path
	return fetch[wire.ProfileData](ctx, j.c, cl)
}
