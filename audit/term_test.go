package audit

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"testing"
)

// An index that was built with other terms would hide records from a search, without any sign.
func TestIndexMagicChangesWithTheTerms(t *testing.T) {
	t.Parallel()
	fields := map[string]string{}
	for _, name := range []string{"encrypted_key", "encrypted_kid", "request_id", "remote", "accessor", "display_name", "application", "jti", "role"} {
		fields[name] = "fields." + name
	}
	fields["remote"] = "192.0.2.2"
	fields[FieldTraceID] = "trace"
	fields[FieldCorrelationID] = "correlation"
	var sum []byte
	for _, r := range []*Record{
		{
			Type: TypeRequest, Node: "node", RequestID: "id", Operation: "jwt/sign", Method: "POST", Path: "jwt/sign/acme/access",
			Accessor: "accessor", DisplayName: "name", Application: "shop", Policies: []string{"policy"}, Remote: "::ffff:192.0.2.1",
			Key: "key", KID: "kid", Alg: "alg", Issuer: "acme", Profile: "access", JTI: "jti", Claims: []Claim{{Name: "sub", Value: "claim"}},
			Outcome: OutcomeOK, Code: "code", Detail: "detail", Input: "in", Output: "out", Proposal: "proposal", Fields: fields,
		},
		{Type: TypeChunk, Hashes: []ItemHash{{Input: "in", Output: "out", Code: "code", JTI: "jti", Claims: []Claim{{Name: "sub", Value: "claim"}}}}},
		{Type: TypeRequest, Path: "transit/sign/web", Outcome: OutcomeRefused},
		{Type: TypeSummary, Fields: map[string]string{"invalid_token": "1"}},
		{Type: TypeNode, Operation: "alarm/raised", Fields: fields},
	} {
		for _, hash := range slices.Sorted(slices.Values(appendTerms(nil, r))) {
			sum = binary.LittleEndian.AppendUint64(sum, hash)
		}
	}
	const want = "signetx5 70a5f694"
	if got := fmt.Sprintf("%s %08x", indexMagic, crc32.ChecksumIEEE(sum)); got != want {
		t.Errorf("got %s, want %s: if the terms have changed, change indexMagic too", got, want)
	}
}
