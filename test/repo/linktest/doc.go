// Package linktest checks the links in the repository's Markdown, the references to the manual in all other files, and
// that the manual's index lists every page. It doesn't follow links to other hosts.
//
// It also checks that the READMEs of deploy and test list what those folders contain, and that the guides quote the
// deployment files exactly. Other tests check the table of moved pages, and the number of pages at the top of docs/.
package linktest
