package authapi

import (
	"net/http"
	"time"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
)

func createSecretID(rq *rest.Request, in *wire.SecretIDRequest) (*wire.SecretIDCreated, error) {
	if in.SecretID.Reveal() != "" {
		rq.Warnings().Warn("Endpoint ignored secret_id and generated one: to choose the secret ID yourself, " +
			"use the custom-secret-id endpoint")
	}
	return issueSecretID(rq, in, nil)
}

func createCustomSecretID(rq *rest.Request, in *wire.SecretIDRequest) (*wire.SecretIDCreated, error) {
	custom := kms.SecretIDFrom(in.SecretID.Reveal())
	return issueSecretID(rq, in, &custom)
}

func issueSecretID(rq *rest.Request, in *wire.SecretIDRequest, custom *kms.SecretIDText) (*wire.SecretIDCreated, error) {
	rq.Call.Warn(auth.FractionWarnings(in)...)
	text, info, err := rq.Server.KMS.AppRole.CreateSecretID(rq.Context(), rq.Call, rq.Vars["role"], approle.SecretIDRequest{
		Custom: custom, Metadata: in.Metadata, CIDRs: in.CIDRList, TokenCIDRs: in.TokenBoundCIDRs,
		TTL: optional(in.TTL.Set, in.TTL.Value), Uses: optional(in.NumUses.Set, in.NumUses.Value),
	})
	if err != nil {
		return nil, err
	}

	seconds := int64(info.TTL / time.Second)
	rq.NoteCredential(rest.Credential{Kind: "secret id", Accessor: info.Accessor, Seconds: seconds})
	return &wire.SecretIDCreated{
		SecretID: wire.SecretOf(text.Reveal()), Accessor: info.Accessor, NumUses: info.Uses, TTL: seconds,
	}, nil
}

func lookupSecretID(rq *rest.Request, in *wire.SecretIDRef) (any, error) {
	return lookupSecretIDBy(rq, in, bySecretID)
}

func lookupSecretIDAccessor(rq *rest.Request, in *wire.SecretIDRef) (any, error) {
	return lookupSecretIDBy(rq, in, bySecretIDAccessor)
}

// lookupSecretIDBy responds with 204 if the role has no such secret id, as Vault does.
func lookupSecretIDBy(rq *rest.Request, in *wire.SecretIDRef, by func(*rest.Request, *wire.SecretIDRef) (approle.SecretIDRef, error)) (any, error) {
	ref, err := by(rq, in)
	if err != nil {
		return nil, err
	}
	info, err := rq.Server.KMS.AppRole.LookupSecretID(rq.Call, rq.Vars["role"], ref)
	if err != nil || info == nil {
		return rest.Nothing{}, err
	}
	return &wire.SecretIDData{
		Accessor: info.Accessor, NumUses: info.Uses, TTL: int64(info.TTL / time.Second), CreationTime: info.Created, ExpirationTime: info.Expires,
		LastUpdatedTime: info.Updated, Metadata: info.Metadata, CIDRList: info.CIDRs, TokenBoundCIDRs: info.TokenCIDRs,
	}, nil
}

// A DELETE may name its secret ID in the query, which is where Vault's clients send it.
type (
	secretIDQuery struct {
		SecretID rest.Param `json:"secret_id"` // The secret ID, for a DELETE without a body. Prefer a POST, because proxies log URLs.
	}
	secretIDAccessorQuery struct {
		Accessor rest.Param `json:"secret_id_accessor"` // The accessor, for a DELETE without a body.
	}
)

func destroySecretID(rq *rest.Request, q *secretIDQuery, in *wire.SecretIDRef) (rest.Nothing, error) {
	if in.SecretID.Reveal() == "" && rq.HTTP.Method == http.MethodDelete {
		in.SecretID = wire.SecretOf(rest.PastedCredential(q.SecretID.Text()))
	}
	return destroySecretIDBy(rq, in, bySecretID)
}

func destroySecretIDAccessor(rq *rest.Request, q *secretIDAccessorQuery, in *wire.SecretIDRef) (rest.Nothing, error) {
	if in.Accessor == "" && rq.HTTP.Method == http.MethodDelete {
		in.Accessor = q.Accessor.Text()
	}
	return destroySecretIDBy(rq, in, bySecretIDAccessor)
}

func destroySecretIDBy(rq *rest.Request, in *wire.SecretIDRef, by func(*rest.Request, *wire.SecretIDRef) (approle.SecretIDRef, error)) (rest.Nothing, error) {
	ref, err := by(rq, in)
	if err != nil {
		return rest.Nothing{}, err
	}
	ref.Text = kms.SecretIDFrom(rest.CredentialToRevoke(ref.Text.Reveal()))
	ref.MayBeGone = mayBeGone(rq)
	return rest.Nothing{}, rq.Server.KMS.AppRole.DestroySecretID(rq.Context(), rq.Call, rq.Vars["role"], ref)
}

// bySecretID reads the secret id from the request and ignores any accessor.
func bySecretID(rq *rest.Request, in *wire.SecretIDRef) (approle.SecretIDRef, error) {
	text := in.SecretID.Reveal()
	if text == "" {
		return approle.SecretIDRef{}, rq.Server.KMS.AppRole.Refuse(rq.Call, errs.New(http.StatusBadRequest, wire.BadRequest, "missing secret_id; if you "+
			"have an accessor, use the secret-id-accessor endpoint"))
	}
	return approle.SecretIDRef{Text: kms.SecretIDFrom(text)}, nil
}

func bySecretIDAccessor(rq *rest.Request, in *wire.SecretIDRef) (approle.SecretIDRef, error) {
	accessor := in.Accessor
	if accessor == "" {
		return approle.SecretIDRef{}, rq.Server.KMS.AppRole.Refuse(rq.Call, errs.New(http.StatusBadRequest, wire.BadRequest, "missing secret_id_accessor; "+
			"if you have the secret ID itself, use the secret-id endpoint"))
	}
	return approle.SecretIDRef{Accessor: accessor}, nil
}

func tidySecretIDs(rq *rest.Request, _ *rest.Nothing) (rest.Nothing, error) {
	err := rq.Server.KMS.AppRole.TidySecretIDs(rq.Context(), rq.Call)
	if err == nil {
		rq.Status = http.StatusAccepted
		rq.Call.Warn("expired secret IDs are also removed automatically")
	}
	return rest.Nothing{}, err
}

func optional[T any](set bool, value T) *T {
	if !set {
		return nil
	}
	return &value
}
