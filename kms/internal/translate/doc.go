// Package translate maps the errors of lower packages, such as state, keyring and raftstore, to the
// sentinel errors of package errs and to audit outcomes. To make a new error visible to clients,
// add it to the translations table.
package translate
