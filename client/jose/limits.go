package jose

import "github.com/signet-kms/signet/client/rawjson"

// ExceededLimit returns a sentence that names the limit on size or nesting that a compact token exceeds, or ""
// if it exceeds none. The sentence does not quote the token.
func ExceededLimit(token string) string {
	if len(token) > MaxToken {
		return "the token is longer than 64 KiB"
	}
	var parts [3][]byte
	if _, err := split(token, parts[:]); err != nil {
		return ""
	}
	if fault := headerOverLimit(parts[0]); fault != "" {
		return "the token's header " + fault
	}
	if err := rawjson.CheckShape(parts[1], rawjson.MaxDepth); err != nil {
		return "the token's payload " + err.Error()
	}
	return ""
}

// headerOverLimit says which limit a header exceeds, or returns "". The text continues a sentence that names the header.
func headerOverLimit(raw []byte) string {
	switch {
	case len(raw) > MaxHeader:
		return "is longer than 16 KiB"
	case !withinDepth(raw, maxHeaderDepth):
		return "has objects or arrays more than 8 deep"
	}
	return ""
}
