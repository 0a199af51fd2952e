package keyring

import (
	"bytes"
	"encoding/base64"
)

// backupMarker is the base64 of `{"policy"`, with which every backup of Vault and OpenBao begins.
const backupMarker = "eyJwb2xpY3ki"

// backupJSON returns the JSON of the key backup in text, which the caller must wipe. It accepts the
// base64 text alone or inside the output of `vault read` in any format, with line breaks, quotes, a
// byte order mark or in UTF-16. It also accepts the decoded JSON. Errors wrap ErrImport.
func backupJSON(text []byte) ([]byte, error) {
	plain := plainASCII(text)
	defer clear(plain)
	rest := bytes.Trim(plain, " \t\r\n\"'")
	at := bytes.Index(rest, []byte(backupMarker))
	if at < 0 && bytes.HasPrefix(rest, []byte("{")) {
		start := bytes.IndexByte(text, '{')
		return bytes.Clone(text[start:]), nil
	}
	encoded, rest := joinBase64(rest[max(at, 0):])
	defer clear(encoded)
	if bytes.Contains(rest, []byte(backupMarker)) {
		return nil, importError("the text contains several backups; restore one at a time")
	}
	out := make([]byte, base64.RawStdEncoding.DecodedLen(len(encoded)))
	n, err := base64.RawStdEncoding.Decode(out, encoded)
	if err != nil || !bytes.HasPrefix(out[:n], []byte("{")) {
		clear(out)
		if at >= 0 {
			return nil, errBackupDamaged
		}
		return nil, errNoBackup
	}
	return out[:n], nil
}

var (
	errNoBackup      = importError("this is not a key backup of Vault or OpenBao; make one with 'vault read -field=backup transit/backup/NAME'")
	errBackupDamaged = importError("the backup is truncated or altered; " +
		"make it again with 'vault read -field=backup transit/backup/NAME'")
)

// plainASCII returns a copy of text without NUL and non-ASCII bytes, which turns UTF-16 into ASCII and
// drops byte order marks. It also resolves the JSON escapes that encoders use in base64 text.
func plainASCII(text []byte) []byte {
	out := make([]byte, 0, len(text))
	for _, c := range text {
		if c != 0 && c < 0x80 {
			out = append(out, c)
		}
	}
	escapes := [][2]string{{`\n`, "\n"}, {`\r`, "\r"}, {`\/`, "/"}, {`\u002B`, "+"}, {`\u002b`, "+"}, {`\u003D`, "="}, {`\u003d`, "="}}
	n := 0
	for i := 0; i < len(out); i, n = i+1, n+1 {
		c := out[i]
		for j := 0; c == '\\' && j < len(escapes); j++ {
			if bytes.HasPrefix(out[i:], []byte(escapes[j][0])) {
				c, i = escapes[j][1][0], i+len(escapes[j][0])-1
			}
		}
		out[n] = c
	}
	clear(out[n:])
	return out[:n]
}

// joinBase64 returns a copy of the base64 text at the start of text, without padding, and the
// remainder. The base64 text continues after white space unless what follows is a YAML key or
// anything else that is not base64.
func joinBase64(text []byte) (encoded, rest []byte) {
	encoded = make([]byte, 0, len(text))
	for {
		n := 0
		for n < len(text) && isBase64(text[n]) {
			n++
		}
		if n == 0 || len(encoded) > 0 && n < len(text) && bytes.IndexByte([]byte(" \t\r\n=\"'"), text[n]) < 0 {
			return encoded, text
		}
		encoded, text = append(encoded, text[:n]...), bytes.TrimLeft(text[n:], " \t\r\n")
	}
}

func isBase64(c byte) bool {
	return c >= 'A' && c <= 'Z' || c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c == '+' || c == '/'
}
