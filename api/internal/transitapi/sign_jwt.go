package transitapi

import (
	"cmp"
	"slices"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/rawjson"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/transit"
)

// asksForJWT reports whether a sign request has claims instead of an input. A request with both gets plain
// signatures, as it would from Vault. An empty input doesn't count, because generated clients send every field.
func asksForJWT(in *wire.SignRequest) bool {
	if in.BatchInput == nil {
		return given(in.Claims) && !filled(in.Input)
	}

	hasClaims := func(it wire.SignItem) bool { return given(it.Claims) }
	hasInput := func(it wire.SignItem) bool { return filled(it.Input) }
	return slices.ContainsFunc(in.BatchInput, hasClaims) && !slices.ContainsFunc(in.BatchInput, hasInput)
}

func given(value jsontext.Value) bool { return len(value) > 0 && value.Kind() != 'n' }

// warnOfJWTFields warns if a request for plain signatures has fields that only a JWT uses.
func warnOfJWTFields(rq *rest.Request, in *wire.SignRequest) {
	inItem := func(it wire.SignItem) bool { return given(it.Claims) || given(it.Header) }
	inRequest := in.Alg.Value != "" || given(in.Claims) || given(in.Header)
	if inRequest || slices.ContainsFunc(in.BatchInput, inItem) {
		rq.Warnings().Warn("Endpoint ignored alg, claims, and header; to get a JWT, send claims and no input, " +
			"in every item if the request is a batch")
	}
}

func signJWT(rq *rest.Request, in *wire.SignRequest) (any, error) {
	batch := in.BatchInput != nil
	items := jwtItems(rq, in)
	if batch {
		warnOutsideBatch(rq, sent{"claims", given(in.Claims)}, sent{"input", filled(in.Input)})
		if err := rq.ReserveItems(len(items), jwtMemory(rq, items)); err != nil {
			return nil, err
		}
	}

	options := signOptions(rq, &in.SignOptions)
	options.AuditClaims = in.AuditClaims
	results, err := rq.Server.KMS.Transit.SignJWT(rq.Call, keyRef(rq), in.Alg.Value, options, items, batch)
	if err != nil {
		return nil, err
	}

	if !batch {
		return singleResponse{&results[0], jwtMember()}, nil
	}
	reference := func(it *wire.SignItem) string { return it.Reference }
	return newBatchResponse(results, in.BatchInput, jwtMember(), reference), nil
}

// jwtItems returns the tokens that a request asks for. An item without a header gets the request's.
func jwtItems(rq *rest.Request, in *wire.SignRequest) []transit.Item {
	if in.BatchInput == nil {
		return []transit.Item{
			{Claims: in.Claims, Header: in.Header, Context: fieldOf(in.Context), Version: in.KeyVersion.Value},
		}
	}

	items := make([]transit.Item, len(in.BatchInput))
	for i, it := range in.BatchInput {
		items[i] = transit.Item{
			Claims:  it.Claims,
			Header:  in.Header,
			Context: fieldOf(it.Context),
			Version: versionOf(rq, it.KeyVersion, in.KeyVersion),
		}
		if given(it.Header) {
			items[i].Header = it.Header
		}
	}
	return items
}

// jwtMemory estimates the bytes of each result in a batch. A short header can ask for a long certificate chain.
func jwtMemory(rq *rest.Request, items []transit.Item) int {
	const usualSignature, longestHeader = 1 << 10, 11 << 10
	signature := cmp.Or(transit.LongSignatureSize(rq.Call, keyRef(rq)), usualSignature)

	total := 0
	for i := range items {
		total += 2*signature + 2*len(items[i].Claims) // the signature appears in the token, and by itself
		if given(items[i].Header) {
			total += longestHeader
		}
	}
	return total / len(items)
}

// jwtMember is versionedMember for a JWT. It adds the token and its kid.
func jwtMember() func(b []byte, r *transit.Result) []byte {
	signature := versionedMember("signature")
	return func(b []byte, r *transit.Result) []byte {
		if r.Err != nil {
			return b
		}

		b = append(b, `"token":"`...)
		b = append(b, r.Token...) // base64url and dots need no escaping
		b = append(b, `","kid":`...)
		b = rawjson.AppendText(b, r.KID)
		return signature(append(b, ','), r)
	}
}
