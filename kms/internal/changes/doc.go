// Package changes adds an object's settings to the audit record of a write, so that past access can be reconstructed.
//
// It has no list of settings. It takes their names from the request type's declaration (see package settings), and
// their values from what a read of the resulting object returns. A new setting is therefore recorded automatically.
//
// No secret reaches a record. A wire.Secret, a setting with api:"hmac", and the credentials in a URL become HMACs,
// PEM blocks become fingerprints, and all other text is scrubbed. A record that lacks a setting says so.
//
// Start reading at [Note]. A restore changes many objects at once, so [NoteRestore] records only their names.
package changes
