// Package wording keeps the text of messages out of tests, so that rewording a message changes only a golden file.
//
// A test asserts an error's code and field itself, and names the expected message by a key that starts with "@":
//
//	if !errors.Is(err, errs.BadRequest) || !wording.Says(t, err.Error(), "@ttl-above-max") {
//
// A CLI script does the same with "says stderr @ttl-above-max". Each line of the package's testdata/wording.txt
// has a key and a regular expression that the message must match. If the cases that share a key get different
// messages, the key has several lines, and any of them may match.
//
// After you reword a message or add a key, run
//
//	./scripts/test --update [PACKAGES]
//
// It replaces each expression that no longer matches with the message that the test got, and removes the keys that
// no test mentions. Review the diff: many rejections share a code, so the message is what proves that the right
// check rejected the request. You can also edit the file by hand.
//
// An update masks every word that might be a secret or vary between runs, such as a number, an ID, or a URL, unless
// the previous expression contained that word. It never changes an expression that still matches.
//
// Don't use a key for a text that Vault's clients match on, because that text must not change. Write the text itself.
package wording
