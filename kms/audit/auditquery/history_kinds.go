package auditquery

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/kms/internal/changes"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// Operations that can affect an object without naming it.
const (
	operationRestore  = "sys/storage/raft/restore"
	operationRecovery = "node/restore"
	operationMove     = "sys/mounts/move"
	operationDisable  = "sys/mounts/delete"
	operationUndelete = "sys/mounts/undelete"
)

// objectKind describes the records of one kind of object. Objects are recognized only by what the records of
// every release have.
type objectKind struct {
	noun string

	// path matches the path of a write. Its two groups are the object's mount or issuer, and its name. An auth method
	// has only the first, and a policy or an application only the second.
	path *regexp.Regexp

	writes  []string // operations; "auth/*" stands for every type of auth method
	related []string // operations on the object's mount, issuer, or key

	inAuth  bool // its mount is an auth method
	isMount bool // it has no name of its own
	anyCase bool // its names aren't case-sensitive
}

var rolePath = regexp.MustCompile(`^auth/(.+?)/(?:role|roles|certs)/([^/]+)(?:/[^/]+)?$`)

// objectKinds is read-only.
var objectKinds = map[string]objectKind{
	changes.Policy: {
		noun:    "policy",
		path:    regexp.MustCompile(`^()sys/(?:policy|policies/acl)/([^/]+)$`),
		writes:  []string{"sys/policy/write", "sys/policy/delete"},
		anyCase: true,
	},
	changes.Role: {
		noun: "role",
		path: rolePath,
		writes: []string{
			"auth/*/role/write", "auth/*/role/delete", "auth/approle/role/set", "auth/approle/role/clear",
			"auth/approle/role-id/write", "auth/token/roles/write", "auth/token/roles/delete",
		},
		related: []string{operationMove, operationDisable},
		inAuth:  true,
	},
	changes.Auth: {
		noun:    "auth method",
		path:    regexp.MustCompile(`^sys/(?:mounts/)?auth/(.+?)(?:/tune)?()$`),
		writes:  []string{"sys/mounts/write", operationDisable},
		related: []string{operationMove},
		inAuth:  true,
		isMount: true,
	},
	changes.AuthConfig: {
		noun:    "the configuration of auth method",
		path:    regexp.MustCompile(`^auth/(.+?)/(?:config|crls/[^/]+)()$`),
		writes:  []string{"auth/*/config/write", "auth/cert/crl/write", "auth/cert/crl/delete"},
		related: []string{operationMove, operationDisable},
		inAuth:  true,
		isMount: true,
	},
	changes.Application: {
		noun: "application",
		path: regexp.MustCompile(`^()identity/applications/([^/]+)`),
		writes: []string{
			"identity/applications/write", "identity/applications/delete",
			"identity/applications/block", "identity/applications/unblock",
		},
	},
	changes.Client: {
		noun:    "OAuth client",
		path:    regexp.MustCompile(`^jwt/issuers/([^/]+)/clients/([^/]+)$`),
		writes:  []string{"jwt/clients/write", "jwt/clients/delete"},
		related: []string{"jwt/issuers/delete", "jwt/issuers/undelete"},
	},
	changes.Profile: {
		noun:    "profile",
		path:    regexp.MustCompile(`^jwt/issuers/([^/]+)/profiles/([^/]+)$`),
		writes:  []string{"jwt/profiles/write", "jwt/profiles/delete"},
		related: []string{"jwt/issuers/delete", "jwt/issuers/undelete"},
	},
	changes.ForeignIssuer: {
		noun:   "foreign issuer",
		path:   regexp.MustCompile(`^()jwt/foreign/([^/]+)$`),
		writes: []string{"jwt/foreign/write", "jwt/foreign/delete"},
	},
	changes.ApprovalRule: {
		noun: "the approval rule of key",
		path: regexp.MustCompile(`^(.+?)/keys/([^/]+)`),
		writes: []string{
			"transit/approval-rule/write", "transit/approval-rule/delete", "transit/approval-rule/recover",
		},
		related: []string{
			operationMove, operationDisable, operationUndelete, "transit/keys/delete", "transit/keys/undelete",
		},
	},
}

// operations returns the search.Filter.Operations for the objects with a name. It selects them on every mount,
// because only the history itself shows where a mount used to be.
func (k objectKind) operations(name string) map[string]string {
	all := map[string]string{operationRestore: "", operationRecovery: ""}
	for _, operation := range k.related {
		all[operation] = ""
	}

	for _, operation := range forEachAuthType(k.writes...) {
		all[operation] = "/" + name
	}
	return all
}

// forEachAuthType returns the operations, with "auth/*" replaced by every type of auth method.
func forEachAuthType(names ...string) (operations []string) {
	types := []string{mounts.AppRoleMount, mounts.JWTMount, mounts.OIDCMount, mounts.KubernetesMount, mounts.CertMount}
	for _, name := range names {
		for _, typ := range types {
			operations = append(operations, strings.Replace(name, "*", typ, 1))
		}
	}
	return slices.Compact(operations)
}

// kindsOfWrites maps each operation that writes objects of the wanted kind, or of allKinds, to their kind.
func kindsOfWrites(wanted string) map[string]string {
	kinds := map[string]string{}
	for name, kind := range objectKinds {
		if wanted != allKinds && wanted != name {
			continue
		}
		for _, operation := range forEachAuthType(kind.writes...) {
			kinds[operation] = name
		}
	}
	return kinds
}

// objectIn returns the mount or issuer and the name of the object that a record is about.
func (k objectKind) objectIn(r *record) (parent, name string, ok bool) {
	if k.inAuth { // the path alone is ambiguous, because a mount's path can contain words such as "certs"
		appRoleMount, _, _ := mountpath.CutAppRole(r.Path)
		parent, ok = strings.CutPrefix(cmp.Or(r.Fields["mount"], appRoleMount, mountpath.Token), "auth/")
		return parent, r.Fields["role"], ok
	}

	parts := k.path.FindStringSubmatch(r.Path)
	if parts == nil {
		return "", "", false
	}
	return parts[1], parts[2], true
}

// split returns the mount or issuer and the name in what a user typed. It also accepts the object's API path.
func (k objectKind) split(text string) (parent, name string) {
	text = strings.Trim(strings.TrimPrefix(strings.TrimSpace(text), "/v1/"), "/")
	if parts := k.path.FindStringSubmatch(text); parts != nil {
		return parts[1], parts[2]
	}

	if k.inAuth {
		text = strings.TrimPrefix(text, "auth/")
	}
	return k.cut(text)
}

// cut returns the mount or issuer and the name in an object's full name.
func (k objectKind) cut(text string) (parent, name string) {
	if k.isMount {
		return text, ""
	}
	slash := strings.LastIndexByte(text, '/')
	return text[:max(slash, 0)], text[slash+1:]
}
