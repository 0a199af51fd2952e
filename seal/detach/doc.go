// Package detach lets a caller stop waiting for work that can't be interrupted, such as a system call on a hung volume.
//
// It never stops the work itself. Work that its caller has abandoned may continue at any later time, so it must not
// use memory that the caller will change.
//
// Each blocked system call occupies a thread. A [Limit] counts a call until it really returns, so that retries can't
// use up the process's threads.
//
// Start reading at [Call].
package detach
