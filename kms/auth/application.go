package auth

import (
	"context"
	"maps"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Limits of what is said about an application.
const (
	maxOwner       = 256
	maxDescription = 1024
	maxReason      = 256
)

// WriteApplication registers an application, or changes what is said about one;
// tokens that it has keep their policies. It needs create for a new one and update
// for one that exists. Errors: errs.BadRequest.
//
// Whoever may write an application and log in as it has every policy but root.
func (s *Service) WriteApplication(ctx context.Context, c *node.Call, name string, req wire.ApplicationRequest) error {
	const operation = "identity/applications/write"
	unlock, err := s.node.LockToWrite(ctx, c, operation, "identity/applications/"+name, policy.Update, policy.Create)
	if err != nil {
		return err
	}
	defer unlock()
	old := c.View.Application(name)
	_, err = s.node.Write(ctx, c, node.Operation{Name: operation, Need: writing(c, old != nil)}, func(a *gate.Admission) (state.Command, error) {
		if gate.LooksSecret(name) {
			return nil, errSecretName
		}
		a.Record.Fields = map[string]string{"application": name}
		next := stored.Application{Name: name}
		if old != nil {
			next = *old
		}
		if err := applyApplication(&req, &next); err != nil {
			return nil, err
		}
		a.Record.Fields["application_policies"] = strings.Join(next.Policies, ", ")
		if req.Policies != nil {
			warnOfPolicies(c, &c.Warnings, next.Policies)
		}
		return &state.PutApplication{Application: next, Basis: state.BasedOn(old)}, nil
	})
	return err
}

var errSecretName = errs.Errorf(errs.BadRequest, "the name looks like a token, a secret id or a share, and names are shown to everybody who may list them")

// writing is what a write needs, as in Vault: create for what is new, update for
// what exists. A request that is sent again changes nothing, and is allowed what
// the first one was.
func writing(c *node.Call, exists bool) policy.Capability {
	if !exists || c.EarlierResult() != nil && c.Caller.Allow(c.Path, policy.Create) {
		return policy.Create
	}
	return policy.Update
}

func applyApplication(r *wire.ApplicationRequest, a *stored.Application) error {
	for _, text := range []struct {
		field string
		from  wire.String
		to    *string
		most  int
	}{{"owner", r.Owner, &a.Owner, maxOwner}, {"description", r.Description, &a.Description, maxDescription}} {
		if !text.from.Set {
			continue
		}
		if err := checkText(text.field, text.from.Value, text.most); err != nil {
			return err
		}
		*text.to = text.from.Value
	}
	if r.Policies != nil {
		policies, err := loginPolicies("policies", r.Policies)
		if err != nil {
			return err
		}
		a.Policies = policies
	}
	if r.Metadata != nil {
		if err := checkMetadata(r.Metadata); err != nil {
			return err
		}
		for name := range r.Metadata {
			if name == "" || !validSuffix(name) {
				return errs.Errorf(errs.BadRequest, "metadata: a name is 1 to 128 characters of a-z, A-Z, 0-9, '.', '_' and '-', the first a letter or a digit, so that templates can name it")
			}
		}
		a.Metadata = maps.Clone(r.Metadata)
	}
	return nil
}

func checkText(field, text string, most int) error {
	switch {
	case len(text) > most:
		return errs.Errorf(errs.BadRequest, "%s has at most %d bytes", field, most)
	case gate.LooksSecret(text):
		return errs.Errorf(errs.BadRequest, "%s looks like a token, a secret id or a share, and is stored and shown in clear", field)
	}
	return nil
}

// checkMetadata refuses metadata that is too long, or that holds what looks like a
// secret: it is stored and shown in clear.
func checkMetadata(meta map[string]string) error {
	size := 0
	for k, v := range meta {
		size += len(k) + len(v)
		if gate.LooksSecret(k) || gate.LooksSecret(v) {
			return errs.Errorf(errs.BadRequest, "metadata looks like a token, a secret id or a share, and is stored and shown in clear")
		}
	}
	if len(meta) > maxMeta || size > maxMetaBytes {
		return errs.Errorf(errs.BadRequest, "at most %d entries of metadata, of %d bytes together", maxMeta, maxMetaBytes)
	}
	return nil
}

// loginPolicies brings the policies that a login gives to their form. Root is never
// among them, whoever asks: what logs in is a machine whose credentials others hand
// out, and Vault has the same rule.
func loginPolicies(field string, names []string) ([]string, error) {
	policies, err := canonicalList(names, policy.CanonicalName)
	if err != nil {
		return nil, errs.Errorf(errs.BadRequest, "%s: %v", field, err)
	}
	for _, name := range policies {
		if name == policy.RootName {
			return nil, errs.Errorf(errs.BadRequest, "%s: no login gives the policy root; a root token comes from another one", field)
		}
	}
	return policies, nil
}

// BlockApplication refuses everything to an application: its tokens, its logins and
// its credentials, from the next request on, until UnblockApplication. One that is
// blocked already gets the new reason. It needs update. Errors: errs.NotFound,
// errs.BadRequest without a reason.
func (s *Service) BlockApplication(ctx context.Context, c *node.Call, name string, req wire.BlockRequest) error {
	return s.setBlocked(ctx, c, "identity/applications/block", &state.SetApplicationState{Name: name, Blocked: true, Reason: req.Reason})
}

// UnblockApplication ends a block: tokens that did not expire meanwhile are good
// again. It needs update. Errors: errs.NotFound; errs.BadTransition for one that is not
// blocked.
func (s *Service) UnblockApplication(ctx context.Context, c *node.Call, name string) error {
	return s.setBlocked(ctx, c, "identity/applications/unblock", &state.SetApplicationState{Name: name})
}

func (s *Service) setBlocked(ctx context.Context, c *node.Call, operation string, cmd *state.SetApplicationState) error {
	_, err := s.node.Write(ctx, c, node.Operation{Name: operation, Need: policy.Update}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Fields = map[string]string{"application": cmd.Name}
		if cmd.Blocked {
			if strings.TrimSpace(cmd.Reason) == "" {
				return nil, errs.Errorf(errs.BadRequest, "'reason' is missing: it is shown to whoever finds the application blocked")
			}
			if err := checkText("reason", cmd.Reason, maxReason); err != nil {
				return nil, err
			}
			a.Record.Fields["reason"] = cmd.Reason
		}
		if c.View.Application(cmd.Name) == nil {
			return nil, errs.NotFound
		}
		return cmd, nil
	})
	return err
}

