package apitest

import "net/http"

// UseHTTP2 sends all further requests to a node over HTTP/2, without falling back to
// HTTP/1.1. The node needs the TLS option, and no request may be under way.
func (n *Node) UseHTTP2() {
	transport := n.Transport()
	transport.Protocols = new(http.Protocols)
	transport.Protocols.SetHTTP2(true)
	n.CloseIdle()
	n.http.Transport = transport
}
