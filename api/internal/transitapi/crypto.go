package transitapi

import (
	"cmp"
	"context"
	"encoding/base64"
	"net/http"
	"slices"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/transit"
)

func fieldOf(b wire.Bytes) transit.Field {
	raw, err := b.Value()
	return transit.Field{Bytes: raw, Set: b.IsSet(), Err: err}
}

// options returns the signing options from the body and the path.
func signOptions(rq *rest.Request, o *wire.SignOptions) transit.SignOptions {
	return transit.SignOptions{
		Hash: hashAlgorithm(rq, o.HashAlgorithm, o.Algorithm), Prehashed: o.Prehashed.Value, Padding: o.SignatureAlgorithm,
		Marshaling: o.MarshalingAlgorithm, Salt: o.SaltLength.Value,
	}
}

func sign(rq *rest.Request, in *wire.SignRequest) (any, error) {
	if transit.SignsSingly(rq.Call, keyRef(rq)) {
		rq.W.Header().Del(wire.HeaderCoalesce)
	}
	if asksForJWT(in) {
		return signJWT(rq, in)
	}
	warnOfJWTFields(rq, in)

	items := make([]transit.Item, 0, max(1, len(in.BatchInput)))
	batch := in.BatchInput != nil
	for i := range in.BatchInput {
		it := &in.BatchInput[i]
		items = append(items, transit.Item{Input: fieldOf(it.Input), Context: fieldOf(it.Context), Version: versionOf(rq, it.KeyVersion, in.KeyVersion)})
	}
	if !batch {
		items = append(items, transit.Item{Input: fieldOf(in.Input), Context: fieldOf(in.Context), Version: in.KeyVersion.Value})
	} else {
		warnOutsideBatch(rq, sent{"input", filled(in.Input)}, sent{"context", filled(in.Context)})
	}
	if batch {
		if err := rq.ReserveItems(len(items), transit.LongSignatureSize(rq.Call, keyRef(rq))); err != nil {
			return nil, err
		}
	}
	options := signOptions(rq, &in.SignOptions)
	options.AuditClaims = in.AuditClaims
	results, err := rq.Server.KMS.Transit.Sign(rq.Call, keyRef(rq), options, items, batch)
	if err != nil {
		return nil, err
	}
	if !batch && results[0].Public == nil {
		return singleResponse{&results[0], versionedMember("signature")}, nil
	}
	if !batch {
		return &wire.SignData{Signature: results[0].Text, KeyVersion: int(results[0].Version), PublicKey: base64.StdEncoding.EncodeToString(results[0].Public)}, nil
	}
	return newBatchResponse(results, in.BatchInput, signatureMember(), func(it *wire.SignItem) string { return it.Reference }), nil
}

// signatureMember is versionedMember for signatures. It adds the public key of a derived key.
func signatureMember() func(b []byte, r *transit.Result) []byte {
	signature := versionedMember("signature")
	return func(b []byte, r *transit.Result) []byte {
		if b = signature(b, r); r.Public == nil {
			return b
		}
		return append(base64.StdEncoding.AppendEncode(append(b, `"publickey":"`...), r.Public), `",`...)
	}
}

func verify(rq *rest.Request, in *wire.VerifyRequest) (any, error) {
	item := func(input, context wire.Bytes, signature, hmac, cmac string) transit.Item {
		return transit.Item{Input: fieldOf(input), Context: fieldOf(context), Signature: signature, HMAC: hmac, CMAC: cmac != ""}
	}
	items, batch := make([]transit.Item, 0, max(1, len(in.BatchInput))), in.BatchInput != nil
	for i := range in.BatchInput {
		b := &in.BatchInput[i]
		items = append(items, item(b.Input, b.Context, b.Signature, b.HMAC, b.CMAC))
	}
	if !batch {
		items = append(items, item(in.Input, in.Context, in.Signature, in.HMAC, in.CMAC))
	} else {
		warnOutsideBatch(rq, sent{"input", filled(in.Input)}, sent{"context", filled(in.Context)}, sent{"signature", in.Signature != ""}, sent{"hmac", in.HMAC != ""}, sent{"cmac", in.CMAC != ""})
	}
	results, err := rq.Server.KMS.Transit.Verify(rq.Call, keyRef(rq), signOptions(rq, &in.SignOptions), items, batch)
	if err != nil {
		return nil, err
	}
	if !batch {
		return &wire.VerifyData{Valid: results[0].Valid}, nil
	}
	return newBatchResponse(results, in.BatchInput, validMember, func(it *wire.VerifyItem) string { return it.Reference }), nil
}

