package jwtcmd

import (
	"context"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/kms/profile"
)

func profileEffect(ctx context.Context, j client.JWT, issuer, name string, p wire.Profile) string {
	old, err := j.ReadProfile(ctx, issuer, name)
	if err != nil {
		return ""
	}
	before, _ := json.Marshal(old.Profile)
	after, _ := json.Marshal(p)
	change, _ := profile.Compare(before, after) // the server explains an invalid profile
	if change.String() == "" {
		return ""
	}
	return "this replaces the whole profile, which " + change.String() + "; 'signet profile update' changes only the given fields"
}

func clientEffect(ctx context.Context, j client.JWT, issuer, name string, next wire.OAuthClient) string {
	old, err := j.ReadClient(ctx, issuer, name)
	if fields := next.Replaces(old); err == nil && fields != nil {
		return "this replaces all of the client's settings, and removes or changes values in " +
			strings.Join(fields, ", ")
	}
	return ""
}

func loginEffect(ctx context.Context, j client.JWT, issuer, profileName string, req wire.ConsentRequest) string {
	grants, _ := j.Grants(ctx, issuer, req.Subject)
	for _, g := range grants {
		names := profile.ChangedRights(g.Claims, req.Claims)
		if g.ClientID != req.ClientID || g.RefreshTokens == 0 || len(names) == 0 {
			continue
		}
		if p, err := j.ReadProfile(ctx, issuer, profileName); err == nil {
			names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(p.Profile.Claims.PerLogin, name) })
		}
		if len(names) > 0 {
			return "this also changes these claims for the user's other logins at the client: " + cli.Printable(strings.Join(names, ", "))
		}
	}
	return ""
}

// rotationEffect describes a rotation to a generated key, if that retires an imported one. subject
// begins the sentence.
func rotationEffect(subject string, i wire.IssuerData) string {
	signs := slices.IndexFunc(i.Versions, func(v wire.IssuerVersion) bool {
		return v.Imported && v.RetirementTime.IsZero() && (v.State == wire.StateActive || v.State == wire.StateSuspended || v.State == wire.StatePending)
	})
	if signs < 0 {
		return ""
	}
	return subject + " replaces the imported key " + cli.Printable(i.Versions[signs].KID) + " with a generated one, " +
		"and the imported key can never sign again; " +
		"verifiers that don't fetch the JWKS will reject the new tokens"
}
