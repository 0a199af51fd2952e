package api

import (
	"net/http"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/transit"
)

func rewrap(rq *request, in *wire.RewrapRequest) (any, error) {
	item := func(ciphertext string, aad, context, nonce wire.Bytes, version int64, from, to string) transit.Item {
		return transit.Item{Ciphertext: ciphertext, AAD: fieldOf(aad), Context: fieldOf(context), Nonce: fieldOf(nonce), Version: version, DecryptPadding: from, EncryptPadding: to}
	}
	items, batch := make([]transit.Item, 0, max(1, len(in.BatchInput))), in.BatchInput != nil
	for i := range in.BatchInput {
		b := &in.BatchInput[i]
		items = append(items, item(b.Ciphertext, b.AssociatedData, b.Context, b.Nonce, rq.versionOf(b.KeyVersion, in.KeyVersion), b.DecryptPaddingScheme, b.EncryptPaddingScheme))
	}
	if !batch {
		items = append(items, item(in.Ciphertext, in.AssociatedData, in.Context, in.Nonce, in.KeyVersion.Value, in.DecryptPaddingScheme, in.EncryptPaddingScheme))
	} else {
		rq.warnOutsideBatch(sent{"ciphertext", in.Ciphertext != ""}, sent{"associated_data", filled(in.AssociatedData)}, sent{"context", filled(in.Context)}, sent{"nonce", filled(in.Nonce)},
			sent{"decrypt_padding_scheme", in.DecryptPaddingScheme != ""}, sent{"encrypt_padding_scheme", in.EncryptPaddingScheme != ""})
	}
	results, err := rq.s.kms.Transit.Rewrap(rq.call, rq.key(), items, batch)
	if err != nil {
		return nil, err
	}
	if !batch {
		rq.warnWithoutBatch(in.PartialFailureResponseCode)
		return &wire.EncryptData{Ciphertext: results[0].Text, KeyVersion: int(results[0].Version)}, nil
	}
	out := newBatchResponse(results, in.BatchInput, versionedMember("ciphertext"), func(it *wire.RewrapItem) string { return it.Reference })
	rq.setBatchStatus(results, in.PartialFailureResponseCode, http.StatusOK)
	if rq.status == http.StatusOK && !in.PartialFailureResponseCode.Set { // the status is set only if an item failed
		rq.warnings().Warn("some items were not rewrapped, and have an error in place of a ciphertext; partial_failure_response_code=400 makes the status say so")
	}
	return out, nil
}

func dataKeyPlaintext(rq *request, in *wire.DataKeyRequest) (*wire.DataKeyData, error) {
	return dataKey(rq, in, true)
}

func dataKeyWrapped(rq *request, in *wire.DataKeyRequest) (*wire.DataKeyData, error) {
	return dataKey(rq, in, false)
}

func dataKey(rq *request, in *wire.DataKeyRequest, plaintext bool) (*wire.DataKeyData, error) {
	r, err := rq.s.kms.Transit.DataKey(rq.call, rq.key(), transit.DataKeyRequest{
		Bits: in.Bits.Value, Plaintext: plaintext,
		Item: transit.Item{AAD: fieldOf(in.AssociatedData), Context: fieldOf(in.Context), Nonce: fieldOf(in.Nonce), Version: in.KeyVersion.Value, EncryptPadding: in.PaddingScheme},
	})
	if err != nil {
		return nil, err
	}
	out := &wire.DataKeyData{Ciphertext: r.Text, KeyVersion: int(r.Version)}
	if plaintext {
		out.Plaintext = wire.BytesOf(r.Plain)
	}
	return out, nil
}
