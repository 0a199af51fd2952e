//go:build linux || darwin

package server

import (
	"errors"

	"github.com/hashicorp/hcl/v2"

	"github.com/signet-kms/signet/audit/witness"
)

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
				err = errors.Join(err, fieldErrorf("witness", "two are called %q; give one of them another name", w.Name))
				break
			}
			if w.Key != "" && other.Key == w.Key {
				err = errors.Join(err, fieldErrorf("key", "witness %q has it too, and a witness counts only once", other.Name))
				break
			}
		}
		if i == maxWitnesses {
			err = errors.Join(err, fieldErrorf("witness", "there are %d, at most %d", len(a.Witnesses), maxWitnesses))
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
