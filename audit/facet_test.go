package audit

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"testing"

	"github.com/signet-kms/signet/audit/operation"
)

func TestFacetsKeepTheirMeaning(t *testing.T) {
	t.Parallel()
	var hashes []uint64
	for _, r := range []*Record{
		{Operation: "auth/jwt/login", Path: "auth/ci/login", Fields: map[string]string{"role": "ci/deploy"}},
		{Path: "auth/token/renew-self", Method: "POST", Fields: map[string]string{"caller_role": "shop"}},
		{Type: TypeIntent, Path: "sys/remount", Fields: map[string]string{"mount": "a", "to": "b"}},
		{Path: "team/eu/sign/web", Method: "POST", Key: "web", KeyVersion: 2, Hashes: []ItemHash{{KeyVersion: 3}}},
		{Issuer: "acme", KeyVersion: 1, Fields: map[string]string{"encrypted_key": "box", "encrypted_version": "7"}},
	} {
		hashes = appendFacets(hashes, r)
	}

	var encoded []byte
	slices.Sort(hashes)
	for _, hash := range slices.Compact(hashes) {
		encoded = binary.LittleEndian.AppendUint64(encoded, hash)
	}

	const want = "111111 87935951"
	if got := fmt.Sprintf("%b %08x", allFacets, crc32.ChecksumIEEE(encoded)); got != want {
		t.Errorf("got %s, want %s: a facet whose terms have changed needs a new number", got, want)
	}
}

func TestOnlyUsesAndLoginsAreNeverChanges(t *testing.T) {
	t.Parallel()
	for _, op := range operation.All() {
		canBeChange := op.Kind != operation.Use && op.Kind != operation.Login
		if canBeChange && !mayChange(&Record{Type: TypeIntent, Operation: op.Name}) {
			t.Errorf("existing indexes hide %s from a search for changes; facetTrait needs a new number", op.Name)
		}
	}
}

func TestIndexRulesOutOnlyTheFacetsThatItHas(t *testing.T) {
	t.Parallel()
	l := threeMembers(t, true)
	x, err := readIndex(l.archive.dir.FS(), 1)
	must(t, err)
	file, err := os.Open(segmentPath(l, 1, indexSuffix))
	must(t, err)
	defer func() { must(t, file.Close()) }()

	var filters filterReader
	for name, terms := range map[string][]Term{
		"role":    {RoleTerm("j2"), RoleNameTerm("j2")}, // the member has this value as a jti
		"mount":   {MountTerm("auth/ci")},
		"version": KeyVersionTerms("web", 1),
		"use":     KindTerms(operation.Use),
		"login":   KindTerms(operation.Login),
		"change":  KindTerms(operation.Change),
	} {
		current, older := x.Members[0], x.Members[0]
		older.facets = 0

		for m, want := range map[*member]bool{&current: true, &older: false} {
			got, err := filters.rulesOut(file, m, newNeedles([][]Term{terms}))
			must(t, err)
			if got != want {
				t.Errorf("%s with the facets %b: ruled out is %t, want %t", name, m.facets, got, want)
			}
		}
	}
}

func TestScanForManyValues(t *testing.T) {
	t.Parallel()
	terms := []Term{{Field: "jti", Value: "j15"}, {Field: "jti", Value: "j2100"}}
	for i := range 200 {
		terms = append(terms, Term{Field: "jti", Value: fmt.Sprint("absent", i)})
	}

	l := threeMembers(t, false)
	check := func(state string) {
		if visited, _ := scanBack(t, l, terms); visited != 2 {
			t.Errorf("%s: visited %d records, want 2", state, visited)
		}
	}
	check("without an index")

	archiveNow(t, l)
	check("with an index")

	editFile(t, segmentPath(l, 1, indexSuffix), func(b []byte) []byte {
		clear(b[indexHead+3*indexRow+8:])
		return b
	})
	check("with damaged filters")
}
