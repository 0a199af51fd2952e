// Package errs defines the errors that clients see. Each sentinel carries its HTTP status, stable
// code and default text; match it with errors.Is and change its text with Errorf. An error without
// a code reaches the client as "internal".
package errs
