package savedtext

import "bytes"

// PEM repairs PEM text so that it has the line format of RFC 7468. It undoes indentation (from
// YAML), escaped line breaks (from JSON or an environment variable) and enclosing quotes. Text that
// needs no repair, or is not PEM, is returned unchanged. No intermediate copies are made, because
// the text may be a private key.
func PEM(text []byte) []byte {
	if !bytes.Contains(text, []byte("-----BEGIN ")) {
		return text
	}
	from := bytes.TrimSpace(text)
	if n := len(from); n > 1 && from[0] == from[n-1] && (from[0] == '"' || from[0] == '\'') {
		from = from[1 : n-1]
	}
	out := make([]byte, 0, len(text)+1)
	endLine := func() {
		out = bytes.TrimRight(out, " \t")
		if len(out) > 0 && out[len(out)-1] != '\n' {
			out = append(out, '\n')
		}
	}
	for i := 0; i < len(from); i++ {
		switch c := from[i]; {
		case c == '\\' && i+1 < len(from) && (from[i+1] == 'n' || from[i+1] == 'r'):
			i++
			endLine()
		case c == '\n' || c == '\r':
			endLine()
		case (c == ' ' || c == '\t') && (len(out) == 0 || out[len(out)-1] == '\n'):
		default:
			out = append(out, c)
		}
	}
	endLine()
	return out
}
