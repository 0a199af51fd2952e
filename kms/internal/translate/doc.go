// Package translate maps the errors of lower packages, such as state, keyring and raftstore, to the
// sentinels of package errs and to audit outcomes. A new error that clients should see needs a row
// in translations.
package translate
