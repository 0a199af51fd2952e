//go:build linux || darwin

package transit

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// Limits on a key's labels. Sizes are in bytes.
const (
	maxDescription = 1024
	maxOwner       = 256
	maxTags        = 64
	maxTagName     = 128
	maxTagValue    = 256
)

func tagsOf(l *wire.KeyLabels) map[string]string {
	if l.Tags == nil {
		return nil
	}
	return *l.Tags
}

// checkLabels validates a key's description, owner and tags. Error: errs.BadRequest.
func checkLabels(l *wire.KeyLabels) error {
	check := func(what, text string, limit int) error {
		switch {
		case len(text) > limit || strings.ContainsFunc(text, unicode.IsControl):
			return errs.Errorf(errs.BadRequest, "%s must be one line of at most %d bytes", what, limit)
		case gate.LooksSecret(text):
			return errs.Errorf(errs.BadRequest,
				"%s looks like a token or a share, and would be stored and shown in plaintext", what)
		}
		return nil
	}
	if _, unnamed := tagsOf(l)[""]; unnamed || len(tagsOf(l)) > maxTags {
		return errs.InField("tags", errs.Errorf(errs.BadRequest,
			"a key can have at most %d tags, and each tag needs a name", maxTags))
	}
	for name, value := range tagsOf(l) {
		if err := cmp.Or(check("a tag's name", name, maxTagName), check("a tag's value", value, maxTagValue)); err != nil {
			return errs.InField("tags", err)
		}
	}
	return cmp.Or(
		errs.InField("description", check("'description'", l.Description.Value, maxDescription)),
		errs.InField("owner", check("'owner'", l.Owner.Value, maxOwner)))
}

// changeLabels puts the given labels into a command, and into the fields of its audit record. Error: errs.BadRequest.
func changeLabels(cmd *keystate.ConfigKey, l *wire.KeyLabels, changed map[string]string) error {
	if l.Description.Set {
		cmd.Description = &l.Description.Value
		changed["description"] = l.Description.Value
	}
	if l.Owner.Set {
		cmd.Owner = &l.Owner.Value
		changed["owner"] = l.Owner.Value
	}
	if l.Tags != nil {
		cmd.SetTags = true
		cmd.Tags = tagsOf(l)
		changed["tags"] = strings.Join(slices.Sorted(maps.Keys(tagsOf(l))), " ")
	}
	return checkLabels(l)
}

// warnOfKeptLabels warns if a request to create an existing key has other labels than the key.
func warnOfKeptLabels(c *node.Call, old *keystate.Key, l *wire.KeyLabels) {
	kept := old.Labelled()
	otherDescription := l.Description.Set && l.Description.Value != kept.Description
	otherOwner := l.Owner.Set && l.Owner.Value != kept.Owner
	otherTags := l.Tags != nil && !maps.Equal(tagsOf(l), kept.Tags)
	if otherDescription || otherOwner || otherTags {
		c.Warn("the existing key's description, owner, and tags weren't changed; change them at keys/" + old.Name +
			"/config, or with 'signet key config'")
	}
}