// ReadApplication describes an application. It needs read. Errors: errs.NotFound.
func (s *Service) ReadApplication(c *node.Call, name string) (wire.ApplicationData, error) {
	var out wire.ApplicationData
	err := s.node.Read(c, node.Operation{Name: "identity/applications/read", Need: policy.Read}, func(*gate.Admission) error {
		a := c.View.Application(name)
		if a == nil {
			return errs.NotFound
		}
		out = wire.ApplicationData{
			Name: a.Name, State: a.State(), Owner: a.Owner, Description: a.Description,
			Policies: a.Policies, Metadata: a.Metadata, Roles: c.View.AppRolesOf(name), Reason: a.Reason,
			Created: time.Unix(0, a.Created).UTC(), Updated: time.Unix(0, a.Updated).UTC(),
			Activated: optionalTime(a.Activated), Blocked: optionalTime(a.Blocked),
		}
		return nil
	})
	return out, err
}

// optionalTime converts Unix nanoseconds to UTC, and 0 to nil.
func optionalTime(nanos int64) *time.Time {
	if nanos == 0 {
		return nil
	}
	at := time.Unix(0, nanos).UTC()
	return &at
}

// ListApplications returns the names of the applications, sorted; errs.NotFound if
// there are none. It needs list.
func (s *Service) ListApplications(c *node.Call) ([]string, error) {
	var names []string
	err := s.node.Read(c, node.Operation{Name: "identity/applications/list", Need: policy.List}, func(*gate.Admission) error {
		if names = c.View.ApplicationNames(); len(names) == 0 {
			return errs.NotFound
		}
		return nil
	})
	return names, err
}

// DeleteApplication removes an application that no role names, and revokes every
// token it has: an application that is registered under the name later must not
// find them alive. One that does not exist is no error. It needs delete. Errors:
// errs.BadRequest while roles name it.
func (s *Service) DeleteApplication(ctx context.Context, c *node.Call, name string) error {
	const operation = "identity/applications/delete"
	unlock, err := s.node.LockToWrite(ctx, c, operation, "identity/applications/"+name, policy.Delete)
	if err != nil {
		return err
	}
	defer unlock()
	_, err = s.node.Write(ctx, c, node.Operation{Name: operation, Need: policy.Delete}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Fields = map[string]string{"application": name}
		warnOfUnrevokedJWTs(c, name)
		return &state.DeleteApplication{Name: name}, nil
	})
	return err
}

// revokesJWTsLevel is the feature level from which on deleting an application revokes its JWTs.
const revokesJWTsLevel = 2

// warnOfUnrevokedJWTs warns that the deletion of an application leaves its JWTs active.
func warnOfUnrevokedJWTs(c *node.Call, name string) {
	if c.View.Membership.Level < revokesJWTsLevel && c.View.Application(name) != nil {
		c.MinorWarnings = append(c.MinorWarnings, "the JWTs of the application are not revoked, since not every node is upgraded: revoke them by client_id at each issuer")
	}
}
