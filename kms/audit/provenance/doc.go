// Package provenance answers jwt/status: it finds a token's records in the audit logs of all nodes, and
// decides whether Signet issued it.
//
// It never sees a token, only its keyed hashes, and changes no state but for findings against a log.
//
// Its invariant is that neither "issued" nor "never issued" is said wrongly. The first needs a record
// that was hashed into a tree as it was written. The second needs every record of the time to have been
// read and compared with its tree. All else is "unknown", with a doubt that says why.
//
// Start reading at [Service.Status], and see "Proving whether Signet issued a JWT" in ../checkpoint/DESIGN.md.
package provenance
