// Package access looks up tokens, applications and compiled policies in a view of the state. It
// never changes the state or writes audit records.
package access
