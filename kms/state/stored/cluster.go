package stored

import "time"

// Cluster holds the cluster's identity and secrets, which are set at genesis.
type Cluster struct {
	ID       string `codec:"i"` // UUID
	Name     string `codec:"n"`
	Created  int64  `codec:"c"` // unix nanoseconds
	TokenKey Secret `codec:"t"` // 32 bytes: MACs the tokens that this cluster issues
	AuditKey Secret `codec:"a"` // 32 bytes: keys the hashes in audit records
	Dev      bool   `codec:"d"` // development mode: also accept tokens without a MAC
}

// Mount is one mounted engine.
type Mount struct {
	UUID        string `codec:"u"`
	Path        string `codec:"p"` // with its trailing slash, "transit/"
	Type        string `codec:"t"` // "transit"
	Description string `codec:"d"`
	Accessor    string `codec:"a"`

	// Grace is the default time during which a deleted key can be undeleted, in nanoseconds. 0
	// means DefaultGrace, and NoGrace means none.
	Grace int64 `codec:"g,omitempty"` // since feature level 2
}

// NoGrace is the Mount.Grace value that destroys keys as soon as they are deleted.
const NoGrace = -1

// DefaultGrace is the deletion grace period of a mount that has none configured.
const DefaultGrace = 7 * 24 * time.Hour

// Autopilot configures how the leader reconciles cluster members. Durations are in nanoseconds.
type Autopilot struct {
	Cleanup       bool   `codec:"c,omitempty"` // remove dead nodes
	DeadAfter     int64  `codec:"d"`           // a node is dead after being unreachable this long
	LastContact   int64  `codec:"l"`           // a node is unhealthy after this long without a leader
	MaxTrailing   uint64 `codec:"t"`           // a node is unhealthy if it lags by more than this many log entries
	MinQuorum     uint64 `codec:"q,omitempty"` // Cleanup leaves at least this many voters
	Stabilization int64  `codec:"s"`           // how long a node must be healthy to become a voter
}

// DefaultAutopilot returns the settings used until autopilot is configured.
func DefaultAutopilot() Autopilot {
	const second = 1e9
	return Autopilot{DeadAfter: 24 * 60 * 60 * second, LastContact: 10 * second, MaxTrailing: 1000, Stabilization: 2 * second}
}

// Suspended reports whether this restore suspended v and v has not changed state since. r may be
// nil.
func (r *DisasterRecovery) Suspended(v *KeyVersion) bool {
	return r != nil && v.State == Suspended && v.Suspended == r.Time
}

// Membership is the part of the cluster configuration that is kept in the encrypted state. The
// member list is not here, because sealed nodes must be able to read it. It is in the membership
// record, a plaintext part of the log entry that changed the list.
type Membership struct {
	Version    uint64      `codec:"v"`           // version of the current membership record; 0 at genesis
	CAKey      Secret      `codec:"k,omitempty"` // signs member certificates; PKCS #8 (RFC 5208)
	JoinTokens []JoinToken `codec:"j,omitempty"`
	Level      uint64      `codec:"l,omitempty"` // the cluster's feature level; never decreases
	Autopilot  *Autopilot  `codec:"a,omitempty"` // nil means DefaultAutopilot
}

// JoinToken lets one node join the cluster once. Only the token's hash is stored.
type JoinToken struct {
	ID       string `codec:"i"`
	Hash     []byte `codec:"h"` // 32 bytes
	NodeID   string `codec:"n"`
	Suffrage string `codec:"s"`           // the node's intended role: voter or replica
	Created  int64  `codec:"c"`           // unix nanoseconds
	Expire   int64  `codec:"e"`           // unix nanoseconds
	Used     string `codec:"u,omitempty"` // incarnation (data directory ID) of the node that used the token; "" if unused
	Maker    string `codec:"m,omitempty"` // display name of its creator
}

// Rotation configures automatic rotation of the barrier key.
type Rotation struct {
	Disabled bool   `codec:"d,omitempty"`
	Interval int64  `codec:"i,omitempty"` // maximum key age in nanoseconds; 0 means no limit
	Commands uint64 `codec:"c,omitempty"` // maximum commands per key version; 0 means no limit
}

// DisasterRecovery describes a disaster-recovery restore, which rebuilds a cluster from a backup in
// an empty data directory. The first unseal writes it to the audit log.
type DisasterRecovery struct {
	At       uint64 `codec:"a"` // index of the restored state; equals State.Index until a command is applied
	Time     int64  `codec:"t"` // timestamp given to the key versions that the restore suspended, in Unix nanoseconds
	Backup   []byte `codec:"b"` // SHA-256 of the backup's file
	Index    uint64 `codec:"i"` // log index of the backup
	Taken    int64  `codec:"m"` // replicated time of the backup, unix nanoseconds
	Epoch    uint64 `codec:"e"` // the cluster's new epoch
	Accepted bool   `codec:"r"` // the operator restored without tombstones, accepting that later revocations are lost

	TombstonesIndex uint64 `codec:"x,omitempty"` // log index of the tombstones; 0 if there were none
	TombstonesTime  int64  `codec:"y,omitempty"` // unix nanoseconds
}
