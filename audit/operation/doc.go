// Package operation describes every operation that a route serves or an audit record names. Audit
// searches, policy warnings, the CLI, and the console all read this one table, so a new route needs one
// row in table.go and no entry in any of them.
//
// The table only describes operations. Each service checks the policies itself, and a test in package
// api compares those decisions with the table. The package imports nothing from the project, so that
// every layer can use it.
package operation
