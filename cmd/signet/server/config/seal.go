//go:build linux || darwin

package config

import (
	"errors"
	"net"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/seal"
	"github.com/signet-kms/signet/seal/wrap"
)

// sealConfig is a seal block of the configuration file. Its Kind determines which other fields are
// allowed.
type sealConfig struct {
	Kind    string `hcl:"kind,label"`
	Name    string `hcl:"name,optional"`
	Timeout string `hcl:"timeout,optional"`

	Address        string `hcl:"address,optional"`
	MountPath      string `hcl:"mount_path,optional"`
	KeyName        string `hcl:"key_name,optional"`
	Namespace      string `hcl:"namespace,optional"`
	Token          string `hcl:"token,optional"`
	TokenFile      string `hcl:"token_file,optional"`
	CACert         string `hcl:"tls_ca_cert,optional"`
	ClientCert     string `hcl:"tls_client_cert,optional"`
	ClientKey      string `hcl:"tls_client_key,optional"`
	ServerName     string `hcl:"tls_server_name,optional"`
	DisableRenewal bool   `hcl:"disable_renewal,optional"`

	Wrap   []string `hcl:"wrap,optional"`
	Unwrap []string `hcl:"unwrap,optional"`
}

const maxSeals = 3

// completeSeals validates the seal blocks and creates their wrappers.
func (c *Config) completeSeals() error {
	var found []error
	shamir := 0
	for _, block := range c.Seals {
		w, err := c.newSeal(block)
		for _, one := range flattenErrors(err) {
			if field := (*wrap.FieldError)(nil); errors.As(one, &field) {
				one = blockFieldErrorf("seal", block.Kind, field.Field, "%s", field.Why)
			}
			found = append(found, one)
		}
		switch {
		case block.Kind == seal.TypeShamir:
			shamir++
		case err != nil:
		case slices.ContainsFunc(c.wrappers, func(other seal.Wrapper) bool { return other.Type() == w.Type() && other.Name() == w.Name() }):
			found = append(found, blockFieldErrorf("seal", block.Kind, "name", "two seals are called %s %s; give one of them another name", w.Type(), w.Name()))
		default:
			c.wrappers = append(c.wrappers, w)
		}
	}
	switch others := len(c.Seals) - shamir; {
	case others > 0 && shamir > 0:
		found = append(found, fieldErrorf("seal", "shamir cannot be combined with other seals; remove the shamir block, because the shares work without it"))
	case shamir > 1:
		found = append(found, fieldErrorf("seal", "there is more than one shamir block; keep only one"))
	case others > maxSeals:
		found = append(found, fieldErrorf("seal", "there are %d seal blocks, but at most %d are allowed", others, maxSeals))
	}
	return errors.Join(found...)
}

// newSeal returns the wrapper for a seal block, or nil for shamir.
func (c *Config) newSeal(b *sealConfig) (seal.Wrapper, error) {
	timeout := time.Duration(0)
	var timeoutErr error
	if b.Timeout != "" {
		var err error
		if timeout, err = wire.ParseDuration(b.Timeout); err != nil || timeout <= 0 {
			timeout, timeoutErr = 0, blockFieldErrorf("seal", b.Kind, "timeout", "%q is not a duration, such as 10s", b.Timeout)
		}
	}
	of := *b
	of.Kind, of.Name, of.Timeout = "", "", ""
	transit := func(b sealConfig) bool {
		b.Wrap, b.Unwrap = nil, nil
		return b.Address+b.MountPath+b.KeyName+b.Namespace+b.Token+b.TokenFile+b.CACert+b.ClientCert+b.ClientKey+b.ServerName != "" || b.DisableRenewal
	}(of)
	command := b.Wrap != nil || b.Unwrap != nil
	switch {
	case b.Kind == seal.TypeShamir && (transit || command || b.Name != "" || b.Timeout != ""):
		return nil, fieldErrorf("seal", "a shamir block must be empty")
	case b.Kind == "transit" && command:
		return nil, blockFieldErrorf("seal", b.Kind, "wrap", "a transit seal can't run commands; use an exec seal")
	case b.Kind == "exec" && transit:
		return nil, fieldErrorf("seal", "an exec seal supports only the fields name, wrap, unwrap, and timeout")
	}
	switch b.Kind {
	case seal.TypeShamir:
		return nil, nil
	case "exec":
		w, err := wrap.NewExec(wrap.ExecConfig{Name: b.Name, Wrap: b.Wrap, Unwrap: b.Unwrap, Timeout: timeout, DataDir: c.DataDir})
		return w, errors.Join(timeoutErr, err)
	case "transit":
		w, err := c.newTransit(b, timeout)
		return w, errors.Join(timeoutErr, err)
	}
	return nil, fieldErrorf("seal", "type %q is unknown; use shamir, transit or exec, which reaches a cloud KMS or an HSM through a command: see docs/operate/auto-unseal.md", b.Kind)
}

