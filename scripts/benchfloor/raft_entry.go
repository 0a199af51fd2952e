package main

import (
	"crypto/rand"
	"errors"
	"slices"

	"github.com/hashicorp/raft"
)

// noise returns n random bytes, which stand in for an encrypted raft command.
func noise(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // crypto/rand.Read never fails
	return b
}

// sampledEntries is the number of recent log entries that entrySize samples.
const sampledEntries = 32

// entrySize returns the median size in bytes of the last commands in a raft log. The file must not
// be in use.
func entrySize(file string) (int, error) {
	store, err := openStore(file)
	if err != nil {
		return 0, err
	}
	defer func() { _ = store.Close() }()
	first, err := store.FirstIndex()
	if err != nil {
		return 0, err
	}
	last, err := store.LastIndex()
	if err != nil {
		return 0, err
	}
	var sizes []int
	for i := last; i >= first && i > 0 && len(sizes) < sampledEntries; i-- {
		var l raft.Log
		if err := store.GetLog(i, &l); err != nil {
			return 0, err
		}
		if l.Type == raft.LogCommand {
			sizes = append(sizes, len(l.Data))
		}
	}
	if len(sizes) == 0 {
		return 0, errors.New("the log has no command")
	}
	slices.Sort(sizes)
	return sizes[len(sizes)/2], nil
}
