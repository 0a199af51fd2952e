package state

import (
	"bytes"
	"crypto/sha256"
)

// basisLevel is the feature level from which on commands carry their basis.
const basisLevel uint64 = 2

// Basis names the record that a command was made from: whoever changes a part of a record
// reads it, and writes it back whole, or grants what it allows. Another node may have
// changed it meanwhile, and acknowledged that; then the command is refused with ErrStale,
// and the request has to be decided again. The zero value asks for nothing, as all
// commands did below feature level 2.
type Basis struct {
	Sum []byte `codec:"f,omitempty"` // SHA-256 of the record in its canonical encoding; of nothing if there was none
}

// BasedOn is the basis of a command that was made from a record; nil if there was none.
func BasedOn[T any](record *T) Basis {
	var encoded []byte
	if record != nil {
		encoded, _ = encode(record) // a record that is in the state was encoded before
	}
	sum := sha256.Sum256(encoded)
	return Basis{sum[:]}
}

// current refuses a command whose basis is not the record that is in force. Error:
// ErrStale.
func current[T any](b Basis, record *T) error {
	if b.Sum == nil || bytes.Equal(b.Sum, BasedOn(record).Sum) {
		return nil
	}
	return ErrStale
}

func (b Basis) check() error {
	if len(b.Sum) != 0 && len(b.Sum) != sha256.Size {
		return corrupt("a command made from a record with a hash of %d bytes", len(b.Sum))
	}
	return nil
}

func (b Basis) needs() uint64 {
	if b.Sum == nil {
		return 0
	}
	return basisLevel
}

// The commands that have a basis can do without it: see grown.

func (c *PutApplication) at(uint64) Command { d := *c; d.Basis = Basis{}; return &d }
func (c *PutProfile) at(uint64) Command     { d := *c; d.Basis = Basis{}; return &d }
func (c *ConfigRotation) at(uint64) Command { d := *c; d.Basis = Basis{}; return &d }
func (c *SetAutopilot) at(uint64) Command   { d := *c; d.Basis = Basis{}; return &d }
func (c *ConfigIssuer) at(uint64) Command   { d := *c; d.Basis = Basis{}; return &d }
func (c *CreateToken) at(uint64) Command    { d := *c; d.Basis = Basis{}; return &d }
func (c *CreateSecretID) at(uint64) Command { d := *c; d.Basis = Basis{}; return &d }
func (c *RenewToken) at(uint64) Command     { d := *c; d.Basis, d.Role = Basis{}, ""; return &d }

// mountBasisLevel is the feature level from which on commands have a mount as their basis.
const mountBasisLevel uint64 = 3

func (c *ConfigMount) needs() uint64  { return needsIf(c.Sum != nil, mountBasisLevel) }
func (c *DeleteKey) needs() uint64    { return needsIf(c.Sum != nil, mountBasisLevel) }
func (c *DeleteIssuer) needs() uint64 { return needsIf(c.Sum != nil, mountBasisLevel) }

func (c *ConfigMount) at(uint64) Command  { d := *c; d.Basis = Basis{}; return &d }
func (c *DeleteKey) at(uint64) Command    { d := *c; d.Basis = Basis{}; return &d }
func (c *DeleteIssuer) at(uint64) Command { d := *c; d.Basis = Basis{}; return &d }

// Roles got their token type, and policies in capitals, at basisLevel.

func (c *PutTokenRole) needs() uint64 {
	return max(c.Basis.needs(), needsIf(c.Role.TokenType != "", basisLevel))
}

func (c *PutTokenRole) at(uint64) Command {
	d := *c
	d.Basis, d.Role.TokenType = Basis{}, ""
	return &d
}

func (c *PutAppRole) needs() uint64 {
	return max(c.Basis.needs(), needsIf(c.Role.TokenType != "", basisLevel))
}

func (c *PutAppRole) at(uint64) Command {
	d := *c
	d.Basis, d.Role.TokenType, d.Role.Policies = Basis{}, "", lowerCase(c.Role.Policies)
	return &d
}
