// Package secrettext finds shares and tokens in saved text, which may be the whole output of the command that
// created them, as a table or as JSON. The CLI reads stdin with it, and the daemon reads its join token file.
//
// A kind names the secret that is wanted, such as "share" or "join token". No error quotes the text.
package secrettext
