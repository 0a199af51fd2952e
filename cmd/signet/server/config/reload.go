//go:build linux || darwin

package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/kms/clock"
)

// Reload rereads the configuration file, and updates the log level, the TLS certificate, and [Config.Retention]. An
// unrelated error in the file doesn't block a renewed certificate. It does block a new retention, which deletes records.
func (c *Config) Reload(logger hclog.Logger) {
	fresh := &Config{file: c.file}
	fileErr := fresh.read()
	if level := hclog.LevelFromString(fresh.LogLevel); level != hclog.NoLevel && !fresh.incomplete {
		logger.SetLevel(level)
	}
	if fileErr == nil && fresh.Listener.TLSDisable != c.Listener.TLSDisable {
		fileErr = fresh.withLine(fieldErrorf("listener", "turning TLS on or off needs a restart"))
	}
	if fileErr != nil {
		logger.Error("could not reload all of the configuration", "error", fileErr)
	}
	for _, warning := range fresh.warnings {
		logger.Warn("check the configuration", "what", warning)
	}
	if fileErr == nil {
		c.Audit.reloaded.Store(new(fresh.Retention()))
		if names := c.needsRestart(fresh); names != nil {
			logger.Warn("these changes need a restart, and are not in effect", "settings", strings.Join(names, ", "))
		}
	}
	var err error
	if c.Certificate != nil { // after a syntax error, the names of the files may be missing
		err = c.Certificate.Replace(logger, fresh.Listener.TLSCertFile, fresh.Listener.TLSKeyFile, clock.Now())
	}
	if err != nil {
		logger.Error("could not reload the certificate; still using the previous one", "error", fresh.withLine(err))
	} else if fileErr == nil {
		logger.Info("reloaded the certificate and the log level")
	}
}

// needsRestart returns the settings that differ in fresh, other than those that a reload applies.
func (c *Config) needsRestart(fresh *Config) (names []string) {
	settings := func(c *Config) map[string]string {
		all := map[string]string{}
		for name, a := range attributesOf(c.body) {
			all[name] = valueOf(a).GoString()
		}
		// These have an effect even without a field.
		all["snapshots"] = fmt.Sprint(c.Snapshots != nil)
		for _, s := range c.Audit.Sinks {
			all["audit.sink"] += s.Kind + " "
		}
		for _, w := range c.Audit.Witnesses {
			all["audit.witness"] += w.Name + " "
		}
		for _, d := range c.Devices {
			all["device"] += d.Name + " "
		}
		return all
	}
	reloadable := []string{"log_level", "listener.tls_cert_file", "listener.tls_key_file", "audit.keep_size", "audit.keep_for"}
	running, wanted := settings(c), settings(fresh)
	for _, name := range slices.Concat(slices.Collect(maps.Keys(running)), slices.Collect(maps.Keys(wanted))) {
		if running[name] != wanted[name] && !slices.Contains(reloadable, name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
