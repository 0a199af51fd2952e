// Package archtest checks the module's code against the tables in rules_test.go: layers,
// forbidden imports, restricted identifiers and pure packages.
//
// It reads syntax, not types, so it sees the files of all build tags and works while a package
// does not compile. It skips tests and nested modules. A path that does not exist and an
// exception that no code needs are errors too, so the tables cannot rot.
//
// recompile_test.go limits how many packages go test compiles a second time.
package archtest
