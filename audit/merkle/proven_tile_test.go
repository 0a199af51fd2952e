package merkle

import (
	"bytes"
	"errors"
	"os"
	"testing"

	"golang.org/x/mod/sumdb/tlog"
)

func TestTilesAreProvenAtEveryLevel(t *testing.T) {
	t.Parallel()
	l := newTestLog(t, 1, 256, 300, 65536, 65536+256+3)
	for _, head := range l.heads {
		for _, tile := range tlog.NewTiles(tileHeight, 0, head.N) {
			if tile.N > 1 && tile.N < 255 {
				continue
			}
			for _, tile.W = range []int{tile.W, 1} {
				want, _ := l.Tile(tile)
				if got, err := l.ProvenTile(head, tile); err != nil || !InTree(tile, head.N) || !bytes.Equal(got, want) {
					t.Errorf("%s at size %d: %v", tile.Path(), head.N, err)
				}
			}
		}
	}

	head := l.heads[len(l.heads)-1]
	first := tlog.Tile{H: tileHeight, W: 1}
	for _, name := range []string{"tile/0/000", "tile/1/000", "tile/2/000"} {
		data, err := os.ReadFile(l.path(name))
		must(t, err)
		data[len(data)-1]++
		must(t, os.WriteFile(l.path(name), data, 0o600))
		if _, err := l.ProvenTile(head, first); !errors.Is(err, ErrTiles) {
			t.Errorf("after a change to %s: %v", name, err)
		}
		data[len(data)-1]--
		must(t, os.WriteFile(l.path(name), data, 0o600))
	}
}

func TestTilesBeyondTheTree(t *testing.T) {
	t.Parallel()
	for _, tile := range []tlog.Tile{{N: 1, W: 45}, {N: 1, W: 256}, {N: 2, W: 1}, {N: 1 << 62, W: 256}, {L: 1, W: 2}, {L: 2, W: 1}, {L: 1 << 61, W: 1}, {L: -1, W: 1}, {}} {
		if tile.H = tileHeight; InTree(tile, 300) {
			t.Errorf("%+v is in a tree of 300 leaves", tile)
		}
	}
}