func encrypt(rq *rest.Request, in *wire.EncryptRequest) (any, error) {
	item := func(plain, aad, context, nonce wire.Bytes, version int64, padding string) transit.Item {
		return transit.Item{Input: fieldOf(plain), AAD: fieldOf(aad), Context: fieldOf(context), Nonce: fieldOf(nonce), Version: version, EncryptPadding: padding}
	}
	items, batch := make([]transit.Item, 0, max(1, len(in.BatchInput))), in.BatchInput != nil
	for i := range in.BatchInput {
		b := &in.BatchInput[i]
		items = append(items, item(b.Plaintext, b.AssociatedData, b.Context, b.Nonce, versionOf(rq, b.KeyVersion, in.KeyVersion), b.PaddingScheme))
	}
	if !batch {
		items = append(items, item(in.Plaintext, in.AssociatedData, in.Context, in.Nonce, in.KeyVersion.Value, in.PaddingScheme))
	} else {
		warnOutsideBatch(rq, sent{"plaintext", filled(in.Plaintext)}, sent{"associated_data", filled(in.AssociatedData)}, sent{"context", filled(in.Context)}, sent{"nonce", filled(in.Nonce)}, sent{"padding_scheme", in.PaddingScheme != ""})
	}
	upsert := transit.UpsertOptions{Type: in.Type, Convergent: in.ConvergentEncryption.Value}
	results, err := encryptOrUpsert(rq, upsert, items, batch)
	if err != nil {
		return nil, err
	}
	upsert.WarnOfUnused(rq.Call, keyRef(rq))
	if !batch {
		warnWithoutBatch(rq, in.PartialFailureResponseCode)
		return singleResponse{&results[0], versionedMember("ciphertext")}, nil
	}
	out := newBatchResponse(results, in.BatchInput, versionedMember("ciphertext"), func(it *wire.EncryptItem) string { return it.Reference })
	setBatchStatus(rq, results, in.PartialFailureResponseCode, http.StatusBadRequest)
	return out, nil
}

// encryptOrUpsert gives a request for a missing key as much time as one that creates a key. The
// route is still declared as rest.NoWrite, because its response is safe to withhold: a retry finds the key.
func encryptOrUpsert(rq *rest.Request, upsert transit.UpsertOptions, items []transit.Item, batch bool) ([]transit.Result, error) {
	ref := keyRef(rq)
	if !transit.KeyMissing(rq.Call, ref) {
		return rq.Server.KMS.Transit.Encrypt(rq.Call, ref, items, batch)
	}

	upsert.Veto = rq.CheckIgnoredDevice()
	rq.ClearReadDeadline()
	ctx, cancel := context.WithTimeout(rq.HTTP.Context(), rest.LongTimeout)
	defer cancel()
	return rq.Server.KMS.Transit.Upsert(ctx, rq.Call, ref, upsert, items, batch)
}

func decrypt(rq *rest.Request, in *wire.DecryptRequest) (any, error) {
	item := func(ciphertext string, aad, context, nonce wire.Bytes, padding string) transit.Item {
		return transit.Item{Ciphertext: ciphertext, AAD: fieldOf(aad), Context: fieldOf(context), Nonce: fieldOf(nonce), DecryptPadding: padding}
	}
	items, batch := make([]transit.Item, 0, max(1, len(in.BatchInput))), in.BatchInput != nil
	for i := range in.BatchInput {
		b := &in.BatchInput[i]
		items = append(items, item(b.Ciphertext, b.AssociatedData, b.Context, b.Nonce, b.PaddingScheme))
	}
	if !batch {
		items = append(items, item(in.Ciphertext, in.AssociatedData, in.Context, in.Nonce, in.PaddingScheme))
	} else {
		warnOutsideBatch(rq, sent{"ciphertext", in.Ciphertext != ""}, sent{"associated_data", filled(in.AssociatedData)}, sent{"context", filled(in.Context)}, sent{"nonce", filled(in.Nonce)}, sent{"padding_scheme", in.PaddingScheme != ""})
	}
	results, err := rq.Server.KMS.Transit.Decrypt(rq.Call, keyRef(rq), items, batch)
	if err != nil {
		return nil, err
	}
	if !batch {
		warnWithoutBatch(rq, in.PartialFailureResponseCode)
		return singleResponse{&results[0], plaintextMember}, nil
	}
	out := newBatchResponse(results, in.BatchInput, plaintextMember, func(it *wire.DecryptItem) string { return it.Reference })
	setBatchStatus(rq, results, in.PartialFailureResponseCode, http.StatusBadRequest)
	return out, nil
}

