package api

import (
	"context"
	"fmt"
	"net/http"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/sealing"
)

func initStatus(rq *request, _ *nothing) (bare[wire.InitStatus], error) {
	rq.s.kms.Core.Count("sys/init")
	return bare[wire.InitStatus]{Value: rq.s.kms.Sealing.InitStatus()}, nil
}

func initCluster(rq *request, in *wire.InitRequest) (bare[*wire.InitResponse], error) {
	var none bare[*wire.InitResponse]
	asked, err := initRequest(in)
	if err != nil {
		return none, err
	}
	asked.AtNode = rq.s.atNode(rq.r)
	client, release := ignoringHalfClose(rq.r, halfCloseWindow)
	defer release()
	ctx, cancel := rq.wrappingContext(client)
	defer cancel()
	made, err := rq.s.kms.Sealing.Init(ctx, rq.origin, asked)
	if err != nil {
		return none, err
	}
	if rq.r.Context().Err() != nil {
		rq.s.log.Warn("the cluster was initialized, and the client may have hung up; only if nobody received the shares, stop this node, empty its data directory and initialize it again")
	}
	return bare[*wire.InitResponse]{Value: made.Response}, nil
}

// initRequest picks the parameters for unseal shares or those for recovery shares.
func initRequest(in *wire.InitRequest) (sealing.InitRequest, error) {
	given := func(r sealing.InitRequest) bool { return r.Shares != 0 || r.Threshold != 0 || len(r.PGPKeys) > 0 }
	asked := sealing.InitRequest{Shares: int(in.SecretShares.Value), Threshold: int(in.SecretThreshold.Value), PGPKeys: in.PGPKeys}
	recovery := sealing.InitRequest{Shares: int(in.RecoveryShares.Value), Threshold: int(in.RecoveryThreshold.Value), PGPKeys: in.RecoveryPGPKeys, Recovery: true}
	switch {
	case in.StoredShares.Value != 0:
		return asked, errs.New(http.StatusBadRequest, wire.Unsupported, "stored shares are not supported; shares are returned once")
	case given(asked) && given(recovery):
		return asked, errs.New(http.StatusBadRequest, wire.BadRequest, "give either secret_shares and secret_threshold, or recovery_shares and recovery_threshold; pgp_keys goes with the first pair, and recovery_pgp_keys with the second")
	case given(recovery):
		asked = recovery
	}
	asked.RootTokenPGPKey, asked.JoinNodes = in.RootTokenPGPKey, in.JoinNodes
	return asked, nil
}

func sealStatus(rq *request, _ *nothing) (bare[*wire.SealStatus], error) {
	rq.s.kms.Core.Count("sys/seal-status")
	return describeSeal(rq, rq.s.kms.Sealing.SealStatus()), nil
}

func describeSeal(rq *request, st sealing.SealStatus) bare[*wire.SealStatus] {
	ttl, warning := rq.s.kms.Sealing.SealTokens()
	out := &wire.SealStatus{
		Type: st.Type, Initialized: st.Initialized, Sealed: st.Sealed, T: st.Threshold, N: st.Shares, Progress: st.Progress,
		Nonce: st.Nonce, Version: versionFor(rq.r, st.Version), BuildDate: rq.s.cfg.BuildDate, ClusterName: st.ClusterName, ClusterID: st.ClusterID,
		StorageType: "raft", RecoverySeal: st.Recovery, Migration: st.Migration, Waiting: st.Waiting, SealTokenTTL: ttl, SealWarning: warning,
	}
	if len(st.Given) > 0 {
		out.Given = &st.Given
	}
	return bare[*wire.SealStatus]{Value: out}
}

func unseal(rq *request, in *wire.UnsealRequest) (bare[*wire.SealStatus], error) {
	var none bare[*wire.SealStatus]
	if in.Migrate.Value {
		err := errs.New(http.StatusBadRequest, wire.Unsupported, "an unseal does not migrate the seal: give the shares without migrate, then call sys/migrate-seal")
		return none, err
	}
	if in.Reset.Value {
		st, err := rq.s.kms.Sealing.ResetUnseal(rq.origin, in.Nonce, savedtext.Secret(in.Key.Reveal()))
		if err != nil || in.Key.Reveal() == "" {
			return describeSeal(rq, st), err
		}
	} else if in.Nonce != "" {
		rq.warnings().Warn("nonce has no effect without reset; a share for a rekey or a new root token goes to that ceremony's update endpoint")
	}
	st, err := rq.s.kms.Sealing.Unseal(rq.context(), rq.origin, savedtext.Secret(in.Key.Reveal()))
	if err != nil {
		return none, err
	}
	return describeSeal(rq, st), nil
}

func verifyShare(rq *request, in *wire.VerifyShareRequest) (*wire.VerifyShareData, error) {
	share := savedtext.Secret(in.Key.Reveal())
	caveat := rq.s.kms.Sealing.CatchUpForShare(context.WithoutCancel(rq.r.Context()), share)
	info, err := rq.s.kms.Sealing.VerifyShare(rq.origin, share)
	if caveat != "" && err != nil {
		return nil, fmt.Errorf("%w; %s", err, caveat)
	} else if caveat != "" {
		rq.warnings().Warn(caveat)
	}
	return &wire.VerifyShareData{Index: info.Index, Generation: uint64(info.Generation)}, err
}

func sealNode(rq *request, _ *nothing) (nothing, error) {
	return nothing{}, rq.s.kms.Sealing.Seal(rq.call)
}

func leader(rq *request, _ *nothing) (bare[wire.Leader], error) {
	rq.s.kms.Core.Count("sys/leader")
	return bare[wire.Leader]{Value: rq.s.kms.Sys.Leader()}, nil
}
