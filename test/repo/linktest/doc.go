// Package linktest checks the links in the repository's Markdown, the references to the manual in all other files, and
// that the manual's index lists every page. It doesn't follow links to other hosts.
package linktest
