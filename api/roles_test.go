package api_test

import (
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2/hclsimple"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/audit/operation"
	"github.com/signet-kms/signet/kms/policy"
)

// These tests compare deploy/roles/roles.hcl with the route table. The kind of a route's operation says which roles
// have it: none if it uses a key, admin if it changes something, and admin and auditor if it reads. If that is wrong
// for a new route, add it to a list below. Otherwise, add it to the roles.

// readsOfAdminOnly matches the paths of the reads that the auditor lacks.
var readsOfAdminOnly = pathsMatching(
	// These return a credential or a backup, or take one.
	`auth/approle/role/{role}/(role-id|secret-id/lookup)`,
	`auth/[a-z]+/explain`,
	`auth/token/lookup`,
	`sys/capabilities`,
	`sys/storage/raft/(snapshot|snapshot-verify|tombstones)`,

	// These only prepare or follow a change.
	`{mount}/wrapping_key`,
	`jwt/grants/{issuer}`,
	`sys/(generate-root|rekey|rotate/root|rotate/recovery|remount).*`,
	`sys/(leases/)?revoke-(prefix|force)/{prefix}`,

	// These are for Vault's clients and for generators of clients.
	`sys/policy(/{policy})?`,
	`sys/internal/specs/openapi`,
)

// routesOfNoRole matches the paths of the routes that use no key, but that no role has.
var routesOfNoRole = pathsMatching(
	`{mount}/(hash|random).*`, // for services
	`jwt/revocation/{issuer}`, // for OAuth clients
	`{mount}/backup/{name}`,   // always fails, because keys can't be exported
	`{mount}/restore`,         // a rule for it would also match transit/sign/restore, so admin has only restore/{name}
)

func pathsMatching(patterns ...string) *regexp.Regexp {
	return regexp.MustCompile("^(" + strings.Join(patterns, "|") + ")$")
}

// rolesOf returns the standard roles that may send a request.
func rolesOf(t *testing.T, r *rest.Route, method string) []string {
	op, found := operation.Named(r.Operation)
	if !found {
		t.Fatalf("%s %s: the operation %s has no kind", method, r.Path, r.Operation)
	}

	reads := op.Kind == operation.Read || method == http.MethodGet || method == rest.MethodList
	switch {
	case op.Kind == operation.Use, routesOfNoRole.MatchString(r.Path):
		return nil
	case r.Operation == "sys/metrics":
		return []string{"admin", "auditor", "monitoring"}
	case reads && !readsOfAdminOnly.MatchString(r.Path):
		return []string{"admin", "auditor"}
	}
	return []string{"admin"}
}

// coveredMounts has a mount of each depth that the roles cover.
var coveredMounts = []string{"team", "team/keys-eu", "team/eu/prod"}

// roleRequest is a method of a route to which policies apply.
type roleRequest struct {
	route  *rest.Route
	method string
}

// roleRequests leaves out the routes that need no token, and those that the default policy gives to every token.
func roleRequests(t *testing.T) (requests []roleRequest) {
	everyToken := compilePolicy(t, policy.DefaultName, policy.DefaultPolicy)
	for _, r := range resttest.Routes("/v1/") {
		isPublic := r.Auth == rest.Public && !r.HandlerChecksPolicy
		if isPublic || everyToken.Capabilities(r.Path) != 0 {
			continue
		}

		for method := range strings.FieldsSeq(r.Methods) {
			if method == http.MethodGet && r.Operation == "sys/policy/list" {
				method = rest.MethodList // as in Vault
			}
			requests = append(requests, roleRequest{route: r, method: method})
		}
	}
	return requests
}

// allowedBy reports whether the ACL has any capability with which the request could succeed on path.
func (r roleRequest) allowedBy(acl *policy.ACL, path string) bool {
	switch r.method {
	case rest.MethodList:
		return acl.Allow(path, policy.List)
	case http.MethodGet, http.MethodHead:
		return acl.Allow(path, policy.Read)
	case http.MethodDelete:
		return acl.Allow(path, policy.Delete)
	}
	return acl.Allow(path, policy.Update) || acl.Allow(path, policy.Create)
}

