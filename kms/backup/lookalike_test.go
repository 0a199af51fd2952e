package backup

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"io"
	"strings"
	"testing"
)

func TestOtherFilesAreNamed(t *testing.T) {
	t.Parallel()
	raw := written(t, content())
	z, err := gzip.NewReader(bytes.NewReader(raw))
	if err != nil {
		t.Fatal(err)
	}
	unpacked, err := io.ReadAll(z)
	if err != nil {
		t.Fatal(err)
	}
	for want, data := range map[string]string{
		"is empty":           "",
		"a tombstones file":  tombstonesStart + `","format_version":1}`,
		"API error response": `{"errors":["permission denied"]}`,
		"it was unpacked":    string(unpacked),
		"in base64":          base64.StdEncoding.EncodeToString(raw),
		"converted as text":  "\xff\xfe\x1f\x00\x8b\x00\x08\x00\x00\x00\x00\x00",
		"snapshot of Vault":  string(pack(t, []file{{fileMeta, `{"Version":1}`, 0o644}})),
	} {
		if _, err := all(strings.NewReader(data)); !errors.Is(err, ErrFormat) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if _, err := ReadTombstones(bytes.NewReader(raw), nil); !errors.Is(err, ErrTombstones) || !strings.Contains(err.Error(), "the backup instead") {
		t.Errorf("a backup as tombstones: %v", err)
	}
}
