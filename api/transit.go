package api

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/transit"
)

func (rq *request) key() transit.KeyRef {
	return transit.KeyRef{Mount: rq.vars["mount"], Name: rq.vars["name"]}
}

func fieldOf(b wire.Bytes) transit.Field {
	raw, err := b.Value()
	return transit.Field{Bytes: raw, Set: b.IsSet(), Err: err}
}

// options returns the signing options from the body and the path.
func (rq *request) options(o *wire.SignOptions) transit.SignOptions {
	return transit.SignOptions{
		Hash: rq.hash(o.HashAlgorithm, o.Algorithm), Prehashed: o.Prehashed.Value, Padding: o.SignatureAlgorithm,
		Marshaling: o.MarshalingAlgorithm, Salt: o.SaltLength.Value,
	}
}

// itemError converts a batch item's error with describeError.
func itemError(err error) wire.ItemError {
	if err == nil {
		return wire.ItemError{}
	}
	_, code, texts := describeError(err)
	return wire.ItemError{Error: fmt.Sprint(append(texts, "failed")[0]), Code: code}
}

func sign(rq *request, in *wire.SignRequest) (any, error) {
	items := make([]transit.Item, 0, max(1, len(in.BatchInput)))
	batch := in.BatchInput != nil
	for i := range in.BatchInput {
		it := &in.BatchInput[i]
		items = append(items, transit.Item{Input: fieldOf(it.Input), Context: fieldOf(it.Context), Version: rq.versionOf(it.KeyVersion, in.KeyVersion)})
	}
	if !batch {
		items = append(items, transit.Item{Input: fieldOf(in.Input), Context: fieldOf(in.Context), Version: in.KeyVersion.Value})
	} else {
		rq.warnOutsideBatch(sent{"input", filled(in.Input)}, sent{"context", filled(in.Context)})
	}
	options := rq.options(&in.SignOptions)
	options.AuditClaims = in.AuditClaims
	results, err := rq.s.kms.Transit.Sign(rq.call, rq.key(), options, items, batch)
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

func verify(rq *request, in *wire.VerifyRequest) (any, error) {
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
		rq.warnOutsideBatch(sent{"input", filled(in.Input)}, sent{"context", filled(in.Context)}, sent{"signature", in.Signature != ""}, sent{"hmac", in.HMAC != ""}, sent{"cmac", in.CMAC != ""})
	}
	results, err := rq.s.kms.Transit.Verify(rq.call, rq.key(), rq.options(&in.SignOptions), items, batch)
	if err != nil {
		return nil, err
	}
	if !batch {
		return &wire.VerifyData{Valid: results[0].Valid}, nil
	}
	return newBatchResponse(results, in.BatchInput, validMember, func(it *wire.VerifyItem) string { return it.Reference }), nil
}

func encrypt(rq *request, in *wire.EncryptRequest) (any, error) {
	item := func(plain, aad, context, nonce wire.Bytes, version int64, padding string) transit.Item {
		return transit.Item{Input: fieldOf(plain), AAD: fieldOf(aad), Context: fieldOf(context), Nonce: fieldOf(nonce), Version: version, EncryptPadding: padding}
	}
	items, batch := make([]transit.Item, 0, max(1, len(in.BatchInput))), in.BatchInput != nil
	for i := range in.BatchInput {
		b := &in.BatchInput[i]
		items = append(items, item(b.Plaintext, b.AssociatedData, b.Context, b.Nonce, rq.versionOf(b.KeyVersion, in.KeyVersion), b.PaddingScheme))
	}
	if !batch {
		items = append(items, item(in.Plaintext, in.AssociatedData, in.Context, in.Nonce, in.KeyVersion.Value, in.PaddingScheme))
	} else {
		rq.warnOutsideBatch(sent{"plaintext", filled(in.Plaintext)}, sent{"associated_data", filled(in.AssociatedData)}, sent{"context", filled(in.Context)}, sent{"nonce", filled(in.Nonce)}, sent{"padding_scheme", in.PaddingScheme != ""})
	}
	upsert := transit.UpsertOptions{Type: in.Type, Convergent: in.ConvergentEncryption.Value}
	results, err := rq.encryptOrUpsert(upsert, items, batch)
	if err != nil {
		return nil, err
	}
	upsert.WarnOfUnused(rq.call, rq.key())
	if !batch {
		rq.warnWithoutBatch(in.PartialFailureResponseCode)
		return singleResponse{&results[0], versionedMember("ciphertext")}, nil
	}
	out := newBatchResponse(results, in.BatchInput, versionedMember("ciphertext"), func(it *wire.EncryptItem) string { return it.Reference })
	rq.setBatchStatus(results, in.PartialFailureResponseCode, http.StatusBadRequest)
	return out, nil
}

