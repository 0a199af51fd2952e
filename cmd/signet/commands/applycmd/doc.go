// Package applycmd has the commands apply and export, which keep a cluster's configuration in files.
//
// It is a client of the ordinary API, and keeps no state: the files and the cluster are all it compares. It
// never removes a key, an issuer or a mount, and never reads or prints a secret from a file.
//
// An object's settings have one normal form, in which defaults are written out. Files and responses are both
// brought into it, so that equal forms mean that a write would change nothing.
//
// Start reading at the table in kinds.go, then makePlan in plan.go. Each setting's name, default, and
// safe changes come from the tags of its wire type; see package kms/settings.
package applycmd
