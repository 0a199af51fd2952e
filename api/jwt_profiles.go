package api

import (
	"net/http"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/readback"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

var errClearWithoutMerge = errs.New(http.StatusBadRequest, wire.BadRequest, "'clear' needs 'merge': without it, the request replaces the whole profile")

func writeProfile(rq *request, in *readback.Profile) (wire.ProfileData, error) {
	definition, err := definitionOf(in)
	if len(in.Clear) != 0 && !in.Merge.Value {
		err = errClearWithoutMerge
	}
	if err != nil {
		return wire.ProfileData{}, err
	}
	ctx := rq.context()
	if in.Merge.Value {
		return rq.s.kms.JWT.UpdateProfile(ctx, rq.call, rq.vars["issuer"], rq.vars["profile"], definition, in.Clear)
	}
	return rq.s.kms.JWT.WriteProfile(ctx, rq.call, rq.vars["issuer"], rq.vars["profile"], definition)
}

// definitionOf encodes a profile as the JSON that package jwt expects, with durations in whole
// seconds.
func definitionOf(request *readback.Profile) ([]byte, error) {
	in, err := request.Settings()
	if err != nil {
		return nil, errs.New(http.StatusBadRequest, wire.BadRequest, err.Error())
	}
	for _, d := range []struct {
		name string
		is   wire.Duration
	}{{"ttl", in.TTL}, {"max_ttl", in.MaxTTL}, {"max_nbf", in.MaxNBF}, {"backdate", in.Backdate}} {
		if d.is.Value%time.Second != 0 {
			return nil, errs.New(http.StatusBadRequest, wire.BadRequest, "'"+d.name+"' must be in whole seconds")
		}
	}
	definition, err := json.Marshal(in)
	if err != nil {
		return nil, errs.New(http.StatusBadRequest, wire.InvalidJSON, "the profile is not JSON in UTF-8")
	}
	return definition, nil
}

func readProfile(rq *request, _ *nothing) (wire.ProfileData, error) {
	return rq.s.kms.JWT.ReadProfile(rq.call, rq.vars["issuer"], rq.vars["profile"])
}

func deleteProfile(rq *request, _ *nothing) (nothing, error) {
	return nothing{}, rq.s.kms.JWT.DeleteProfile(rq.context(), rq.call, rq.vars["issuer"], rq.vars["profile"])
}
