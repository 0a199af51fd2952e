//go:build linux || darwin

package server

import (
	"net/http"

	"github.com/signet-kms/signet/api/console"
)

// console returns the handler of /ui, or nil if the configuration turns it off.
func (c *serverConfig) console() http.Handler {
	if c.UI != nil && !*c.UI {
		return nil
	}
	return console.New()
}
