// Package smoke has the quick tier's tests of real daemons: a signature, a JWT, a kill, and a failover. The other
// subjects in test/e2e test these in depth, in the slow tier. It has only tests.
package smoke
