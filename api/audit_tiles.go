package api

import (
	"net/http"
	"strconv"
)

// auditTilesPrefix, followed by a tree's id, is the prefix of a log in the sense of c2sp.org/tlog-tiles.
const auditTilesPrefix = "sys/audit-tiles/"

func serveAuditCheckpoint(rq *request) error {
	signed, err := rq.s.kms.Tiles.Checkpoint(rq.context(), rq.call, rq.vars["tree"])
	if err == nil {
		rq.sendRaw("text/plain; charset=utf-8", signed)
	}
	return err
}

func serveAuditTile(rq *request) error {
	tile, err := rq.s.kms.Tiles.Tile(rq.context(), rq.call, rq.vars["tree"], "tile/"+rq.vars["level"]+"/"+rq.vars["index"])
	if err == nil {
		rq.w.Header().Set("Cache-Control", "private, max-age=31536000, immutable") // a shared cache would skip the policy
		rq.sendRaw("application/octet-stream", tile)
	}
	return err
}

// sendRaw sends a response that is not JSON.
func (rq *request) sendRaw(mediaType string, body []byte) {
	h := rq.w.Header()
	h.Set("Content-Type", mediaType)
	h.Set("Content-Length", strconv.Itoa(len(body)))
	h.Set("X-Content-Type-Options", "nosniff")
	rq.writeHeader(http.StatusOK)
	_, _ = rq.w.Write(body) // a write error only means that the client disconnected
}
