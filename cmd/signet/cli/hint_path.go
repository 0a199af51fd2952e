package cli

import (
	"cmp"
	"errors"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/mountpath"
)

// KeyPath is a parsed transit request path.
type KeyPath struct {
	Mount string // mount path, such as "transit" or "team/eu"
	verb  string // segment after the mount, such as "keys" or "sign"; "" if this is not a transit path
	Name  string // key name, if any
	rest  string // path after the key name, such as "config"; may be empty
}

// parseKeyPath parses a path such as transit/keys/web/config. The first segment is never taken as
// the verb, because a mount may itself be named "keys" or "sign".
func parseKeyPath(path string) KeyPath {
	mount, rest, _ := mountpath.CutTransit(path)
	parts := append(strings.SplitN(rest, "/", 3), "", "")
	if !slices.Contains([]string{"keys", "sign", "verify", "encrypt", "decrypt", "rewrap", "hmac", "datakey"}, parts[0]) {
		return KeyPath{}
	}
	return KeyPath{Mount: mount, verb: parts[0], Name: parts[1], rest: parts[2]}
}

// atAppRole returns a path of any AppRole mount as it would be at auth/approle/, and the flag that
// selects its mount in a suggested command.
func atAppRole(path string) (plain, flag string) {
	if mount, rest, ok := mountpath.CutAppRole(path); ok && mount != mountpath.AppRole {
		return mountpath.AppRole + "/" + rest, " --mount " + Printable(strings.TrimPrefix(mount, "auth/"))
	}
	return path, ""
}

// Args returns the arguments for a suggested command: the key name, flags, and --mount if needed.
func (k KeyPath) Args(flags ...string) string {
	return strings.Join(append([]string{cmp.Or(k.Name, "NAME")}, flags...), " ") + k.flag()
}

func (k KeyPath) flag() string {
	if k.Mount == "" || k.Mount == "transit" {
		return ""
	}
	return " --mount " + k.Mount
}

// withMountHint explains the error of a command that got a mount as part of a name, which is how
// reports and alarms write it.
func withMountHint(cmd *cobra.Command, err error) error {
	if !errors.Is(err, client.ErrBadName) || cmd.Flag("mount") == nil {
		return err
	}
	name := cmd.Flags().Arg(0)
	if i := strings.LastIndexByte(name, '/'); i > 0 && mountpath.ValidName(name[i+1:]) {
		return WithHints(err, "if "+name[:i]+" is a mount, write: "+name[i+1:]+" --mount "+name[:i])
	}
	return err
}

// capability returns the policy capabilities that the failed request requires.
func capability(err *client.Error) string {
	if strings.HasPrefix(err.Path, "sys/quotas/") || strings.HasPrefix(err.Path, "sys/wrapping/owners") {
		return quotaCapability(err) + " and sudo"
	}
	if strings.HasPrefix(err.Path, "sys/leases/") && err.Method == http.MethodGet {
		return "read and sudo"
	}
	if strings.HasPrefix(err.Path, "sys/leases/") || err.Path == "auth/token/revoke-orphan" {
		return "update and sudo"
	}
	switch err.Path {
	case "sys/seal", "sys/audit-rotate", "sys/rotate", "sys/rotate/config", "sys/migrate-seal", "sys/policies/access":
		if err.Method != http.MethodGet {
			return "update and sudo"
		}
	case "sys/policies/holders":
		return "read and sudo"
	case "auth/token/accessors":
		return "list and sudo"
	}
	if p := err.Path; err.Method != http.MethodGet && (p == "sys/remount" || strings.HasPrefix(p, "sys/auth/") || strings.HasPrefix(p, "sys/deleted-mounts/")) {
		return quotaCapability(err) + " and sudo"
	}
	if need := raftCapability(err); need != "" {
		return need
	}
	if need := loginCapability(err); need != "" {
		return need
	}
	if strings.HasPrefix(err.Path, "jwt/compromise/") {
		return "update and sudo"
	}
	if needs := issuerCapability(err); needs != "" {
		return needs
	}
	k := parseKeyPath(err.Path)
	if k.verb == "keys" && strings.HasPrefix(k.rest, "approval-rule") && err.Method != http.MethodGet {
		return quotaCapability(err) + " and sudo"
	}
	switch err.Method {
	case http.MethodGet:
		if (k.verb == "keys" && k.Name == "") || err.Path == "sys/policies/acl" {
			return "list"
		}
		return "read"
	case http.MethodDelete:
		return "delete"
	}
	if (k.verb == "keys" && k.rest == "") || strings.HasPrefix(err.Path, "sys/policies/acl/") {
		return "create or update"
	}
	return "update"
}

// listHint suggests the command that lists the objects under path.
func listHint(path string) string {
	if k := parseKeyPath(path); k.verb != "" {
		return "see the keys with: signet key list" + k.flag()
	}
	if strings.HasPrefix(path, "sys/policies/") {
		return "see the policies with: signet policy list"
	}
	if strings.HasPrefix(path, "sys/quotas/") {
		return "see the rate limits with: signet quota list"
	}
	path, mount := atAppRole(path)
	switch parts := strings.Split(path, "/"); {
	case strings.HasPrefix(path, "identity/applications"):
		return "see the applications with: signet application list"
	case len(parts) > 4 && strings.HasPrefix(path, "auth/approle/role/"):
		return "see the roles with: signet approle list" + mount + ", and the accessors of one with: signet approle secret-id list ROLE" + mount
	case strings.HasPrefix(path, "auth/approle/role"):
		return "see the roles with: signet approle list" + mount
	case strings.HasPrefix(path, "auth/token/roles"):
		return "see the token roles with: signet token role list"
	}
	return ""
}

var certObjects = regexp.MustCompile(`^auth/.+/(?:certs|crls)(/[^/]+)?$`)

// loginCapability returns the policy capability that a failed application, login role or token role
// request requires. It returns "" if the HTTP method alone determines the capability.
func loginCapability(err *client.Error) string {
	path, _ := atAppRole(err.Path)
	if strings.HasPrefix(path, "auth/") { // the method cert keeps its roles and CRLs as others keep their roles
		path = certObjects.ReplaceAllString(path, "auth/approle/role$1")
	}
	for _, prefix := range []string{"identity/applications", "auth/approle/role", "auth/token/roles"} {
		rest, ok := strings.CutPrefix(path, prefix)
		switch {
		case !ok:
			continue
		case err.Method == http.MethodGet && (rest == "" || strings.HasSuffix(rest, "/secret-id")):
			return "list"
		case err.Method == http.MethodPost && strings.Count(rest, "/") == 1:
			return "create or update"
		}
	}
	return ""
}

// quotaCapability returns the capability required on a quota path, in addition to sudo.
func quotaCapability(err *client.Error) string {
	switch {
	case err.Method == http.MethodDelete:
		return "delete"
	case err.Method != http.MethodGet:
		return "update"
	case err.Path == "sys/quotas/rate-limit":
		return "list"
	}
	return "read"
}
