//go:build linux || darwin

package config

import (
	"cmp"
	"errors"
	"path/filepath"
	"regexp"
	"strings"
	"time"
	"unicode"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/seal/wrap"
)

// deviceConfig is a device block, which names an HSM that contains signing keys.
type deviceConfig struct {
	Name        string   `hcl:"name,label"`
	Command     []string `hcl:"command,optional"`
	KeyPrefix   string   `hcl:"key_prefix,optional"`
	Timeout     string   `hcl:"timeout,optional"`
	MaxParallel *int     `hcl:"max_parallel,optional"`
}

const (
	maxDevices = 16

	defaultDeviceTimeout = "5s"
	maxDeviceTimeout     = 30 * time.Second

	defaultDeviceParallel = 8
	maxDeviceParallel     = 64
)

// deviceName matches names that are safe in a policy path and in a file name.
var deviceName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$`)

// completeDevices applies the defaults of the device blocks, and validates them.
func (c *Config) completeDevices() error {
	if len(c.Devices) > maxDevices {
		return fieldErrorf("device", "there are %d device blocks, but the limit is %d", len(c.Devices), maxDevices)
	}

	var found []error
	seen := map[string]bool{}
	for _, block := range c.Devices {
		if !deviceName.MatchString(block.Name) {
			found = append(found, fieldErrorf("device", "the name %q must be 1 to 64 letters, digits, hyphens, "+
				"and underscores, and begin with a letter or digit", block.Name))
		}
		if seen[block.Name] {
			found = append(found, fieldErrorf("device", "two devices are named %q; rename one of them", block.Name))
		}
		seen[block.Name] = true

		device, err := block.complete(c.DataDir)
		c.devices = append(c.devices, device)
		found = append(found, err)
	}
	return errors.Join(found...)
}

func (b *deviceConfig) complete(dataDir string) (kms.Device, error) {
	found := []error{b.checkCommand(), b.checkKeyPrefix()}

	timeout, err := wire.ParseDuration(cmp.Or(b.Timeout, defaultDeviceTimeout))
	if err != nil || timeout < time.Second || timeout > maxDeviceTimeout {
		found = append(found, b.errorf("timeout", "%q is not a duration from 1s to %s", b.Timeout, maxDeviceTimeout))
	}

	parallel := defaultDeviceParallel
	if b.MaxParallel != nil {
		parallel = *b.MaxParallel
	}
	if parallel < 1 || parallel > maxDeviceParallel {
		found = append(found, b.errorf("max_parallel", "must be between 1 and %d", maxDeviceParallel))
	}

	return kms.Device{
		Name:        b.Name,
		Command:     b.Command,
		KeyPrefix:   b.KeyPrefix,
		Timeout:     timeout,
		MaxParallel: parallel,
		DataDir:     dataDir,
	}, errors.Join(found...)
}

func (b *deviceConfig) checkCommand() error {
	writtenForShell := len(b.Command) == 1 && strings.Contains(b.Command[0], " -")
	if len(b.Command) == 0 || !filepath.IsAbs(b.Command[0]) || writtenForShell {
		return b.errorf("command", "the device %q needs a list with the absolute path of a program and then its "+
			`arguments, such as ["/usr/bin/signet-seal-pkcs11", "serve", "--module", …]`, b.Name)
	}
	return nil
}

func (b *deviceConfig) checkKeyPrefix() error {
	unprintable := strings.ContainsFunc(b.KeyPrefix, func(r rune) bool { return !unicode.IsPrint(r) })

	switch {
	case b.KeyPrefix == "":
		return b.errorf("key_prefix", `the device %q needs a prefix such as "signet-", `+
			"so that nobody can adopt another application's keys", b.Name)
	case strings.HasSuffix(b.KeyPrefix, "*"):
		return b.errorf("key_prefix", "must be the literal beginning of the keys' labels, without a wildcard")
	case unprintable, strings.HasPrefix(b.KeyPrefix, " "):
		return b.errorf("key_prefix", "must not begin with a space, or contain control characters")
	}
	return nil
}

// checkDevicePrograms reports a program that is missing, or that another user could replace. Only --check calls it,
// because a node must start without its devices. The node makes the same check each time it runs a program.
func (c *Config) checkDevicePrograms() error {
	var found []error
	for _, block := range c.Devices {
		if block.checkCommand() != nil {
			continue // completeDevices has reported it
		}
		if err := wrap.CheckCommand(block.Command, c.DataDir); err != nil {
			found = append(found, block.errorf("command", "%v", err))
		}
	}
	return errors.Join(found...)
}

func (b *deviceConfig) errorf(field, format string, args ...any) error {
	return blockFieldErrorf("device", b.Name, field, format, args...)
}
