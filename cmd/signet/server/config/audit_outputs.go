//go:build linux || darwin

package config

import (
	"errors"
	"maps"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/signet-kms/signet/audit/ship"
	"github.com/signet-kms/signet/audit/witness"
	"github.com/signet-kms/signet/kms/clock"
)

// sinkConfig is a sink block in the audit block. Package ship has the rules of each kind.
type sinkConfig struct {
	Kind     string        `hcl:"kind,label"`
	Body     hcl.Body      `hcl:",body"`
	Settings ship.Settings `hcl:",remain"`

	// Decoded only to be refused with a useful message.
	Token    hcl.Expression `hcl:"token,optional"`
	Password hcl.Expression `hcl:"password,optional"`
}

const maxSinks = 16

// completeSinks validates the sink blocks. It reads no credentials: see checkSinkFiles.
func (c *Config) completeSinks() error {
	a := c.Audit
	host := ship.Host{OwnPaths: []string{a.Path, c.DataDir, c.file}, Now: clock.Now, ParseSize: parseSize, ParseDuration: parseAge}
	var found []error
	for i, b := range a.Sinks {
		written := slices.Collect(maps.Keys(b.Body.(*hclsyntax.Body).Attributes))
		s, err := ship.Configure(b.Kind, b.Settings, written, host)
		for _, other := range a.sinks {
			if other.Name == s.Name {
				err = errors.Join(err, fieldErrorf("name", "two sinks are called %q; give one of them another name", s.Name))
				break
			}
			if err == nil && s.Collides(other) {
				err = fieldErrorf("sink", "the sink %q already writes to this destination", other.Name)
			}
		}
		if i == maxSinks {
			err = errors.Join(err, fieldErrorf("sink", "there are %d blocks of this type, but at most %d are allowed", len(a.Sinks), maxSinks))
		}
		c.warn(withBlockLines(b.Body, s.Warning))
		a.sinks, found = append(a.sinks, s), append(found, withBlockLines(b.Body, err))
	}
	a.parsed.HeldBy = ship.Holds(a.Path, a.sinks)
	return errors.Join(found...)
}

// checkSinkFiles validates the files that sinks name, for --check. A start does not: a sink without
// its credentials fails and retries, and must not keep the node from signing.
func (c *Config) checkSinkFiles() error {
	var found []error
	for i, s := range c.Audit.sinks {
		found = append(found, withBlockLines(c.Audit.Sinks[i].Body, s.CheckFiles()))
	}
	return errors.Join(found...)
}

// withBlockLines gives each error the line of its field in a block, or else that of the block.
func withBlockLines(block hcl.Body, err error) error {
	body := block.(*hclsyntax.Body)
	all := flattenErrors(err)
	for i, one := range all {
		if wrong, ok := errors.AsType[*ship.SettingError](one); ok {
			one = &fieldError{field: wrong.Name, err: wrong.Err}
		} else if wrong, ok := errors.AsType[*witness.SettingError](one); ok {
			one = &fieldError{field: wrong.Name, err: wrong.Err}
		}
		at := body.SrcRange
		if wrong, ok := errors.AsType[*fieldError](one); ok && body.Attributes[wrong.field] != nil {
			at = body.Attributes[wrong.field].NameRange
		}
		all[i] = &lineError{at.Filename, at.Start.Line, one}
	}
	return errors.Join(all...)
}

// witnessConfig is a witness block in the audit block. Package witness has its rules.
type witnessConfig struct {
	Name     string           `hcl:"name,label"`
	Body     hcl.Body         `hcl:",body"`
	Settings witness.Settings `hcl:",remain"`
}

const maxWitnesses = 16

// completeWitnesses validates the witness blocks. It reads no files: see checkWitnessFiles.
func (a *auditConfig) completeWitnesses() error {
	var found []error
	for i, b := range a.Witnesses {
		w, err := witness.Configure(b.Name, b.Settings)
		for _, other := range a.witnesses {
			if other.Name == w.Name {
				err = errors.Join(err, fieldErrorf("witness", "two witnesses are called %q; give one of them another name", w.Name))
				break
			}
			if w.Key != "" && other.Key == w.Key {
				err = errors.Join(err, fieldErrorf("key", "witness %q has the same key; each witness needs its own", other.Name))
				break
			}
		}
		if i == maxWitnesses {
			err = errors.Join(err, fieldErrorf("witness", "there are %d blocks of this type, but at most %d are allowed", len(a.Witnesses), maxWitnesses))
		}
		a.witnesses, found = append(a.witnesses, w), append(found, withBlockLines(b.Body, err))
	}
	return errors.Join(found...)
}

// checkWitnessFiles validates the files that witnesses name, for --check. As with sinks, a start does not.
func (a *auditConfig) checkWitnessFiles() error {
	var found []error
	for i, w := range a.witnesses {
		found = append(found, withBlockLines(a.Witnesses[i].Body, w.CheckFiles()))
	}
	return errors.Join(found...)
}
