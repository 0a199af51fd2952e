package api

import "github.com/signet-kms/signet/client/wire"

// Drain prepares for shutdown. Requests are still served, but health checks return 503 and each
// response closes its connection, so that load balancers and clients move to other nodes.
func (s *Server) Drain() { s.draining.Store(true) }

// Draining reports whether Drain was called.
func (s *Server) Draining() bool { return s.draining.Load() }

// reasonStopping is the reason that sys/health reports after Drain.
const reasonStopping wire.Code = "stopping"

const whyStopping = "this node is stopping: it is finishing requests in progress"