// paths returns the request's path on each of the mounts, with name for the object's name.
func (r roleRequest) paths(name string, mounts []string) (paths []string) {
	pattern := strings.TrimSuffix(r.route.Path, r.route.PolicyOmits)
	for _, variable := range []string{"{name}", "{issuer}", "{role}"} {
		pattern = strings.ReplaceAll(pattern, variable, name)
	}
	pattern = strings.ReplaceAll(pattern, "{kind}", "public-key")

	for _, mount := range mounts {
		path := strings.Replace(pattern, "{mount}", mount, 1)
		if parts := strings.SplitN(path, "/", 3); parts[0] == "auth" && parts[1] != "token" {
			path = "auth/" + mount + "/" + parts[2]
		}
		paths = append(paths, strings.TrimPrefix(resttest.SamplePath(path), "/v1/"))
	}
	return slices.Compact(paths)
}

// standardRoles returns the text of each policy in the file, by name.
func standardRoles(t *testing.T) map[string]string {
	var file struct {
		Policies []struct {
			Name string `hcl:"name,label"`
			Text string `hcl:"policy"`
		} `hcl:"policy,block"`
	}
	if err := hclsimple.DecodeFile("../deploy/roles/roles.hcl", nil, &file); err != nil {
		t.Fatal(err)
	}

	roles := map[string]string{}
	for _, p := range file.Policies {
		roles[p.Name] = p.Text
	}
	resttest.WantEqual(t, "the roles", strings.Join(slices.Sorted(maps.Keys(roles)), " "), "admin auditor monitoring")
	return roles
}

func compilePolicy(t *testing.T, name, text string) *policy.ACL {
	parsed, err := policy.Parse(name, text)
	if err != nil {
		t.Fatal(err)
	}
	return policy.Compile(parsed)
}

func TestStandardRolesAllowExactlyTheirRoutes(t *testing.T) {
	t.Parallel()
	for role, text := range standardRoles(t) {
		acl := compilePolicy(t, role, text)
		for _, r := range roleRequests(t) {
			want := slices.Contains(rolesOf(t, r.route, r.method), role)
			for _, path := range r.paths("orders", coveredMounts) {
				if got := r.allowedBy(acl, path); got != want {
					t.Errorf("%s: %s %s: allowed is %t, want %t", role, r.method, path, got, want)
				}
			}
		}
	}
}

// The rule "+/+/keys/*" for the mount "team/eu" also matches "transit/sign/keys/sha2-256", for a key named "keys".
func TestObjectNamesDoNotWidenStandardRoles(t *testing.T) {
	t.Parallel()
	names := []string{"keys", "config", "restore", "export", "wrapping_key", "role", "certs", "crls"}
	for role, text := range standardRoles(t) {
		acl := compilePolicy(t, role, text)
		for _, r := range roleRequests(t) {
			if slices.Contains(rolesOf(t, r.route, r.method), role) {
				continue
			}

			mounts := append([]string{"a/b/c/d"}, coveredMounts...)
			if strings.HasPrefix(r.route.Path, "auth/") {
				mounts = append(mounts, "a/b/keys/d") // only an auth method's path can have such a part
			}
			for _, name := range names {
				for _, path := range r.paths(name, mounts) {
					if r.allowedBy(acl, path) {
						t.Errorf("%s: %s %s is allowed", role, r.method, path)
					}
				}
			}
		}
	}
}

// The route table doesn't say which routes need sudo, so only a server can tell whether the auditor has enough.
func TestServerAcceptsTheAuditorsRequests(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	for name, text := range standardRoles(t) {
		root.Post("sys/policies/acl/"+name, fields{"policy": text}).WantOK().WantNoWarnings()
	}
	auditor := root.As(root.CreateToken(fields{"policies": []string{"auditor"}}))

	for _, r := range roleRequests(t) {
		if slices.Contains(rolesOf(t, r.route, r.method), "auditor") {
			path := resttest.SamplePath(strings.ReplaceAll(r.route.Path, "{kind}", "public-key"))
			auditor.Do(r.method, path, nil).WantBodyOmits("permission_denied")
		}
	}
}
