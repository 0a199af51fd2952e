//go:build linux || darwin

package config

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// LogWarnings logs everything about the settings, the environment, and the data directory that is probably a mistake.
func (c *Config) LogWarnings(logger hclog.Logger) {
	c.warnAboutDataDir(logger)
	c.warn(c.ignoredVariables())
	for _, warning := range c.warnings {
		logger.Warn("check the configuration", "what", warning)
	}
}

// warn adds warnings, which may be joined or nil. They stay sorted by line.
func (c *Config) warn(err error) {
	for _, one := range flattenErrors(err) {
		if one = c.withLine(one); !hasText(c.warnings, one) {
			c.warnings = append(c.warnings, one)
		}
	}
	slices.SortStableFunc(c.warnings, byLine)
}

// attributesOf returns the fields of body by their place, such as "audit.sink[2].url".
func attributesOf(body *hclsyntax.Body) map[string]*hclsyntax.Attribute {
	all, seen := map[string]*hclsyntax.Attribute{}, map[string]int{}
	maps.Copy(all, body.Attributes)
	for _, b := range body.Blocks {
		place := b.Type
		if seen[b.Type]++; seen[b.Type] > 1 {
			place += fmt.Sprintf("[%d]", seen[b.Type])
		}
		for name, a := range attributesOf(b.Body) {
			all[place+"."+name] = a
		}
	}
	return all
}

func valueOf(a *hclsyntax.Attribute) cty.Value {
	value, _ := a.Expr.Value(nil) // unknown if it has an error, which the decoder reports
	return value
}

// warnOfValues warns of values that do not mean what they seem to. It quotes none: one may be a token.
func (c *Config) warnOfValues(text []byte) {
	for line, why := range oddCharacters(text) {
		c.warn(&lineError{c.file, line, errors.New(why)})
	}
	for _, a := range attributesOf(c.body) {
		var why string
		switch value := valueOf(a); {
		case !value.IsKnown() || value.IsNull():
		case value.RawEquals(cty.Zero) && (a.Name == "keep" || strings.HasPrefix(a.Name, "max_connections")):
			why = "0 means the default, not none or unlimited"
		case value.Type() != cty.String:
		case value.AsString() == "":
			why = "is empty, so it is treated as not set"
		case placeholder.MatchString(value.AsString()):
			why = notExpanded
		case strings.TrimSpace(value.AsString()) != value.AsString():
			why = "begins or ends with a space"
		}
		if why != "" {
			c.warn(&lineError{c.file, a.NameRange.Start.Line, fieldErrorf(a.Name, "%s", why)})
		}
	}
}

// withoutEffect returns a warning for each setting that another one overrides or contradicts.
func (c *Config) withoutEffect() error {
	var found []error
	add := func(wrong bool, field, format string, args ...any) {
		if wrong {
			found = append(found, fieldErrorf(field, format, args...))
		}
	}
	l := c.Listener
	found = append(found, l.clientWarnings())
	add(l.TLSDisable && l.TLSCertFile+l.TLSKeyFile != "", "tls_disable", "TLS is disabled on the listener, "+
		"so tls_cert_file and tls_key_file have no effect")
	if u, err := url.Parse(c.APIAddr); err == nil && u.Host != "" {
		add(net.ParseIP(u.Hostname()).IsUnspecified(), "api_addr", "clients can't connect to a wildcard address; use the address at which clients and other nodes reach this node")
		add(net.JoinHostPort(u.Hostname(), portOf(u)) == l.Address && (u.Scheme == "http") != l.TLSDisable,
			"api_addr", "the listener at this address does not serve %s", u.Scheme)
	}
	audit := c.Audit.parsed
	add(audit.GID != nil && audit.Mode == 0o600, "group", `has no effect with mode "0600", which gives the group no access; remove the mode setting`)
	for _, s := range c.Seals {
		if strings.HasPrefix(s.Address, "http://") && s.CACert+s.ClientCert+s.ServerName != "" {
			found = append(found, blockFieldErrorf("seal", s.Kind, "address", "is http, so the seal's tls_ fields have no effect"))
		}
	}
	if a := c.Alarms; a != nil {
		for _, s := range []struct {
			field, alarm string
			set          bool
		}{
			{"auth_failures", "auth_failures", a.AuthFailures != nil}, {"policy_refusals", "policy_refusals", a.PolicyRefusals != nil},
			{"tokens_issued", "token_spike", a.TokensIssued != nil}, {"refresh_reuses", "refresh_reuse", a.RefreshReuses != nil},
			{"shared_turns", "refresh_shared", a.SharedTurns != nil}, {"min_free", "disk_low", a.MinFree != ""},
			{"learn_for", "new_network", a.LearnFor != ""}, {"known_networks", "new_network", a.KnownNetworks != nil},
		} {
			add(s.set && slices.Contains(a.Disable, s.alarm), s.field, "has no effect, because %s is in the disable list", s.alarm)
		}
	}
	return errors.Join(found...)
}

// ignoredVariables returns a warning for each environment variable that would configure Vault's server.
// It leaves out those that the file uses.
func (c *Config) ignoredVariables() error {
	instead := [][2]string{
		{"API_ADDR", "api_addr"}, {"CLUSTER_ADDR", "cluster_addr"}, {"RAFT_NODE_ID", "node_id"}, {"RAFT_PATH", "data_dir"}, {"LOG_LEVEL", "log_level"},
		{"LOG_FORMAT", "log_format"}, {"UI", "ui"}, {"SEAL_TYPE", "a seal block"}, {"LOCAL_CONFIG", "its settings"},
	}
	where := " in the configuration file"
	if c.Dev {
		instead, where = [][2]string{{"DEV_ROOT_TOKEN_ID", "--dev-root-token"}, {"DEV_LISTEN_ADDRESS", "--listen"}}, ""
	}
	var found []error
	for _, row := range instead {
		for _, name := range []string{"VAULT_" + row[0], "SIGNET_" + row[0]} {
			if os.Getenv(name) != "" && c.variables[name] == "" {
				found = append(found, fmt.Errorf("the environment variable %s is ignored; use %s", name, row[1]+where))
			}
		}
	}
	return errors.Join(found...)
}
