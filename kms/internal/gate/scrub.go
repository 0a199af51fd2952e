package gate

import (
	"regexp"
	"strings"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/wire"
)

// Patterns of tokens, secret ids and shares. People paste these into the wrong field, such as a key
// name, and audit records are kept for years.
//
//	a token          "sgt." and 43 characters of base64url
//	a wrapping token "sgw." and at least as many; a batch token likewise with "sgb."
//	a secret id      "sgs." and 43 characters of base64url
//	a refresh token  "sgr." and over 43 characters of base64url; an authorization code likewise with "sgc."
//	an opaque token  "sgo." and over 43 characters of base64url
//	a join token     "sgj1.", its id, and two times 43 characters, with dots between them
//	a signed token   base64url of a JSON object, a dot, and more base64url
//	a share, hex     96 digits
//
// share.go recognizes shares in base64, and damaged shares.
var tokenOrHex = regexp.MustCompile(`sg[tsw]\.[A-Za-z0-9_-]{20,}|sg[rcbo]\.[A-Za-z0-9_-]{43,}|` +
	`sgj1\.[A-Za-z0-9_-]+\.[A-Za-z0-9_-]{20,}|eyJ[A-Za-z0-9_-]{8,}\.[A-Za-z0-9_-]+|[0-9a-fA-F]{96}`)

const (
	// shortestSecret is the length below which strings are not scanned.
	shortestSecret = 24
	redacted       = "[redacted]"
)

// Scrub redacts each slash-separated segment of s that appears to contain a token or share. It
// replaces whole segments, because text next to a match may belong to the secret. If a share spans
// segments, the rest of s is dropped too.
func Scrub(s string) string {
	if !hasSecret(s, shareIn) {
		return s
	}
	// Cut first. Once a segment is redacted, the other segments of a share that it touched are unrecognizable.
	if at := slashedShareIn(s); at >= 0 {
		at = min(at, shareIn(s))
		return Scrub(s[:strings.LastIndexByte(s[:at], '/')+1]) + redacted
	}
	segments := strings.Split(s, "/")
	for i, segment := range segments {
		if tokenOrHex.MatchString(segment) || wholeShareIn(segment) >= 0 {
			segments[i] = redacted
		}
	}
	s = strings.Join(segments, "/")
	if at := shareAt(s, shareIn); at >= 0 {
		s = s[:strings.LastIndexByte(s[:at], '/')+1] + redacted
	}
	return s
}

// Maximum lengths in bytes of the path and method in an audit record. They are long enough for
// every route, and keep callers from filling the disk with oversized records.
const (
	maxPath   = 512
	maxMethod = 16
)

// ScrubPath scrubs a request path and truncates it with "..." if it is too long.
func ScrubPath(path string) string { return shorten(scrubWholePath(path), maxPath) }

func scrubWholePath(path string) string {
	// A path has lost its trailing slash, which is the last character of one share in 64.
	if len(path) >= shortestShare && shareAt(path+"/", shareIn) >= 0 {
		path = strings.TrimSuffix(Scrub(path+"/"), "/")
	}
	return Scrub(path)
}

// ScrubMethod scrubs an HTTP method and truncates it if it is too long.
func ScrubMethod(method string) string { return shorten(Scrub(method), maxMethod) }

// shorten truncates s. Call it after Scrub, which would not recognize a truncated secret.
func shorten(s string, most int) string {
	if len(s) <= most {
		return s
	}
	return s[:most] + "..."
}

// shareAt returns the offset in s at which find reports an unseal share, or -1.
//
// A path's mount and the rest are searched apart, because long names can add up to a share's length.
func shareAt(s string, find func(string) int) int {
	mount, _, ok := mountpath.CutTransit(s)
	if !ok {
		mount, _, ok = mountpath.CutAppRole(s)
	}
	if !ok || find(s[:len(mount)+1]) >= 0 { // a share may end in a slash
		return find(s)
	}
	if at := find(s[len(mount):]); at >= 0 {
		return len(mount) + at
	}
	return -1
}

// LooksSecret reports whether s appears to contain a token or a whole share, and so must be rejected as a
// name or as metadata. Text that only resembles a damaged share is accepted, because ordinary values can
// have that form too. Scrub still redacts it.
func LooksSecret(s string) bool { return hasSecret(s, wholeShareIn) }

func hasSecret(s string, findShare func(string) int) bool {
	return mayBeSecret(s) && (tokenOrHex.MatchString(s) || shareAt(s, findShare) >= 0)
}

// mayBeSecret is a cheap prefilter. It avoids running the regular expressions on ordinary names and
// paths.
func mayBeSecret(s string) bool {
	if len(s) < shortestSecret {
		return false
	}
	return len(s) >= shortestShare || strings.Contains(s, "sgt.") || strings.Contains(s, "sgs.") ||
		strings.Contains(s, "sgw.") || strings.Contains(s, "sgb.") ||
		strings.Contains(s, "sgr.") || strings.Contains(s, "sgc.") || strings.Contains(s, "sgo.") ||
		strings.Contains(s, "sgj1.") || strings.Contains(s, "eyJ")
}

// ApprovalDigests is the audit field that lists the digests of a request for approval.
const ApprovalDigests = "approval.digests"

// scrub redacts secrets in the caller-controlled fields of r.
func scrub(r *audit.Record) {
	path := r.Path
	r.Path = scrubWholePath(path)
	hidden := strings.Contains(r.Path, redacted)
	r.Path, r.Method = shorten(r.Path, maxPath), ScrubMethod(r.Method)
	for _, name := range []*string{&r.Key, &r.Issuer, &r.Profile, &r.JTI} {
		*name = Scrub(*name)
		if hidden && *name != "" {
			// An unseal share can contain slashes, so a name parsed from the path may be a fragment
			// of one. Scrub would not recognize the fragment.
			*name = redacted
		}
	}
	for name, value := range r.Fields {
		if name == wire.AuditApprovalDigest || name == ApprovalDigests {
			continue // the server formats these, and a long digest would be mistaken for a share in hex
		}
		if name == wire.AuditSettings || name == wire.AuditPrevious {
			continue // package changes scrubs each value, which keeps the JSON intact
		}
		if hidden && value != "" && strings.Contains(path, value) {
			r.Fields[name] = redacted
		}
		if hasSecret(value, shareIn) {
			r.Fields[name] = Scrub(value)
		}
		if hasSecret(name, shareIn) {
			r.Fields[Scrub(name)] = r.Fields[name]
			delete(r.Fields, name)
		}
	}
	scrubClaims(r.Claims)
	for i := range r.Hashes {
		scrubClaims(r.Hashes[i].Claims)
		r.Hashes[i].JTI = Scrub(r.Hashes[i].JTI)
	}
}

func scrubClaims(claims []audit.Claim) {
	for i := range claims {
		claims[i].Name = Scrub(claims[i].Name)
		if !strings.HasPrefix(claims[i].Value, audit.HashPrefix) {
			claims[i].Value = Scrub(claims[i].Value)
		}
	}
}
