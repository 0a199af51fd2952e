package api

import (
	"net/http"

	"github.com/signet-kms/signet/api/internal/fastpath"
)

// WebServer serves the API on a listener. Its Serve, Shutdown and Close are those of http.Server.
type WebServer = fastpath.Server

// WithFastPath adds the fast path for HTTP/1.1 to a result of [Server.HTTPServer]. The caller must no
// longer use web's methods.
func (s *Server) WithFastPath(web *http.Server) *WebServer { return fastpath.New(web, fastHandler{s}) }

// fastHandler implements fastpath.Handler.
type fastHandler struct{ s *Server }

func (f fastHandler) Serve(w http.ResponseWriter, r *http.Request) bool { return f.s.serve(w, r) }

// Suits accepts the routes that authenticate their callers in the usual ways, so that only a client with a
// credential can move a connection to the fast path. Streams stay with net/http, and so do seals and
// ceremonies, which must notice a disconnect at once.
func (f fastHandler) Suits(r *http.Request) bool {
	pattern, _ := f.s.router.findCached(r)
	if pattern == nil {
		return false
	}
	endpoint, ok := pattern.methods[r.Method]
	return ok && endpoint.route.timeout != streaming && (endpoint.route.auth == token || endpoint.route.auth == client || endpoint.route.auth == oauth)
}
