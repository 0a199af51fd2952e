package jwt

import (
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/grant"
)

// LimitUser counts the request of a caller without a secret that has shown a live token of the given user and
// client. Other callers were counted when they authenticated. Error: *errs.Limited.
func (s *Service) LimitUser(c *node.Call, i *IssuerView, subject, client string) error {
	if c.RateChecked || !c.Caller.Public {
		return nil
	}
	user := grant.KeyOf(&i.issued, subject, client)
	err := s.quota.LimitUser(c, client, string(user[:]))
	c.RateChecked = err == nil
	return err
}

// limitRevocation counts a revocation at the client's endpoint. That of another client's token uses the
// permission on jwt/revoke, and counts there too. Error: *errs.Limited.
func (s *Service) limitRevocation(c *node.Call, i *IssuerView, subject, clientID string) error {
	if !issuedToCaller(c, clientID) {
		return s.quota.LimitAs(c, revokePath(i.Name))
	}
	return s.LimitUser(c, i, subject, clientID)
}