// encryptOrUpsert gives a request for a missing key as much time as one that creates a key. The
// route stays a quick one, whose response may be withheld: a repeated request finds the key.
func (rq *request) encryptOrUpsert(upsert transit.UpsertOptions, items []transit.Item, batch bool) ([]transit.Result, error) {
	ref := rq.key()
	if !transit.KeyMissing(rq.call, ref) {
		return rq.s.kms.Transit.Encrypt(rq.call, ref, items, batch)
	}
	rq.clearReadDeadline()
	ctx, cancel := context.WithTimeout(rq.r.Context(), making)
	defer cancel()
	return rq.s.kms.Transit.Upsert(ctx, rq.call, ref, upsert, items, batch)
}

func decrypt(rq *request, in *wire.DecryptRequest) (any, error) {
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
		rq.warnOutsideBatch(sent{"ciphertext", in.Ciphertext != ""}, sent{"associated_data", filled(in.AssociatedData)}, sent{"context", filled(in.Context)}, sent{"nonce", filled(in.Nonce)}, sent{"padding_scheme", in.PaddingScheme != ""})
	}
	results, err := rq.s.kms.Transit.Decrypt(rq.call, rq.key(), items, batch)
	if err != nil {
		return nil, err
	}
	if !batch {
		rq.warnWithoutBatch(in.PartialFailureResponseCode)
		return singleResponse{&results[0], plaintextMember}, nil
	}
	out := newBatchResponse(results, in.BatchInput, plaintextMember, func(it *wire.DecryptItem) string { return it.Reference })
	rq.setBatchStatus(results, in.PartialFailureResponseCode, http.StatusBadRequest)
	return out, nil
}

// warnWithoutBatch warns of a partial_failure_response_code in a request that is no batch.
func (rq *request) warnWithoutBatch(status wire.Int) {
	if status.Value != 0 && status.Value != http.StatusBadRequest {
		rq.warnings().Warn("Endpoint ignored partial_failure_response_code: it applies only to batch_input")
	}
}

// setBatchStatus sets the HTTP status of a batch with failed items. It uses the client's
// partial_failure_response_code if that is valid, and otherwise the route's default status.
//
// If every item failed, the client's code applies only on routes whose default is 200, such as
// rewrap.
func (rq *request) setBatchStatus(results []transit.Result, asked wire.Int, otherwise int) {
	failed := 0
	for _, r := range results {
		if r.Err != nil {
			if failed++; failed == 1 {
				_, rq.outcome, _ = describeError(r.Err)
			}
		}
	}
	if failed == 0 {
		return
	}
	rq.status = otherwise
	switch status := asked.Value; {
	case !asked.Set || failed == len(results) && otherwise != http.StatusOK:
	case status < 200 || status > 599 || status == http.StatusNoContent || status == http.StatusNotModified:
		rq.warnings().Warn("Endpoint ignored partial_failure_response_code: it must be a status from 200 to 599 that allows a response body")
	default:
		rq.status = int(status)
	}
	if rq.status < http.StatusBadRequest {
		rq.outcome = "" // clear the failed item's error, so that the metrics agree with the status and count a success
	}
}

// tooLarge returns the error for a body over the route's limit, with the way out if transit has one.
func (r *route) tooLarge() error {
	switch err := bodyTooLarge(r.body); r.action {
	case "transit/encrypt":
		return fmt.Errorf("%w; encrypt larger data yourself, with a data key from datakey/plaintext/NAME", err)
	case "transit/sign", "transit/verify":
		return fmt.Errorf("%w; send the hash of a larger input, with prehashed=true", err)
	default:
		return err
	}
}
