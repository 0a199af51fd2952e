package transitapi

import (
	"strconv"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/transit"
)

// defaultRandom is the default number of random bytes.
const defaultRandom = 32

func random(rq *rest.Request, in *wire.RandomRequest) (any, error) {
	source, count := rq.Vars["source"], rq.Vars["bytes"]
	switch count {
	case "platform", "all", "seal": // the path names a source instead of a byte count, as Vault allows
		source, count = count, source
	}
	source = firstGiven(rq, "source", source, in.Source)
	item := transit.Item{Count: countOf(in.Bytes), Format: in.Format}
	if count != "" {
		n, err := strconv.ParseInt(count, 10, 64)
		if err != nil {
			n = transit.NoCount
		}
		if item.Count = n; in.Bytes.Set && in.Bytes.Value != n {
			rq.Warnings().Warn("Endpoint ignored bytes in the body: the number of bytes in the path takes precedence")
		}
	}
	items, batch := []transit.Item{item}, in.BatchInput != nil
	if batch {
		items = make([]transit.Item, len(in.BatchInput))
		for i := range in.BatchInput {
			b := &in.BatchInput[i]
			items[i] = item
			if b.Bytes.Set {
				items[i].Count = countOf(b.Bytes)
			}
			if b.Format != "" {
				items[i].Format = b.Format
			}
		}
	}
	// A small request can produce a large response, so reserve the memory first.
	for i := range items {
		if err := rq.Reserve(4 * min(max(items[i].Count, 0), transit.MaxRandom)); err != nil {
			return nil, err
		}
	}
	results, err := rq.Server.KMS.Transit.Random(rq.Call, rq.Vars["mount"], source, items, batch)
	if err != nil {
		return nil, err
	}
	if !batch {
		return &wire.RandomData{RandomBytes: wire.SecretOf(results[0].Text)}, nil
	}
	return newBatchResponse(results, in.BatchInput, textMember("random_bytes"), func(it *wire.RandomItem) string { return it.Reference }), nil
}

// countOf returns the requested byte count, or the default.
func countOf(n wire.Int) int64 {
	if !n.Set {
		return defaultRandom
	}
	return n.Value
}

func hash(rq *rest.Request, in *wire.HashRequest) (any, error) {
	items, batch := make([]transit.Item, 0, max(1, len(in.BatchInput))), in.BatchInput != nil
	for i := range in.BatchInput {
		items = append(items, transit.Item{Input: fieldOf(in.BatchInput[i].Input)})
	}
	if !batch {
		items = append(items, transit.Item{Input: fieldOf(in.Input)})
	} else {
		warnOutsideBatch(rq, sent{"input", filled(in.Input)})
	}
	results, err := rq.Server.KMS.Transit.Hash(rq.Call, rq.Vars["mount"], hashAlgorithm(rq, in.Algorithm, ""), in.Format, items, batch)
	if err != nil {
		return nil, err
	}
	if !batch {
		return &wire.HashData{Sum: results[0].Text}, nil
	}
	return newBatchResponse(results, in.BatchInput, textMember("sum"), func(it *wire.HashItem) string { return it.Reference }), nil
}
