package grant

import (
	"encoding/binary"
	"slices"

	"github.com/signet-kms/signet/kms/state/stateerr"
)

// packed is a Grant as it is kept in memory and in snapshots. It is immutable. Numbers are big-endian.
//
//	1 byte    packedFormat, or formatWithSIDs if a family has a sid
//	12 bytes  ends, Created, Used
//	4 texts   Subject, Client, Scope, Rights, each behind a length of 2 bytes
//	1 text    only in formatWithSIDs: the sid of each family, each behind a length of 1 byte
//	families  24 bytes each: Hash (8), Twice (1 bit), Shared (7 bits), Generation (3), Begun, Turned, Until
type packed []byte

const (
	packedFormat   = 1
	formatWithSIDs = 2 // needs feature level 10
	headSize       = 13
	familySize     = 24

	maxGeneration = 1<<24 - 1
	maxShared     = 1<<7 - 1
	maxName       = 4096 // bytes in a subject or a client's name
)

func (g *Grant) pack() packed {
	format, texts := byte(packedFormat), []string{g.Subject, g.Client, g.Scope, string(g.Rights)}
	var sids []byte
	if slices.ContainsFunc(g.Families, func(f Family) bool { return f.SID != "" }) {
		for _, f := range g.Families {
			sids = append(append(sids, byte(len(f.SID))), f.SID...)
		}
		format, texts = formatWithSIDs, append(texts, string(sids))
	}
	size := headSize + 2*len(texts) + len(sids) + len(g.Subject) + len(g.Client) + len(g.Scope) + len(g.Rights) + familySize*len(g.Families)
	b := append(make([]byte, 0, size), format)
	for _, at := range [...]uint32{g.ends, g.Created, g.Used} {
		b = binary.BigEndian.AppendUint32(b, at)
	}
	for _, text := range texts {
		b = append(binary.BigEndian.AppendUint16(b, uint16(len(text))), text...)
	}
	for i := range g.Families {
		f := &g.Families[i]
		counts := uint32(f.Shared)<<24 | f.Generation
		if f.Twice {
			counts |= 1 << 31
		}
		b = append(b, f.Hash[:]...)
		for _, n := range [...]uint32{counts, f.Begun, f.Turned, f.Until} {
			b = binary.BigEndian.AppendUint32(b, n)
		}
	}
	return b
}

// split returns the texts and the families. ok is false if p is malformed.
func (p packed) split() (texts [5][]byte, families []byte, ok bool) {
	if len(p) < headSize || p[0] != packedFormat && p[0] != formatWithSIDs {
		return texts, nil, false
	}
	rest, count := p[headSize:], len(texts)
	if p[0] == packedFormat {
		count--
	}
	for i := range count {
		if len(rest) < 2 {
			return texts, nil, false
		}
		end := 2 + int(binary.BigEndian.Uint16(rest))
		if len(rest) < end {
			return texts, nil, false
		}
		texts[i], rest = rest[2:end:end], rest[end:]
	}
	return texts, rest, len(rest)%familySize == 0 && len(rest) <= MaxFamilies*familySize
}

// check validates a grant from a snapshot. The other methods assume a valid one.
func (p packed) check() error {
	texts, families, ok := p.split()
	if ok && p[0] == formatWithSIDs {
		sids, n := texts[4], 0
		for ; len(sids) > 0 && int(sids[0]) < len(sids); n++ {
			sids = sids[1+int(sids[0]):]
		}
		ok = len(sids) == 0 && n == len(families)/familySize && len(texts[4]) > n
	}
	if !ok {
		return stateerr.Corruptf("a grant is malformed, or has a format that this build does not know")
	}
	return nil
}

func (p packed) ends() uint32 { return binary.BigEndian.Uint32(p[1:]) }

// unpack returns a Grant that the caller may change, except for the bytes of its Rights.
func (p packed) unpack() *Grant {
	texts, rest, _ := p.split()
	number := binary.BigEndian.Uint32
	g := &Grant{
		Subject: string(texts[0]), Client: string(texts[1]), Scope: string(texts[2]), Rights: texts[3],
		ends: p.ends(), Created: number(p[5:]), Used: number(p[9:]), Families: make([]Family, 0, len(rest)/familySize+1),
	}
	for ; len(rest) > 0; rest = rest[familySize:] {
		g.Families = append(g.Families, Family{
			Hash: FamilyHash(rest), Twice: rest[8]>>7 == 1, Shared: rest[8] & maxShared, Generation: number(rest[8:]) & maxGeneration,
			Begun: number(rest[12:]), Turned: number(rest[16:]), Until: number(rest[20:]),
		})
	}
	for n, sids := 0, texts[4]; len(sids) > 0; n++ {
		end := 1 + int(sids[0])
		g.Families[n].SID, sids = string(sids[1:end]), sids[end:]
	}
	return g
}
