package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// BarrierStatus describes the active version of the barrier key, which encrypts the data that the
// server stores.
func (s Sys) BarrierStatus(ctx context.Context) (wire.BarrierStatus, error) {
	return fetch[wire.BarrierStatus](ctx, s.c, call{method: http.MethodGet, path: "sys/key-status"})
}

// RotateBarrier creates and activates a new version of the encryption barrier's key. Unseal shares
// and other keys are unaffected. It requires sudo on sys/rotate.
func (s Sys) RotateBarrier(ctx context.Context) error {
	return s.c.run(ctx, call{method: http.MethodPost, path: "sys/rotate", mutates: true})
}

// Rotation returns the settings for automatic barrier key rotation.
func (s Sys) Rotation(ctx context.Context) (wire.RotationConfig, error) {
	return fetch[wire.RotationConfig](ctx, s.c, call{method: http.MethodGet, path: "sys/rotate/config"})
}

// ConfigureRotation configures automatic rotation of the barrier key. Only the fields that are set
// in req change. It requires sudo on sys/rotate/config.
func (s Sys) ConfigureRotation(ctx context.Context, req wire.RotationRequest) error {
	return s.c.run(ctx, call{method: http.MethodPost, path: "sys/rotate/config", mutates: true, body: req})
}
