package state

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/tombstone"
)

func readLines(lines ...string) (*tombstone.Set, error) {
	t := tombstone.NewSet()
	for _, line := range lines {
		if err := t.Add([]byte(line)); err != nil {
			return nil, err
		}
	}
	return t, t.Done()
}

// entries returns a tombstone line that revokes n JWTs with consecutive IDs, starting at "from".
func entries(from, n int) string {
	var b []byte
	for i := range n {
		b = append(binary.BigEndian.AppendUint64(b, 0), make([]byte, 8)...)
		binary.BigEndian.PutUint32(b[len(b)-16:], uint32(from+i))
		b = binary.BigEndian.AppendUint32(b, 77)
		b = binary.BigEndian.AppendUint64(b, uint64(revocation.MarkRevoked))
	}
	return `{"issued":"` + base64.StdEncoding.EncodeToString(b) + `"}`
}

func TestTombstoneLinesAreCanonical(t *testing.T) {
	t.Parallel()
	const (
		destroyed = `{"destroyed":{"mount":"m","name":"a","last":2,"at":5}}`
		key       = `{"key":{"mount":"m","name":"b","latest":3,"min_available":1,"min_decryption":1,"min_encryption":0}}`
		version   = `{"version":{"mount":"m","name":"b","version":2,"state":"compromised","kid":"k","compromised":9}}`
		blocked   = `{"blocked":{"name":"app","since":7}}`
		allowed   = `{"application":"web"}`
		identity  = `{"identity":{"mount":"m","name":"b","version":3,"kid":"k","fingerprint":"AQ=="}}`
		mount     = `{"mount":{"uuid":"m","deleted":4}}`
	)
	good, err := readLines(destroyed, key, version, blocked, allowed, entries(1, tombstone.EntriesPerLine), entries(tombstone.EntriesPerLine+1, 3), identity, mount)
	if err != nil {
		t.Fatal(err)
	}
	if n := good.Counts(); n != (tombstone.Counts{Destroyed: 1, Keys: 1, Versions: 1, Applications: 1, Issued: tombstone.EntriesPerLine + 3}) {
		t.Errorf("%+v", n)
	}
	if v := good.VersionsOf("m", "b"); len(v) != 1 || v[0].Number != 2 || len(good.VersionsOf("m", "a")) != 0 {
		t.Errorf("%+v", v)
	}
	for desc, lines := range map[string][]string{
		"nothing":                 {""},
		"no object":               {"1"},
		"an empty object":         {"{}"},
		"a space":                 {" " + key},
		"another order of fields": {`{"key":{"name":"b","mount":"m","latest":3,"min_available":1,"min_decryption":1,"min_encryption":0}}`},
		"an unknown field":        {strings.Replace(key, `"latest"`, `"x":1,"latest"`, 1)},
		"two things":              {strings.TrimSuffix(destroyed, "}") + "," + strings.TrimPrefix(key, "{")},
		"twice":                   {key, key},
		"out of order":            {key, destroyed},
		"names out of order":      {key, strings.Replace(key, `"b"`, `"a"`, 1)},
		"no name":                 {strings.Replace(key, `"b"`, `""`, 1)},
		"a slash in a name":       {strings.Replace(key, `"b"`, `"b/c"`, 1)},
		"a zero byte in a name":   {strings.Replace(key, `"b"`, `"b\u0000c"`, 1)},
		"another issuer":          {strings.Replace(key, `"latest"`, `"issuer":"c","latest"`, 1)},
		"minimum above latest":    {strings.Replace(key, `"min_available":1`, `"min_available":4`, 1)},
		"no version":              {strings.Replace(key, `"latest":3`, `"latest":0`, 1)},
		"an active version":       {key, strings.Replace(version, "compromised", "active", 1)},
		"no state":                {key, strings.Replace(version, `"compromised",`, `"odd",`, 1)},
		"version 0":               {key, strings.Replace(version, `"version":2`, `"version":0`, 1)},
		"a version too many":      {key, strings.Replace(version, `"version":2`, `"version":4`, 1)},
		"a version of nothing":    {version},
		"an unnamed application":  {strings.Replace(blocked, `"app"`, `""`, 1)},
		"not blocked":             {strings.Replace(blocked, `:7`, `:0`, 1)},
		"allowed before blocked":  {allowed, blocked},
		"allowed twice":           {allowed, allowed},
		"an identity of no key":   {strings.Replace(identity, `"k"`, `""`, 1)},
		"a mount without a uuid":  {strings.Replace(mount, `"m"`, `""`, 1)},
		"mount before identity":   {mount, identity},
		"no entries":              {`{"issued":""}`},
		"bad base64":              {`{"issued":"?"}`},
		"half an entry":           {`{"issued":"AAAA"}`},
		"entries out of order":    {entries(2, 1) + "", entries(1, 1)},
		"a line that is not full": {entries(1, 2), entries(3, 2)},
		"entries again":           {entries(1, tombstone.EntriesPerLine), entries(tombstone.EntriesPerLine, 1)},
		"a mark that none has":    {`{"issued":"` + base64.StdEncoding.EncodeToString(make([]byte, revocation.EntrySize)) + `"}`},
		"a line too long":         {`{"blocked":{"name":"` + strings.Repeat("a", tombstone.MaxLine) + `","since":7}}`},
	} {
		if _, err := readLines(lines...); !errors.Is(err, tombstone.ErrInvalid) {
			t.Errorf("%s: %v", desc, err)
		}
	}
}

// Any input that parses must re-encode to the same bytes.
func FuzzTombstones(f *testing.F) {
	m, i := issuing(f, "acme")
	deletable(m, "web")
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "web"})
	id := m.key(i).Token("jti")
	m.ok(revoking(i, issuerstate.Revocation{ID: id[:], Exp: m.now/1e9 + 600}))
	m.ok(&SetVersionState{Mount: testMount, Name: "acme", Issuer: "acme", Number: 1, State: keystate.Suspended})
	m.ok(application("app"))
	m.ok(&authstate.SetApplicationState{Name: "app", Blocked: true})
	m.ok(application("web"))
	var all bytes.Buffer
	_ = m.s.Tombstones().Each(func(line []byte) error { all.Write(line); return all.WriteByte('\n') })
	f.Add(all.Bytes())
	f.Add([]byte(entries(1, 3) + "\n"))
	f.Add([]byte("{}\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		in := tombstone.NewSet()
		for line := range bytes.Lines(b) {
			whole, ended := bytes.CutSuffix(line, []byte("\n"))
			if !ended || in.Add(whole) != nil {
				return
			}
		}
		if in.Done() != nil {
			return
		}
		var again bytes.Buffer
		if err := in.Each(func(line []byte) error { _, err := fmt.Fprintf(&again, "%s\n", line); return err }); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(again.Bytes(), b) {
			t.Fatalf("%q is read, and %q is written", b, again.Bytes())
		}
	})
}
