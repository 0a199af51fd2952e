package wrapping

import (
	"bytes"
	"cmp"
	"context"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state"
)

const (
	opUnwrap = "sys/wrapping/unwrap"
	opLookup = "sys/wrapping/lookup"
	opRewrap = "sys/wrapping/rewrap"
)

var (
	errTwoTokens = errs.Errorf(errs.BadRequest, "the client token and the body contain different wrapping tokens, "+
		"and neither was used: send one of them")
	errMovedAgain = errs.Errorf(errs.CannotWrap, "you need a client token to wrap this response again, because the "+
		"wrapping token came from an unwrap; the token was not used, so you can still unwrap it without "+
		"X-Vault-Wrap-TTL")
)

// Presented holds the tokens of a request. As in Vault, the wrapping token is the one in the body,
// or the client token if the body has none.
type Presented struct{ Client, Body credential.Token }

func (p Presented) wrapping() credential.Token {
	return credential.TokenFrom(cmp.Or(p.Body.Reveal(), p.Client.Reveal()))
}

// Unwrap uses up a wrapping token and returns its response. If c.WrapTTL is set, it instead moves the
// response to a new token in the same step, and returns that. Without a client token, a response
// can be moved only once. c is not authenticated yet.
//
// A wrapping token in the body needs a valid client token, as in Vault. That token needs no policy,
// since the wrapping token alone would do, but a rule for the path is obeyed.
//
// Errors: errs.TokenNotFound, errs.PermissionDenied, errs.CannotWrap, those of authentication and of a
// write. After errs.OutcomeUnknown the token may be used up, with nobody having its response.
func (s *Service) Unwrap(ctx context.Context, c *node.Call, p Presented) (r *Response, info *wire.WrapInfo, err error) {
	if err := s.admitUnwrapper(c, p); err != nil {
		return nil, nil, err
	}
	own := c.Token
	if own != nil && c.Caller.Capabilities(c.Path) == 0 {
		// Proceed on the wrapping token's authority. The records still name the client token.
		c.Token, c.Caller.Endpoint = nil, c.Path
		defer func() { c.Token = own }()
	}
	if c.WrapTTL != 0 {
		info, err = s.move(ctx, c, opUnwrap, p.wrapping(), own == nil)
		return nil, info, err
	}
	token := p.wrapping()
	_, err = s.node.Write(ctx, c, update(opUnwrap), func(a *gate.Admission) (state.Command, error) {
		e, err := find(c, token, &a.Record)
		if err != nil {
			return nil, err
		}
		r, err = open(token, e)
		return &state.TakeWrapped{Hash: e.Hash}, err
	})
	if err != nil {
		return nil, nil, s.lostRace(c, opUnwrap, token, err)
	}
	if err := s.node.ConfirmWaiting(c); err != nil {
		s.node.Withhold(c, errs.OutcomeUnknown)
		return nil, nil, errs.Errorf(errs.OutcomeUnknown, "the wrapping token is used up, but its response couldn't "+
			"be delivered (%s) and is lost; ask for a new wrapped response", errs.Code(err))
	}
	if at := bytes.Index(r.Body, []byte(r.RequestID)); at >= 0 && len(c.RequestID) == len(r.RequestID) {
		copy(r.Body[at:], c.RequestID)
	}
	return r, nil, nil
}

// admitUnwrapper authenticates the caller of an unwrap, and audits a refusal.
func (s *Service) admitUnwrapper(c *node.Call, p Presented) (err error) {
	client := credential.TokenFrom(p.Client.Reveal())
	switch {
	case client.Reveal() == p.wrapping().Reveal():
		return s.admitHolder(c, opUnwrap, client)
	case client.IsWrapping():
		err = errTwoTokens
	default:
		if err = s.node.Identify(c, p.Client.Reveal()); err == nil {
			err = s.node.LimitToken(c)
		}
		if err == nil {
			err = s.node.Reauthenticate(c)
		}
	}
	if err != nil && !errs.IsStale(err) {
		s.node.Reject(c.Origin, c, err)
	}
	return err
}

// Rewrap moves a response to a new wrapping token with the same TTL and creation path, and uses up
// the old token. It needs the update capability. Error: errs.TokenNotFound.
func (s *Service) Rewrap(ctx context.Context, c *node.Call, token credential.Token) (*wire.WrapInfo, error) {
	return s.move(ctx, c, opRewrap, token, false)
}

// move replaces a token's entry in one command, so that the response is neither lost nor doubled.
// holderOnly is true if the request has no other credential than that token.
func (s *Service) move(ctx context.Context, c *node.Call, operation string, token credential.Token, holderOnly bool) (*wire.WrapInfo, error) {
	var info *wire.WrapInfo
	_, err := s.node.Write(ctx, c, update(operation), func(a *gate.Admission) (state.Command, error) {
		old, err := find(c, token, &a.Record)
		if err != nil {
			return nil, err
		}
		if holderOnly && old.Path == opUnwrap {
			return nil, errMovedAgain
		}
		r, err := open(token, old)
		if err != nil {
			return nil, err
		}
		defer clear(r.Body)
		next := *old
		if operation == opUnwrap { // the new creation path shows the final recipient that somebody unwrapped it
			next = requested(c, old.Owner, old.Maker)
		}
		cmd, made, err := seal(c, r, next)
		if err != nil {
			return nil, err
		}
		info, cmd.Replaces = made, old.Hash
		noteNew(&a.Record, &cmd.Entry)
		return cmd, nil
	})
	if err == nil {
		err = s.node.ConfirmSecret(c, "wrapping token")
	}
	if err != nil {
		return nil, s.lostRace(c, operation, token, err)
	}
	return info, nil
}

// Lookup describes a wrapping token without using it. It needs no other token, and c is not
// authenticated. Errors: errs.TokenNotFound, and errs.PermissionDenied if no token is given.
func (s *Service) Lookup(c *node.Call, p Presented) (*wire.WrappingData, error) {
	token := p.wrapping()
	if err := s.admitHolder(c, opLookup, token); err != nil {
		return nil, err
	}
	var data *wire.WrappingData
	err := s.node.Read(c, update(opLookup), func(a *gate.Admission) error {
		e, err := find(c, token, &a.Record)
		if err != nil {
			return err
		}
		c.NoteMissing() // an unwrap has no revocation barrier, so only the latest state shows that there was none
		data = &wire.WrappingData{CreationPath: e.Path, CreationTime: time.Unix(0, e.Created).UTC(), CreationTTL: e.TTL}
		return nil
	})
	return data, err
}
