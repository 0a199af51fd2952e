package oauth

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/issuerstate"
)

// WriteClient creates an OAuth client or replaces it entirely. name is that of its application. The
// client's grants and refresh tokens stay. The caller needs the update capability. A warning names the
// fields in which a setting is dropped or replaced.
//
// Errors: errs.IssuerNotFound, errs.KeyDeleted, errs.BadRequest naming the invalid
// field; errors from [node.Node.Write].
func (s *Service) WriteClient(ctx context.Context, c *node.Call, issuer, name string, req wire.OAuthClient) (wire.OAuthClientData, error) {
	client := withDefaults(issuer, name, &req)
	var replaced []string
	_, err := s.node.Write(ctx, c, node.Operation{Name: "jwt/clients/write", Need: policy.Update}, func(a *gate.Admission) (state.Command, error) {
		noteClient(a, issuer, name)
		i, err := jwt.FindIssuer(c.View, issuer)
		if err != nil {
			return nil, err
		}
		if err := checkClient(c, i, client, req.DPoPBound); err != nil {
			return nil, err
		}
		if old := c.View.Grants.Client(issuer, name); old != nil {
			described := describeStoredClient(c, old)
			c.Overwrites(described)
			replaced = req.Replaces(described)
		} else if len(c.View.Grants.Clients(issuer)) >= grant.MaxClients {
			return nil, errs.Errorf(errs.BadRequest, "the issuer %s has %d clients already, which is the limit", issuer, grant.MaxClients)
		}
		a.Note("grant_types", strings.Join(client.GrantTypes, " "))
		a.Note("profiles", strings.Join(client.Profiles, " "))
		a.Note("redirect_uris", strings.Join(client.RedirectURIs, " "))
		a.Note("auth_method", client.AuthMethod)
		a.Note("approle", client.AppRole)
		a.Note("dpop", strconv.FormatBool(client.DPoP))
		if client.NonceWithoutPKCE {
			a.Note("allow_nonce_without_pkce", "true")
		}
		put := &state.PutClient{IssuerRef: issuerRef(i.Issuer), Client: *client}
		if !client.Public() {
			put.Client.AppRole = c.View.Mounts().RoleOfLabel(client.AppRole)
		}
		noteClientChange(c, a, c.View.Grants.Client(issuer, name), &put.Client)
		return put, nil
	})
	if err != nil {
		return wire.OAuthClientData{}, err
	}
	if dropped := droppedItems(c, client); dropped != nil {
		c.Warn("the client no longer has " + strings.Join(dropped, ", "))
	}
	if replaced != nil {
		c.WarnCoded(errs.Normal, wire.SubcodeReplaced,
			"the write has replaced the whole client, which removed or changed these settings: "+
				strings.Join(replaced, ", "))
	}
	warnOfClient(c, client)
	// The response to a retry repeats the request, because the stored client may be newer.
	described := *client
	described.Created, described.Updated = c.View.Time, c.View.Time
	if first := c.EarlierResult(); first != nil {
		described.Created, described.Updated = first.Time, first.Time
	}
	if now := c.View.Grants.Client(issuer, name); now != nil {
		described.Created = min(described.Created, now.Created)
	}
	return describeClient(&described), nil
}

// droppedItems lists what a write has removed from a client's lists, if the caller may read the client.
func droppedItems(c *node.Call, client *grant.Client) (dropped []string) {
	old, _ := c.Overwritten.(wire.OAuthClientData)
	now := describeClient(client).OAuthClient
	for _, f := range settings.For[wire.OAuthClient]() {
		before, _ := f.Value(old.OAuthClient).([]string)
		after, _ := f.Value(now).([]string)
		for _, item := range before {
			if !slices.Contains(after, item) {
				dropped = append(dropped, jwt.QuoteTarget(item))
			}
		}
	}
	return dropped
}

func issuerRef(i *issuerstate.Issuer) state.IssuerRef {
	return state.IssuerRef{Issuer: i.Name, UUID: i.UUID}
}

func noteClient(a *gate.Admission, issuer, name string) {
	a.Record.Issuer = issuer
	a.Note("client_id", name)
}

func describeClient(c *grant.Client) wire.OAuthClientData {
	return wire.OAuthClientData{
		Name: c.Name, Issuer: c.Issuer, CreationTime: time.Unix(0, c.Created).UTC(), UpdateTime: time.Unix(0, c.Updated).UTC(),
		OAuthClient: wire.OAuthClient{
			GrantTypes: c.GrantTypes, Profiles: c.Profiles, RedirectURIs: c.RedirectURIs, AuthMethod: c.AuthMethod, AppRole: c.AppRole,
			DPoPBound: wire.BoolOf(c.DPoP), NonceWithoutPKCE: wire.Bool{Set: c.NonceWithoutPKCE, Value: c.NonceWithoutPKCE},
		},
	}
}

// describeStoredClient is describeClient for a record of the state, whose role has its stored name.
func describeStoredClient(c *node.Call, client *grant.Client) wire.OAuthClientData {
	out := describeClient(client)
	if !client.Public() {
		out.AppRole = c.View.Mounts().RoleLabel(client.AppRole)
	}
	return out
}

// ReadClient describes a client. The caller needs the read capability. Error: errs.NotFound.
func (s *Service) ReadClient(c *node.Call, issuer, name string) (out wire.OAuthClientData, err error) {
	err = s.node.Read(c, node.Operation{Name: "jwt/clients/read", Need: policy.Read}, func(a *gate.Admission) error {
		noteClient(a, issuer, name)
		client := c.View.Grants.Client(issuer, name)
		if client == nil {
			return errs.NotFound
		}
		out = describeStoredClient(c, client)
		return nil
	})
	return out, err
}

// ListClients returns the sorted names of an issuer's clients, or errs.NotFound if there are none.
// The caller needs the list capability.
func (s *Service) ListClients(c *node.Call, issuer string) (names []string, err error) {
	err = s.node.Read(c, node.Operation{Name: "jwt/clients/list", Need: policy.List}, func(a *gate.Admission) error {
		a.Record.Issuer = issuer
		for _, client := range c.View.Grants.Clients(issuer) {
			names = append(names, client.Name)
		}
		if names == nil {
			return errs.NotFound
		}
		return nil
	})
	return names, err
}

// DeleteClient removes a client, if it exists, with its grants and refresh tokens. Its access tokens
// remain valid. The issuer may be deleted. The caller needs the delete capability.
// Error: errs.IssuerNotFound.
func (s *Service) DeleteClient(ctx context.Context, c *node.Call, issuer, name string) error {
	_, err := s.node.Write(ctx, c, node.Operation{Name: "jwt/clients/delete", Need: policy.Delete}, func(a *gate.Admission) (state.Command, error) {
		noteClient(a, issuer, name)
		if c.View.Grants.Client(issuer, name) != nil {
			noteClientChange(c, a, c.View.Grants.Client(issuer, name), nil)
			return &state.DeleteClient{IssuerRef: issuerRef(c.View.Issuer(issuer)), Name: name}, nil
		}
		if c.View.Issuer(issuer) == nil {
			_, err := jwt.FindIssuer(c.View, issuer)
			return nil, err
		}
		return nil, nil
	})
	return err
}
