package search

import (
	"bufio"
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/audit"
)

// totalsVersion is part of each file's HMAC, so the files of any other version are rebuilt. Raise it if the
// format changes, or if a record gets another shape, subject, or events.
const totalsVersion = "3"

const (
	blockSuffix    = ".totals"
	maxHeaderBytes = 8 << 20
	intentsSection = details // the sections before it are the tables
)

var (
	errBadBlock = errors.New("an audit totals file is damaged")
	errSealed   = errors.New("audit totals are unavailable while the node is sealed")
)

// block describes the totals of consecutive records, all of which were readable. Its file has a line with
// the HMAC of the next line, a line with the block as JSON, and then the sections.
type block struct {
	Seqs           audit.Span
	Oldest, Newest time.Time
	Merged         bool                   // it is the sum of smaller blocks
	Sources        map[uint64]audit.Stamp // first seq of each segment → its stamp when it was read
	Sections       [intentsSection + 1]section

	start int64       // offset of the first section in the file
	bad   atomic.Bool // a section could not be read
}

// section locates a part of a block's file. It has no hash if it was left out for its size.
type section struct {
	Offset, Size int64
	SHA256       []byte
}

// blockIntents has the halves of the writes that are not complete within a block.
type blockIntents struct {
	Closed [][2]string     `json:",omitempty"` // request ID and proposal of outcomes whose intents come earlier
	Open   []*audit.Record `json:",omitempty"`
}

func blockName(seqs audit.Span) string {
	return fmt.Sprintf("%020d-%020d%s", seqs.From, seqs.To, blockSuffix)
}

func (b *block) has(d detail) bool {
	return b.Sections[d].SHA256 != nil && b.Sections[intentsSection].SHA256 != nil
}

// current reports whether the block still describes the segments, given their present stamps.
func (b *block) current(stamp func(first uint64) audit.Stamp) bool {
	for first, then := range b.Sources {
		if stamp(first) != then {
			return false
		}
	}
	return !b.bad.Load()
}

// mac returns "" while the node is sealed.
func (t *Totals) mac(header []byte) string {
	return t.log.Hash(audit.Domain{Kind: "audit totals", Name: totalsVersion}, header)
}

// writeBlock stores b with the given sections, and adds it to the known blocks.
func (t *Totals) writeBlock(b *block, sections map[detail][]byte) error {
	var body []byte
	for _, d := range slices.Sorted(maps.Keys(sections)) {
		data := sections[d]
		hash := sha256.Sum256(data)
		b.Sections[d], body = section{int64(len(body)), int64(len(data)), hash[:]}, append(body, data...)
	}
	header, err := json.Marshal(b)
	if err != nil {
		return err
	}
	mac := t.mac(header)
	if mac == "" {
		return errSealed
	}
	head, name := fmt.Appendf(nil, "%s\n%s\n", mac, header), blockName(b.Seqs)
	if err := t.files.Write(name, slices.Concat(head, body)); err != nil {
		return err
	}
	b.start, t.blocks[name] = int64(len(head)), b
	return nil
}

// readBlock reads and authenticates the beginning of a file.
func (t *Totals) readBlock(name string) (*block, error) {
	f, err := t.files.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	lines := bufio.NewReader(io.LimitReader(f, maxHeaderBytes))
	stored, _ := lines.ReadBytes('\n') // after an error, the HMAC does not match
	header, _ := lines.ReadBytes('\n')
	mac := t.mac(bytes.TrimSuffix(header, []byte("\n")))
	if mac == "" {
		return nil, errSealed
	}
	b := &block{start: int64(len(stored) + len(header))}
	if !hmac.Equal(stored, []byte(mac+"\n")) || json.Unmarshal(header, b) != nil || blockName(b.Seqs) != name {
		return nil, errBadBlock
	}
	return b, nil
}

// readSection returns an authenticated section. If that fails, the block is rebuilt soon.
func (t *Totals) readSection(b *block, d detail) ([]byte, error) {
	s := b.Sections[d]
	data := make([]byte, s.Size)
	f, err := t.files.Open(blockName(b.Seqs))
	if err == nil {
		defer f.Close()
		_, err = f.ReadAt(data, b.start+s.Offset)
	}
	if hash := sha256.Sum256(data); err != nil || !bytes.Equal(hash[:], s.SHA256) {
		b.bad.Store(true)
		t.outdated.Store(true)
		return nil, errBadBlock
	}
	return data, nil
}

func (t *Totals) readIntents(b *block) (writes blockIntents, err error) {
	data, err := t.readSection(b, intentsSection)
	if err == nil {
		err = json.Unmarshal(data, &writes)
	}
	return writes, err
}
