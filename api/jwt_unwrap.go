package api

import (
	"net/http"
	"strconv"
	"strings"
)

const mediaJWT = "application/jwt"

// acceptsOnlyJWT reports whether an introspection asks for the token's JWT. A caller that accepts
// anything else too gets JSON.
func acceptsOnlyJWT(h http.Header) bool {
	accept := strings.Join(h["Accept"], ",")
	media, _, _ := strings.Cut(accept, ";")
	return !strings.Contains(accept, ",") && strings.EqualFold(strings.TrimSpace(media), mediaJWT)
}

// sendJWT answers an introspection with a token's JWT. Without one the status is 204: a gateway would
// pass on the body of any 200.
func (rq *request) sendJWT(token []byte) {
	if token == nil {
		delete(rq.w.Header(), "Content-Type")
		rq.writeHeader(http.StatusNoContent)
		return
	}
	rq.w.Header().Set("Content-Type", mediaJWT)
	rq.w.Header().Set("Content-Length", strconv.Itoa(len(token)))
	rq.writeHeader(http.StatusOK)
	_, _ = rq.w.Write(token) // not by send, whose line break a gateway would copy into a header
}
