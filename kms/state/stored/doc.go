// Package stored holds what all subjects of the replicated state share: Command, Basis and the feature
// levels that several of them check, the Section of a snapshot, keys of time-ordered indexes, and Secret.
// It knows no record type.
package stored
