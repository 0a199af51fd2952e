package api

import (
	"net/http"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/wrapping"
)

func createToken(rq *request, in *wire.TokenCreateRequest) (issued, error) {
	return issueToken(rq, in, "", false)
}

func createWithRole(rq *request, in *wire.TokenCreateRequest) (issued, error) {
	return issueToken(rq, in, rq.vars["role"], false)
}

func createOrphan(rq *request, in *wire.TokenCreateRequest) (issued, error) {
	return issueToken(rq, in, "", true)
}

func issueToken(rq *request, in *wire.TokenCreateRequest, role string, orphan bool) (issued, error) {
	if err := checkTokenOptions(in); err != nil {
		return issued{}, err
	}
	ttl := in.TTL.Value
	if !in.TTL.Set {
		ttl = in.Lease.Value
	} else if in.Lease.Value != 0 && in.Lease.Value != ttl {
		rq.warnings().Warn("Endpoint ignored lease: it is the older name of ttl, which has another value")
	}
	rq.call.Warn(auth.FractionWarnings(in)...)
	token, info, err := rq.s.kms.Auth.CreateToken(rq.context(), rq.call, auth.TokenRequest{
		Policies: in.Policies, Meta: in.Meta, DisplayName: in.DisplayName, TTL: ttl, Period: in.Period.Value,
		ExplicitMax: in.ExplicitMaxTTL.Value, Uses: in.NumUses.Value, NotRenewable: !in.Renewable.Or(true), Renewable: in.Renewable.Value,
		NoDefaultPolicy: in.NoDefaultPolicy.Value, Orphan: orphan || in.NoParent.Value, OrphanPath: orphan, Role: role, Type: requestedType(in.Type),
		SendsDefaults: in.NumUses.Set && in.NumUses.Value == 0, // as the Go client of Vault and hvac do
	})
	if err != nil {
		return issued{}, err
	}
	return issued{Auth: authOf(info, token.Reveal())}, nil
}

// checkTokenOptions refuses Vault token options that Signet does not support. Ignoring them could
// issue a token with a longer life or more privileges than requested.
func checkTokenOptions(in *wire.TokenCreateRequest) error {
	unsupported := func(label string) error {
		return errs.New(http.StatusBadRequest, wire.Unsupported, label+" is not supported for tokens")
	}
	switch {
	case in.ID.Reveal() != "":
		return unsupported("a token id of the caller's choice")
	case in.EntityAlias != "":
		return unsupported("entity_alias")
	case in.Type != "" && in.Type != "default" && requestedType(in.Type) == "":
		return errs.New(http.StatusBadRequest, wire.Unsupported, "invalid 'token_type' value: type must be service or batch")
	}
	return nil
}

// requestedType returns the token type that a request names, or "".
func requestedType(name string) string {
	switch name {
	case wire.ServiceToken, "default-service":
		return wire.ServiceToken
	case wire.BatchToken:
		return name
	}
	return ""
}

func authOf(t auth.TokenInfo, token string) *wire.Auth {
	meta := t.Meta
	if meta == nil {
		meta = map[string]string{}
	}
	d := t.Data()
	return &wire.Auth{
		ClientToken: wire.SecretOf(token), Accessor: d.Accessor, Policies: t.Policies, TokenPolicies: t.Policies,
		IdentityPolicies: []string{}, Metadata: meta, LeaseDuration: int64(t.Left / time.Second), Renewable: t.Renewable,
		Orphan: t.Orphan, TokenType: d.Type, NumUses: t.Uses,
	}
}

func lookupSelf(rq *request, _ *nothing) (*wire.TokenData, error) {
	return lookupToken(rq, auth.TokenRef{Self: true}, rq.token)
}

func lookup(rq *request, in *wire.TokenRequest) (*wire.TokenData, error) {
	return lookupToken(rq, auth.TokenRef{Token: kms.TokenFrom(in.Token.Reveal())}, in.Token.Reveal())
}

func lookupAccessor(rq *request, in *wire.AccessorRequest) (*wire.TokenData, error) {
	return lookupToken(rq, byAccessor(in.Accessor), "")
}

// byAccessor returns a reference to the token with the given accessor. An empty accessor would
// count as unset, so it is replaced with a space, which matches no token.
func byAccessor(accessor string) auth.TokenRef {
	if accessor == "" {
		accessor = " "
	}
	return auth.TokenRef{Accessor: accessor}
}

func lookupToken(rq *request, ref auth.TokenRef, token string) (*wire.TokenData, error) {
	find := rq.s.kms.Auth.LookupToken
	if wrapping.Names(ref) {
		find = rq.s.kms.Wrapping.LookupToken
	}
	t, err := find(rq.call, ref)
	if err != nil {
		return nil, err
	}
	d := t.Data()
	d.ID = wire.SecretOf(token)
	return d, nil
}

func renewSelf(rq *request, in *wire.RenewRequest) (issued, error) {
	if in.Accessor != "" || in.Token.Reveal() != "" && in.Token.Reveal() != rq.token {
		rq.warnings().Warn("Endpoint ignored token and accessor, and renewed the caller's own token: another goes to auth/token/renew or renew-accessor")
	}
	return renewToken(rq, auth.TokenRef{Self: true}, in, rq.token)
}

func renew(rq *request, in *wire.RenewRequest) (issued, error) {
	return renewToken(rq, auth.TokenRef{Token: kms.TokenFrom(in.Token.Reveal())}, in, in.Token.Reveal())
}

func renewAccessor(rq *request, in *wire.RenewRequest) (issued, error) {
	return renewToken(rq, byAccessor(in.Accessor), in, "")
}

func renewToken(rq *request, ref auth.TokenRef, in *wire.RenewRequest, token string) (issued, error) {
	rq.call.Warn(auth.FractionWarnings(in)...)
	t, err := rq.s.kms.Auth.RenewToken(rq.context(), rq.call, ref, in.Increment.Value)
	if err != nil {
		return issued{}, err
	}
	return issued{Auth: authOf(t, token)}, nil
}

func revokeSelf(rq *request, _ *nothing) (nothing, error) {
	return revokeToken(rq, auth.TokenRef{Self: true}, false)
}

func revoke(rq *request, in *wire.TokenRequest) (nothing, error) {
	return revokeToken(rq, auth.TokenRef{Token: kms.TokenFrom(in.Token.Reveal())}, false)
}

func revokeAccessor(rq *request, in *wire.AccessorRequest) (nothing, error) {
	return revokeToken(rq, byAccessor(in.Accessor), false)
}

// mayBeGone reports whether revoking a credential that is gone succeeds, with a warning, because clean-up
// scripts revoke twice. The SDK and the console get the error: released versions would tell a person "revoked".
func (rq *request) mayBeGone() bool {
	return !fromSDK(rq.r) && rq.r.Header.Get(wire.HeaderSession) == ""
}

func revokeOrphan(rq *request, in *wire.TokenRequest) (nothing, error) {
	return revokeToken(rq, auth.TokenRef{Token: kms.TokenFrom(in.Token.Reveal())}, true)
}

func revokeToken(rq *request, ref auth.TokenRef, orphan bool) (nothing, error) {
	ref.MayBeGone = rq.mayBeGone()
	ref.Token = kms.TokenFrom(credentialToRevoke(ref.Token.Reveal()))
	ctx := rq.context()
	if wrapping.Names(ref) {
		return nothing{}, rq.s.kms.Wrapping.RevokeToken(ctx, rq.call, ref, orphan)
	}
	return nothing{}, rq.s.kms.Auth.RevokeToken(ctx, rq.call, ref, orphan)
}
