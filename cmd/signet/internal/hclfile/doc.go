// Package hclfile parses HCL and its JSON form within limits on memory and time.
//
// HCL's own parsers need about 100 times a text's size in memory, recurse once for each bracket or operator, and evaluate
// any expression. This package scans the text first. The scan enforces the limits, and cuts a large file into parts that
// HCL parses one at a time. A Budget then limits what the expressions compute.
//
// The scan never interprets a value. HCL parses every byte, and a part that ended inside a string, heredoc, comment, or block
// would be a syntax error, so a wrong cut can't change what a file means.
//
// Start reading at Parts in parse.go.
package hclfile
