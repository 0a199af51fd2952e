package fastpath

import (
	"bytes"
	"net/http"
	"net/textproto"
	"net/url"
	"strconv"
	"strings"
)

// maxFields is the largest number of header fields on the fast path.
const maxFields = 24

// request is the storage that a connection reuses for each of its requests.
type request struct {
	r      http.Request
	url    url.URL
	header http.Header
	values [maxFields]string
	body   body
}

type body struct{ bytes.Reader }

func (*body) Close() error { return nil }

// parse returns the request at the start of b, and its size in bytes. The request is valid until the next
// call, and its body points into b.
//
// If b holds only part of a request, parse returns nil and the size, or 0 if that is not yet known. It
// returns nil and -1 for anything but this subset of RFC 9112, in which no two parsers can disagree:
//
//   - The method is POST or PUT, and the version is HTTP/1.1.
//   - The target is an absolute path of unreserved characters, without escapes or a query.
//   - Every line ends in CRLF. A field's name has letters, digits and hyphens, and is not repeated.
//     Its value is printable ASCII.
//   - Host and Content-Length are present. No other field affects the framing or the connection.
func (q *request) parse(b []byte) (r *http.Request, size int) {
	end := bytes.Index(b, []byte("\r\n\r\n"))
	switch {
	case len(b) > 0 && b[0] != 'P':
		return nil, -1
	case end < 0:
		return nil, 0
	}
	line, fields, _ := strings.Cut(string(b[:end+2]), "\r\n")
	if !q.parseLine(line) || !q.parseFields(fields) {
		return nil, -1
	}
	start := end + 4
	if size = start + int(q.r.ContentLength); size > len(b) {
		return nil, size
	}
	if q.r.Body = http.NoBody; size > start {
		q.body.Reset(b[start:size])
		q.r.Body = &q.body
	}
	return &q.r, size
}

// forget drops the last request, so that an idle connection does not keep its token alive.
func (q *request) forget() {
	clear(q.header)
	clear(q.values[:])
	q.r = http.Request{}
}

// parseLine parses the request line.
func (q *request) parseLine(line string) bool {
	method, target, _ := strings.Cut(line, " ")
	switch method { // constants, and a copy of the target: whoever keeps them must not keep a token alive
	case http.MethodPost:
		method = http.MethodPost
	case http.MethodPut:
		method = http.MethodPut
	default:
		return false
	}
	target, ok := strings.CutSuffix(target, " HTTP/1.1")
	if !ok || !strings.HasPrefix(target, "/") || !inPath.all(target) {
		return false
	}
	q.url = url.URL{Path: strings.Clone(target)}
	q.r = http.Request{Method: method, URL: &q.url, RequestURI: q.url.Path, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1, Header: q.header}
	return true
}

// parseFields parses the header section, in which every line ends in CRLF.
func (q *request) parseFields(fields string) bool {
	clear(q.header)
	sized := false
	for i := 0; fields != ""; i++ {
		var line string
		line, fields, _ = strings.Cut(fields, "\r\n")
		name, value, ok := strings.Cut(line, ":")
		if !ok || i == maxFields || name == "" || !inName.all(name) || !inValue.all(value) {
			return false
		}
		name, value = textproto.CanonicalMIMEHeaderKey(name), textproto.TrimString(value)
		switch name {
		case "Host":
			if q.r.Host != "" || value == "" || !inHost.all(value) {
				return false
			}
			q.r.Host = value
			continue // net/http removes it from the map
		case "Content-Length":
			n, err := strconv.ParseUint(value, 10, 16)
			if err != nil || len(value) > 1 && value[0] == '0' {
				return false
			}
			q.r.ContentLength, sized = int64(n), true
		case "Connection":
			if !strings.EqualFold(value, "keep-alive") {
				return false
			}
		case "Transfer-Encoding", "Trailer", "Expect", "Upgrade", "Pragma": // for Pragma, net/http adds a Cache-Control
			return false
		}
		before := len(q.header)
		q.values[i] = value
		if q.header[name] = q.values[i : i+1 : i+1]; len(q.header) == before {
			return false // a repeated name
		}
	}
	return sized && q.r.Host != ""
}

const alphanumeric = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

// The bytes that parse allows in each part of a request.
var (
	inPath  = newByteSet(alphanumeric + "-._~/")
	inName  = newByteSet(alphanumeric + "-")
	inHost  = newByteSet(alphanumeric + "-._:[]")
	inValue = newByteSet(alphanumeric + " !\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~")
)

type byteSet [256]bool

func newByteSet(members string) (set byteSet) {
	for i := range len(members) {
		set[members[i]] = true
	}
	return set
}

// all reports whether every byte of s is in the set.
func (set *byteSet) all(s string) bool {
	for i := range len(s) {
		if !set[s[i]] {
			return false
		}
	}
	return true
}
