// Package demotest has the tests of scripts/quickstart and scripts/cluster. They run the scripts as
// a newcomer does, and check what is printed and that nothing is left behind.
package demotest
