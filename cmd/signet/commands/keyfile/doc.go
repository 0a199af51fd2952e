// Package keyfile reads private keys and symmetric secrets for the import commands, and wraps
// them for the server.
//
// It converts formats but leaves validating the key to the server. Callers receive only the
// wrapped key, and errors never quote the file's content.
//
// Start reading at [Reader.Wrap] in reader.go. partner.go has the files that only outbound issuers take.
package keyfile
