// Package otherdata tells whether a file contains more than the one value that a command picked out of it.
//
// It never extracts a value, and never decides what a command does. A command whose output replaces the file rejects
// other data, and a command that only reads the value warns that it ignored the rest.
//
// Quotes, Markdown fences, and the fields that Signet's and Vault's commands print beside a value aren't other data.
//
// Start with BesideResult.
package otherdata
