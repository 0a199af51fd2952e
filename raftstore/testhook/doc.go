// Package testhook names the places where a test can kill or pause a server, and the limits that it
// can lower. It lies beside raftstore because that is the lowest package with such a place.
//
// In an ordinary build [At] is empty and [Limit] returns its argument, so the compiler removes both.
// The build tag signet_testhook selects the working versions, and with them the clock of kms/clock
// and the key recorder of the keyring. Such a build says so in its version.
//
// Every package that imports this one, directly or not, is compiled again for that build. Hook the
// highest package that will do, and never a pure one.
//
// Tests use the hooks through test/harness/apitest: Hooked, Limit, Node.CrashAt and Node.HoldAt.
package testhook
