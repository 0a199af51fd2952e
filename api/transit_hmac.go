package api

import (
	"cmp"
	"slices"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/transit"
)

func hmac(rq *request, in *wire.HMACRequest) (any, error) {
	items, batch := make([]transit.Item, 0, max(1, len(in.BatchInput))), in.BatchInput != nil
	for i := range in.BatchInput {
		b := &in.BatchInput[i]
		items = append(items, transit.Item{Input: fieldOf(b.Input), Context: fieldOf(b.Context), Version: rq.versionOf(b.KeyVersion, in.KeyVersion)})
	}
	if !batch {
		items = append(items, transit.Item{Input: fieldOf(in.Input), Context: fieldOf(in.Context), Version: in.KeyVersion.Value})
	} else {
		rq.warnOutsideBatch(sent{"input", filled(in.Input)}, sent{"context", filled(in.Context)})
	}
	results, err := rq.s.kms.Transit.HMAC(rq.call, rq.key(), rq.hash(in.HashAlgorithm, in.Algorithm), items, batch)
	if err != nil {
		return nil, err
	}
	if !batch {
		return &wire.HMACData{HMAC: results[0].Text}, nil
	}
	return newBatchResponse(results, in.BatchInput, textMember("hmac"), func(it *wire.HMACItem) string { return it.Reference }), nil
}

// hash returns the requested hash algorithm. As in Vault, the URL path takes precedence over the
// body. The arguments are the values of the body field and of its legacy alias, in order of
// precedence.
func (rq *request) hash(name, oldName string) string {
	return rq.firstGiven("hash algorithm", rq.vars["hash"], name, oldName)
}

// firstGiven returns the first value that is not empty, of a setting that a request can give in its path
// and in its body. It warns if another one differs.
func (rq *request) firstGiven(setting string, values ...string) string {
	first := cmp.Or(values...)
	if slices.ContainsFunc(values, func(v string) bool { return v != "" && v != first }) {
		rq.warnings().Warn("Endpoint ignored a second " + setting + " and used " + kms.Quote(first) + ": give it once")
	}
	return first
}

// versionOf returns a batch item's key version, which defaults to the request's.
func (rq *request) versionOf(item, request wire.Int) int64 {
	if !item.Set {
		return request.Value
	}
	// A client that sends every field of an item means nothing by its 0.
	const zero = "an item's key_version of 0 selects the default version, not the request's key_version: leave it out of the item"
	if item.Value == 0 && request.Value != 0 {
		rq.warnings().Warn(zero)
	}
	return item.Value
}