func hmac(rq *rest.Request, in *wire.HMACRequest) (any, error) {
	items, batch := make([]transit.Item, 0, max(1, len(in.BatchInput))), in.BatchInput != nil
	for i := range in.BatchInput {
		b := &in.BatchInput[i]
		items = append(items, transit.Item{Input: fieldOf(b.Input), Context: fieldOf(b.Context), Version: versionOf(rq, b.KeyVersion, in.KeyVersion)})
	}
	if !batch {
		items = append(items, transit.Item{Input: fieldOf(in.Input), Context: fieldOf(in.Context), Version: in.KeyVersion.Value})
	} else {
		warnOutsideBatch(rq, sent{"input", filled(in.Input)}, sent{"context", filled(in.Context)})
	}
	results, err := rq.Server.KMS.Transit.HMAC(rq.Call, keyRef(rq), hashAlgorithm(rq, in.HashAlgorithm, in.Algorithm), items, batch)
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
func hashAlgorithm(rq *rest.Request, name, oldName string) string {
	return firstGiven(rq, "hash algorithm", rq.Vars["hash"], name, oldName)
}

// firstGiven returns the first value that is not empty, of a setting that a request can give in its path
// and in its body. It warns if another one differs.
func firstGiven(rq *rest.Request, setting string, values ...string) string {
	first := cmp.Or(values...)
	if slices.ContainsFunc(values, func(v string) bool { return v != "" && v != first }) {
		rq.Warnings().Warn("Endpoint ignored a second " + setting + " and used " + kms.Quote(first) + ": give it once")
	}
	return first
}

// versionOf returns a batch item's key version, which defaults to the request's.
func versionOf(rq *rest.Request, item, request wire.Int) int64 {
	if !item.Set {
		return request.Value
	}
	// A client that sends every field of an item means nothing by its 0.
	const zero = "an item's key_version of 0 selects the default version, not the request's key_version: leave it out of the item"
	if item.Value == 0 && request.Value != 0 {
		rq.Warnings().Warn(zero)
	}
	return item.Value
}

func rewrap(rq *rest.Request, in *wire.RewrapRequest) (any, error) {
	item := func(ciphertext string, aad, context, nonce wire.Bytes, version int64, from, to string) transit.Item {
		return transit.Item{Ciphertext: ciphertext, AAD: fieldOf(aad), Context: fieldOf(context), Nonce: fieldOf(nonce), Version: version, DecryptPadding: from, EncryptPadding: to}
	}
	items, batch := make([]transit.Item, 0, max(1, len(in.BatchInput))), in.BatchInput != nil
	for i := range in.BatchInput {
		b := &in.BatchInput[i]
		items = append(items, item(b.Ciphertext, b.AssociatedData, b.Context, b.Nonce, versionOf(rq, b.KeyVersion, in.KeyVersion), b.DecryptPaddingScheme, b.EncryptPaddingScheme))
	}
	if !batch {
		items = append(items, item(in.Ciphertext, in.AssociatedData, in.Context, in.Nonce, in.KeyVersion.Value, in.DecryptPaddingScheme, in.EncryptPaddingScheme))
	} else {
		warnOutsideBatch(rq, sent{"ciphertext", in.Ciphertext != ""}, sent{"associated_data", filled(in.AssociatedData)}, sent{"context", filled(in.Context)}, sent{"nonce", filled(in.Nonce)},
			sent{"decrypt_padding_scheme", in.DecryptPaddingScheme != ""}, sent{"encrypt_padding_scheme", in.EncryptPaddingScheme != ""})
	}
	results, err := rq.Server.KMS.Transit.Rewrap(rq.Call, keyRef(rq), items, batch)
	if err != nil {
		return nil, err
	}
	if !batch {
		warnWithoutBatch(rq, in.PartialFailureResponseCode)
		return &wire.EncryptData{Ciphertext: results[0].Text, KeyVersion: int(results[0].Version)}, nil
	}
	out := newBatchResponse(results, in.BatchInput, versionedMember("ciphertext"), func(it *wire.RewrapItem) string { return it.Reference })
	setBatchStatus(rq, results, in.PartialFailureResponseCode, http.StatusOK)
	if rq.Status == http.StatusOK && !in.PartialFailureResponseCode.Set { // the status is set only if an item failed
		rq.Warnings().Warn("some items were not rewrapped, and have an error in place of a ciphertext; to get an " +
			"error status in this case, set partial_failure_response_code=400")
	}
	return out, nil
}

func dataKeyPlaintext(rq *rest.Request, in *wire.DataKeyRequest) (*wire.DataKeyData, error) {
	return dataKey(rq, in, true)
}

func dataKeyWrapped(rq *rest.Request, in *wire.DataKeyRequest) (*wire.DataKeyData, error) {
	return dataKey(rq, in, false)
}

func dataKey(rq *rest.Request, in *wire.DataKeyRequest, plaintext bool) (*wire.DataKeyData, error) {
	r, err := rq.Server.KMS.Transit.DataKey(rq.Call, keyRef(rq), transit.DataKeyRequest{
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
