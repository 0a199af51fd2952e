// Package savedtext normalises text that was saved or pasted through editors, shells and web pages.
// It handles byte order marks, UTF-16 from PowerShell, indentation, quotes, Markdown, and leading
// labels, and returns either the clean text or an error that explains the problem.
//
// It never guesses: ambiguous text is returned unchanged, for the caller's parser to reject.
package savedtext
