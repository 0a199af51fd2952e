// Package routetest exports the values that the end-to-end tests compare the rows of the route table with. Those tests
// are outside package api, so they can't import its internal packages.
package routetest

import (
	"github.com/signet-kms/signet/api/internal/jwtapi"
	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/api/internal/sysapi"
)

// These are the types of a route's fields.
type (
	Auth   = rest.Auth
	Effect = rest.Effect
)

// MayWrite is the effect of a route that may commit a change.
const MayWrite = rest.MayWrite

// These are ways in which a route authenticates its callers.
var (
	Public        = rest.Public
	ByToken       = rest.ByToken
	ByShares      = sysapi.ByShares
	ByGateway     = jwtapi.ByGateway
	ByAccessToken = jwtapi.ByAccessToken
)
