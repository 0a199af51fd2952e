package jwtcmd

import (
	"context"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/kms/profile"
)

// confirmer lets a person stop a command that would widen, replace or lose something. Scripts are never
// asked; they get the server's warning. So does a person who may not read what the command changes.
type confirmer struct {
	c   *cli.Env
	yes bool
}

func newConfirmer(c *cli.Env, cmd *cobra.Command) *confirmer {
	q := &confirmer{c: c}
	cmd.Flags().BoolVar(&q.yes, "yes", false, "do not ask at a terminal")
	return q
}

// ask has a person confirm the effect by typing word. effect returns "" if there is nothing to confirm.
func (q *confirmer) ask(ctx context.Context, word string, effect func() string) error {
	if format, _ := q.c.Format(); q.yes || format == "json" || !q.c.Typed() {
		return nil
	}
	if text := effect(); text != "" {
		return q.c.Confirm(ctx, text, word)
	}
	return nil
}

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
		return "this replaces the whole client, which drops or changes what it has in " + strings.Join(fields, ", ")
	}
	return ""
}

func loginEffect(ctx context.Context, j client.JWT, issuer string, req wire.ConsentRequest) string {
	grants, _ := j.Grants(ctx, issuer, req.Subject)
	for _, g := range grants {
		if names := profile.ChangedRights(g.Claims, req.Claims); g.ClientID == req.ClientID && g.RefreshTokens > 0 && len(names) > 0 {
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
	return subject + " replaces the imported key " + cli.Printable(i.Versions[signs].KID) + " with a generated one, and it can then never sign again; " +
		"whoever has it on record, and does not fetch the published keys, will refuse the new tokens"
}
