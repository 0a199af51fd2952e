// Package ptytest provides pseudo-terminals for tests on Linux.
package ptytest
