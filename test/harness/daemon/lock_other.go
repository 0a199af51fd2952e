//go:build !unix

package daemon

// lockBuild does nothing on this platform, where the server doesn't run.
func lockBuild([]string) (unlock func()) { return func() {} }