func (c *Config) newTransit(b *sealConfig, timeout time.Duration) (seal.Wrapper, error) {
	if info, err := os.Stat(c.file); err == nil && b.Token != "" && !c.variables.holds(b.Token) {
		if err := savedtext.CheckPrivate("this file", info); err != nil {
			return nil, blockFieldErrorf("seal", b.Kind, "token", "%w; or use token_file, or ${NAME} for a token in the environment", err)
		}
	}
	t, err := wrap.NewTransit(wrap.TransitConfig{
		Name: b.Name, Address: b.Address, MountPath: b.MountPath, KeyName: b.KeyName, Namespace: b.Namespace, Token: b.Token, TokenFile: b.TokenFile,
		CACert: b.CACert, ClientCert: b.ClientCert, ClientKey: b.ClientKey, ServerName: b.ServerName, Timeout: timeout,
	})
	if err != nil {
		return nil, err
	}
	b.Token = ""
	if c.isOwnAddress(b.Address) {
		return nil, blockFieldErrorf("seal", b.Kind, "address", "%s is this node itself, and a sealed node can't decrypt its own root key; use another cluster's address", b.Address)
	}
	if !b.DisableRenewal {
		c.RenewedSeals = append(c.RenewedSeals, t)
	}
	return t, nil
}

// isOwnAddress reports whether a seal's address points to this node itself. It does not resolve
// host names, because DNS can change. As a second safeguard, the identity of the external KMS is
// checked when the root key is wrapped.
func (c *Config) isOwnAddress(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}
	host, port := strings.ToLower(u.Hostname()), portOf(u)
	for _, own := range []string{c.APIAddr, c.ClusterAddr} {
		if o, err := url.Parse(own); own != "" && err == nil && strings.ToLower(o.Hostname()) == host && portOf(o) == port {
			return true
		}
	}
	listenHost, listenPort, err := net.SplitHostPort(c.Listener.Address)
	if err != nil || listenPort != port {
		return false
	}
	if strings.EqualFold(listenHost, host) || IsLoopback(c.Listener.Address) && IsLoopback(net.JoinHostPort(host, port)) {
		return true
	}
	ip := net.ParseIP(listenHost)
	return (listenHost == "" || ip != nil && ip.IsUnspecified()) && ownHost(host)
}

func portOf(u *url.URL) string {
	switch {
	case u.Port() != "":
		return u.Port()
	case u.Scheme == "http":
		return "80"
	}
	return "443"
}

// ownHost reports whether host is this machine's name or one of its IP addresses.
func ownHost(host string) bool {
	if IsLoopback(net.JoinHostPort(host, "0")) {
		return true
	}
	if name, err := os.Hostname(); err == nil && strings.EqualFold(name, host) {
		return true
	}
	ip := net.ParseIP(host)
	addresses, err := net.InterfaceAddrs()
	if ip == nil || err != nil {
		return false
	}
	for _, a := range addresses {
		if n, ok := a.(*net.IPNet); ok && n.IP.Equal(ip) {
			return true
		}
	}
	return false
}
