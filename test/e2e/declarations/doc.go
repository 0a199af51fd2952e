// Package declarations checks the default and enum tags of the wire types against a real daemon. It has only tests.
package declarations
