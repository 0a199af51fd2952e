package api

import (
	"net/http"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
)

func createSecretID(rq *request, in *wire.SecretIDRequest) (*wire.SecretIDCreated, error) {
	if in.SecretID.Reveal() != "" {
		rq.warnings().Warn("Endpoint ignored secret_id and generated one: a secret id of your choice goes to custom-secret-id")
	}
	return issueSecretID(rq, in, nil)
}

func createCustomSecretID(rq *request, in *wire.SecretIDRequest) (*wire.SecretIDCreated, error) {
	custom := kms.SecretIDFrom(in.SecretID.Reveal())
	return issueSecretID(rq, in, &custom)
}

func issueSecretID(rq *request, in *wire.SecretIDRequest, custom *kms.SecretIDText) (*wire.SecretIDCreated, error) {
	rq.call.Warn(auth.FractionWarnings(in)...)
	text, info, err := rq.s.kms.AppRole.CreateSecretID(rq.context(), rq.call, rq.vars["role"], approle.SecretIDRequest{
		Custom: custom, Metadata: in.Metadata, CIDRs: in.CIDRList, TokenCIDRs: in.TokenBoundCIDRs,
		TTL: optional(in.TTL.Set, in.TTL.Value), Uses: optional(in.NumUses.Set, in.NumUses.Value),
	})
	if err != nil {
		return nil, err
	}
	return &wire.SecretIDCreated{
		SecretID: wire.SecretOf(text.Reveal()), Accessor: info.Accessor, NumUses: info.Uses, TTL: int64(info.TTL / time.Second),
	}, nil
}

func lookupSecretID(rq *request, in *wire.SecretIDRef) (any, error) {
	return lookupSecretIDBy(rq, in, bySecretID)
}

func lookupSecretIDAccessor(rq *request, in *wire.SecretIDRef) (any, error) {
	return lookupSecretIDBy(rq, in, bySecretIDAccessor)
}

// lookupSecretIDBy responds with 204 if the role has no such secret id, as Vault does.
func lookupSecretIDBy(rq *request, in *wire.SecretIDRef, by func(*request, *wire.SecretIDRef) (approle.SecretIDRef, error)) (any, error) {
	ref, err := by(rq, in)
	if err != nil {
		return nil, err
	}
	info, err := rq.s.kms.AppRole.LookupSecretID(rq.call, rq.vars["role"], ref)
	if err != nil || info == nil {
		return nothing{}, err
	}
	return &wire.SecretIDData{
		Accessor: info.Accessor, NumUses: info.Uses, TTL: int64(info.TTL / time.Second), CreationTime: info.Created, ExpirationTime: info.Expires,
		LastUpdatedTime: info.Updated, Metadata: info.Metadata, CIDRList: info.CIDRs, TokenBoundCIDRs: info.TokenCIDRs,
	}, nil
}

// A DELETE may name its secret ID in the query, which is where Vault's clients send it.
type (
	secretIDQuery struct {
		SecretID Param `json:"secret_id"` // The secret ID, for a DELETE without a body. Prefer a POST, because proxies log URLs.
	}
	secretIDAccessorQuery struct {
		Accessor Param `json:"secret_id_accessor"` // The accessor, for a DELETE without a body.
	}
)

func destroySecretID(rq *request, q *secretIDQuery, in *wire.SecretIDRef) (nothing, error) {
	if in.SecretID.Reveal() == "" && rq.r.Method == http.MethodDelete {
		in.SecretID = wire.SecretOf(pastedCredential(q.SecretID.Text()))
	}
	return destroySecretIDBy(rq, in, bySecretID)
}

func destroySecretIDAccessor(rq *request, q *secretIDAccessorQuery, in *wire.SecretIDRef) (nothing, error) {
	if in.Accessor == "" && rq.r.Method == http.MethodDelete {
		in.Accessor = q.Accessor.Text()
	}
	return destroySecretIDBy(rq, in, bySecretIDAccessor)
}

func destroySecretIDBy(rq *request, in *wire.SecretIDRef, by func(*request, *wire.SecretIDRef) (approle.SecretIDRef, error)) (nothing, error) {
	ref, err := by(rq, in)
	if err != nil {
		return nothing{}, err
	}
	ref.Text = kms.SecretIDFrom(credentialToRevoke(ref.Text.Reveal()))
	ref.MayBeGone = rq.mayBeGone()
	return nothing{}, rq.s.kms.AppRole.DestroySecretID(rq.context(), rq.call, rq.vars["role"], ref)
}

// bySecretID reads the secret id from the request and ignores any accessor.
func bySecretID(rq *request, in *wire.SecretIDRef) (approle.SecretIDRef, error) {
	text := in.SecretID.Reveal()
	if text == "" {
		return approle.SecretIDRef{}, rq.s.kms.AppRole.Refuse(rq.call, errs.New(http.StatusBadRequest, wire.BadRequest, "missing secret_id; an accessor goes to the path with secret-id-accessor"))
	}
	return approle.SecretIDRef{Text: kms.SecretIDFrom(text)}, nil
}

func bySecretIDAccessor(rq *request, in *wire.SecretIDRef) (approle.SecretIDRef, error) {
	accessor := in.Accessor
	if accessor == "" {
		return approle.SecretIDRef{}, rq.s.kms.AppRole.Refuse(rq.call, errs.New(http.StatusBadRequest, wire.BadRequest, "missing secret_id_accessor; a secret id itself goes to the path with secret-id"))
	}
	return approle.SecretIDRef{Accessor: accessor}, nil
}

func tidySecretIDs(rq *request, _ *nothing) (nothing, error) {
	err := rq.s.kms.AppRole.TidySecretIDs(rq.context(), rq.call)
	if err == nil {
		rq.status = http.StatusAccepted
		rq.call.Warn("expired secret ids are also removed automatically")
	}
	return nothing{}, err
}

func optional[T any](set bool, value T) *T {
	if !set {
		return nil
	}
	return &value
}
