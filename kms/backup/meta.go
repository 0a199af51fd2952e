package backup

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// Format is the format name in a backup's metadata. Version is incremented for every format change
// that older builds cannot read.
const (
	Format  = "signet-backup"
	Version = 1
)

// Meta is a backup's plaintext metadata. It contains no secrets. Like the other files in the
// backup, it is authenticated by the encrypted list of checksums.
type Meta struct {
	Format        string    `json:"format"`
	Version       int       `json:"format_version"`
	ClusterID     string    `json:"cluster_id"`
	ClusterEpoch  uint64    `json:"cluster_epoch"` // epoch of the cluster's member list
	RosterVersion uint64    `json:"roster_version"`
	Generation    uint64    `json:"generation"`    // how many times the cluster had been restored when this backup was taken
	Index         uint64    `json:"index"`         // index of the last log entry in the state
	CommandEpoch  uint64    `json:"command_epoch"` // CommandEpoch and CommandSeq identify the last applied command
	CommandSeq    uint64    `json:"command_seq"`
	Term          uint64    `json:"term"`          // barrier key version that encrypts the state
	Time          time.Time `json:"time"`          // the state machine's clock, in UTC
	StateSize     int64     `json:"state_size"`    // size of the encrypted state in bytes
	Made          time.Time `json:"made,omitzero"` // start time of the backup (UTC, whole seconds); zero in old backups
	Node          string    `json:"node"`          // node that wrote the backup
	Software      string    `json:"software"`      // Signet version that wrote the backup
}

// ErrFormat is wrapped by every error about a malformed backup.
var ErrFormat = errors.New("not a valid backup")

func formatError(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrFormat, fmt.Sprintf(format, args...))
}

func (m *Meta) marshal() ([]byte, error) {
	b, err := json.MarshalIndent(m, "", "  ")
	return append(b, '\n'), err
}

// parseMeta accepts only the canonical encoding that marshal produces, so that equal metadata
// always has the same checksum.
func parseMeta(b []byte) (*Meta, error) {
	var kind struct {
		Format  string `json:"format"`
		Version int    `json:"format_version"`
	}
	if err := json.Unmarshal(b, &kind); err != nil || kind.Format != Format {
		return nil, formatError("%s has no valid format identifier", fileMeta)
	}
	if kind.Version != Version {
		return nil, formatError("its format is version %d, but this release of Signet reads only version %d",
			kind.Version, Version)
	}
	m := new(Meta)
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	if err := d.Decode(m); err != nil {
		return nil, formatError("%s is damaged", fileMeta)
	}
	again, err := m.marshal()
	if err != nil || !bytes.Equal(again, b) {
		return nil, formatError("%s was edited or reformatted; use the file as it was saved", fileMeta)
	}
	if m.ClusterID == "" || m.StateSize <= 0 || m.Index == 0 || m.Term == 0 {
		return nil, formatError("%s is incomplete", fileMeta)
	}
	return m, nil
}
