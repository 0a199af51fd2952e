package api

import "time"

// These limits and names are promised to clients, so the tests state them independently of the server.
const (
	headerTime        = 10 * time.Second
	smallBody         = 1 << 20
	smallBodyTime     = 10 * time.Second
	maxKeepAliveDrain = 16 << 10
	largeResponse     = 64 << 10
	maxJSONDepth      = 64
	maxResources      = 64

	byteOrderMark  = "\ufeff"
	mediaJWT       = "application/jwt"
	gatewayPath    = "/v1/jwt/authorize/"
	demandAudience = "X-Signet-Audience"
	demandProof    = "X-Signet-Proof"
	demandJWT      = "X-Signet-Jwt"
)
