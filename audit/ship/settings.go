package ship

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/savedtext"
)

// Settings is a sink block as the configuration file has it. Each kind allows only some of the fields.
type Settings struct {
	Name         string `hcl:"name,optional"`
	Format       string `hcl:"format,optional"`
	Hold         bool   `hcl:"hold,optional"`
	FirstSeq     uint64 `hcl:"first_seq,optional"`
	Timeout      string `hcl:"timeout,optional"`
	ConfirmAfter string `hcl:"confirm_after,optional"`
	Path         string `hcl:"path,optional"`

	TLSDisable bool   `hcl:"tls_disable,optional"`
	CACert     string `hcl:"tls_ca_cert,optional"`
	ClientCert string `hcl:"tls_client_cert,optional"`
	ClientKey  string `hcl:"tls_client_key,optional"`
	ServerName string `hcl:"tls_server_name,optional"`

	Address        string `hcl:"address,optional"`
	Facility       string `hcl:"facility,optional"`
	Framing        string `hcl:"framing,optional"`
	MaxMessageSize string `hcl:"max_message_size,optional"`
	KeepConnection bool   `hcl:"keep_connection,optional"`

	URL          string            `hcl:"url,optional"`
	TokenFile    string            `hcl:"token_file,optional"`
	TokenHeader  string            `hcl:"token_header,optional"`
	Username     string            `hcl:"username,optional"`
	PasswordFile string            `hcl:"password_file,optional"`
	OnReject     string            `hcl:"on_reject,optional"`
	Index        string            `hcl:"index,optional"`
	Tenant       string            `hcl:"tenant,optional"`
	Labels       map[string]string `hcl:"labels,optional"`

	host Host
}

// Host is what the settings of a sink depend on in the rest of the configuration.
type Host struct {
	OwnPaths []string // the node's files and directories, which a sink must not write to
	Now      func() time.Time

	// The configuration file's syntax for sizes and durations.
	ParseSize     func(string) (int64, error)
	ParseDuration func(string) (time.Duration, error)
}

// SettingError reports an invalid setting. It quotes nothing that may be a secret.
type SettingError struct {
	Name string // of the setting, or "sink" for the whole block
	Err  error
}

func (e *SettingError) Error() string { return e.Name + ": " + e.Err.Error() }
func (e *SettingError) Unwrap() error { return e.Err }

func settingErrorf(name, format string, args ...any) error {
	return &SettingError{name, fmt.Errorf(format, args...)}
}

func refuseIf(wrong bool, name, why string) error {
	if wrong {
		return &SettingError{name, errors.New(why)}
	}
	return nil
}

// sinkName has no upper case, because it names a file, and some file systems ignore case.
var sinkName = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,63}$`)

// Configure returns a sink of the given kind. written has the names of the settings that the block
// contains. It reads no credentials: see Sink.CheckFiles.
//
// The error joins one *SettingError for each problem. Even then the Sink has its Name and whatever
// else is valid, so that the caller can find more problems.
func Configure(kindName string, c Settings, written []string, host Host) (Sink, error) {
	c.Name, c.host = cmp.Or(c.Name, kindName), host
	for _, path := range []*string{&c.Path, &c.CACert, &c.ClientCert, &c.ClientKey, &c.TokenFile, &c.PasswordFile} {
		*path = savedtext.ExpandHome(*path)
	}
	s := Sink{Kind: kindName, Name: c.Name, Hold: c.Hold, FirstSeq: c.FirstSeq}
	k, err := findKind(kindName)
	if err != nil {
		return s, err
	}
	found := []error{
		parseSetting(&s.ECS, "format", c.Format, parseChoice("signet", "ecs")),
		parseSetting(&s.Timeout, "timeout", c.Timeout, c.parseDuration),
		parseSetting(&s.ConfirmAfter, "confirm_after", c.ConfirmAfter, c.parseDuration),
	}
	allowed := strings.Fields(k.settings)
	for _, name := range written {
		if slices.Contains(allowed, name+"_file") {
			found = append(found, settingErrorf(name, "this secret can't be written in the configuration; "+
				"put it in a separate file, and set %s_file to that file's path", name))
		} else if !slices.Contains(allowed, name) {
			found = append(found, settingErrorf(name, "a sink of type %s supports only these settings: %s", kindName, strings.Join(allowed, ", ")))
		}
	}
	if !sinkName.MatchString(c.Name) {
		found = append(found, settingErrorf("name", "%q is not a valid sink name; use up to 64 lowercase letters, digits, hyphens, and underscores", c.Name))
	}
	found = append(found, k.configure(&c, &s))
	return s, errors.Join(found...)
}

// CheckFiles reads the credentials and checks the destination of a local sink. Its errors are those
// of Configure.
func (s Sink) CheckFiles() error {
	var found []error
	if s.Secret != nil {
		_, err := s.Secret()
		found = append(found, err)
	}
	if s.TLS != nil {
		_, err := s.TLS()
		found = append(found, err)
	}
	if k, _ := findKind(s.Kind); k.checkTarget != nil && s.Target != "" {
		found = append(found, k.checkTarget(s.Target))
	}
	return errors.Join(found...)
}

// Collides reports whether s and other would write to the same file or stream.
func (s Sink) Collides(other Sink) bool {
	k, _ := findKind(s.Kind)
	return k.exclusive && s.Kind == other.Kind && s.Target == other.Target
}

// parseSetting sets value unless text is empty.
func parseSetting[T any](value *T, name, text string, parse func(string) (T, error)) (err error) {
	if text == "" {
		return nil
	}
	if *value, err = parse(strings.TrimSpace(text)); err != nil {
		return settingErrorf(name, "%q %w", text, err)
	}
	return nil
}

// parseChoice returns a parser for a field with two values.
func parseChoice(no, yes string) func(string) (bool, error) {
	return func(text string) (bool, error) {
		if text = strings.ToLower(text); text != no && text != yes {
			return false, fmt.Errorf("is unknown; use %s or %s", no, yes)
		}
		return text == yes, nil
	}
}

func (c *Settings) parseDuration(text string) (time.Duration, error) {
	d, err := c.host.ParseDuration(text)
	if err != nil || d > time.Hour {
		return 0, errors.New(`is not a duration from "1s" to "1h"`)
	}
	return d, nil
}

func validHost(u *url.URL) bool {
	port, err := strconv.ParseUint(cmp.Or(u.Port(), "1"), 10, 16)
	return err == nil && port != 0 && u.Hostname() != "" && (u.Host[0] == '[' || !strings.Contains(u.Hostname(), ":"))
}
