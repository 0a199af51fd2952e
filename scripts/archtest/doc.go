// Package archtest checks the module's code against the tables in rules_test.go: allowed
// imports, restricted identifiers and pure packages.
//
// It reads syntax, not types, so it sees the files of all build tags and works while a package
// does not compile. It skips tests and nested modules. A table entry that no code needs is an
// error too, so the tables always describe the code.
package archtest
