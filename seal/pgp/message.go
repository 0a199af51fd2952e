package pgp

import "regexp"

// message matches an OpenPGP message in armor, hex or base64. A message starts with a session key
// packet (RFC 9580, section 5.1), and is longer than any share or token.
var message = regexp.MustCompile(`^(?:-----BEGIN PGP MESSAGE|(?:c1|8[45])[0-9a-f]{120,}$|(?:w[Q-Za-f]|h[A-Za-f])[A-Za-z0-9+/\r\n]{100,}=*$)`)

// IsMessage reports whether text looks like a share or token that is still encrypted.
func IsMessage(text string) bool { return message.MatchString(text) }
