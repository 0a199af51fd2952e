package jwt

import (
	"fmt"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/transit"
)

// useIssuer runs a verb that uses the key of an issuer and changes nothing in the
// cluster. Policy comes before anything is told of the issuer. do has the key
// opened for the action of v, once.
func (s *Service) useIssuer(c *node.Call, v node.Operation, name string, do func(a *gate.Admission, i *issuerView, u *keyring.Use) error) error {
	var i *issuerView
	var missing error
	v.FindKey = func() string {
		if i, missing = findIssuer(c.View, name); missing != nil || i.key == nil {
			return ""
		}
		return i.key.ID()
	}
	return s.node.Read(c, v, func(a *gate.Admission) error {
		a.Record.Issuer = name
		switch {
		case missing != nil:
			return missing
		case i.key == nil:
			return fmt.Errorf("the issuer %s has no key", name)
		}
		u, err := s.keys.Open(a.Pass(), v.Action, i.key.ID())
		if err != nil {
			return err
		}
		defer u.Close()
		return do(a, i, u)
	})
}

func checkJWTBatch(items int, batch bool) error {
	switch {
	case items > transit.MaxBatch:
		return errs.Errorf(errs.BadRequest, "batch_input holds %d items; at most %d are taken at once", items, transit.MaxBatch)
	case batch && items == 0:
		return errs.Errorf(errs.BadRequest, "missing batch input to process")
	}
	return nil
}
