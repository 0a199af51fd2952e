package readback

import (
	"errors"
	"reflect"

	"github.com/signet-kms/signet/client/wire"
)

// Profile is the request type for a profile, whose read has the settings one level down.
type Profile struct {
	wire.ProfileRequest
	Nested *wire.Profile `json:"profile,omitzero"`
}

// Settings returns the settings from whichever level has them. It fails if both do.
func (p *Profile) Settings() (wire.Profile, error) {
	switch {
	case p.Nested == nil:
		return p.Profile, nil
	case !reflect.ValueOf(p.Profile).IsZero():
		return wire.Profile{}, errors.New("there are settings both inside and outside 'profile': move them all into 'profile'")
	}
	return *p.Nested, nil
}
