package applycmd

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	facts "github.com/signet-kms/signet/kms/settings"
)

// kind describes one type of block. Its settings are those of the API's request, under the same names.
type kind struct {
	block   string
	methods []string // for a role or an auth_config: the types of auth method that have this form
	parent  string   // the block that the label's first part names, or ""
	// path is where an object is read and written. PARENT and NAME stand for the parts of its label.
	path     string
	request  any      // a value of the type that declares the settings
	without  string   // space-separated fields of the request that a file can't set, besides those for Vault's clients
	required []string // a file must set these, and export always prints them; declare adds those that the API requires
	replaces bool     // a write replaces the whole object, instead of changing the given settings
	kept     bool     // never removed

	// declare fills these in from the request's tags.
	fields   map[string]facts.Field // by name; a nested setting has a name such as rotation.period
	defaults settings               // those that are not zero
	fixed    []string               // cannot change after creation; a file that omits one accepts what the cluster has

	// complete fills in the defaults that depend on other settings, and checks what it can. It may be nil.
	complete func(o *object, s settings) error
	// read and write replace the plain GET and POST of path. They may be nil.
	read  func(c *cluster, o *object) (settings, error)
	write func(c *cluster, ch *change, body settings) error
}

// defaultParents holds what a label without a slash belongs to.
var defaultParents = map[string]string{"key": "transit", ruleBlock: "transit", "role": "approle"}

type mountSettings struct {
	Description wire.String `json:"description" widens:"never"`
	wire.KeysConfigRequest
}

// keySettings joins two requests, which have some fields in common.
type keySettings struct {
	Create wire.KeyCreateRequest `json:",embed"`
	Config wire.KeyConfigRequest `json:",embed"`
	Device deviceSettings        `json:",embed"`
}

type issuerSettings struct {
	Request wire.IssuerRequest `json:",embed"`
	Device  deviceSettings     `json:",embed"`
}

type authSettings struct {
	Type wire.String `json:"type" api:"required fixed"`
	wire.MountSettings
}

// kinds returns all kinds in the order of their writes: an object comes after those that it names.
func kinds() []*kind {
	all := undeclaredKinds()
	for _, k := range all {
		k.declare()
	}
	return all
}

// undeclaredKinds is separate from kinds so that building the help text doesn't read any tags.
func undeclaredKinds() []*kind {
	jwt, kubernetes, cert := []string{"jwt", "oidc"}, []string{"kubernetes"}, []string{"cert"}
	const config, role = "auth/NAME/config", "auth/PARENT/role/NAME"
	return []*kind{
		{block: "policy", path: "sys/policies/acl/NAME", request: wire.PolicyRequest{}, replaces: true},
		{block: "application", path: "identity/applications/NAME", request: wire.ApplicationRequest{}},
		{
			block: "mount", path: "sys/mounts/NAME", request: mountSettings{}, kept: true,
			complete: describeBuiltIn, read: readMount, write: writeMount,
		},
		{
			block: "key", parent: "mount", path: "PARENT/keys/NAME", request: keySettings{}, kept: true,
			without: "parameter_set min_decryption_version min_encryption_version", required: []string{"type"},
			complete: completeKey, read: readKey, write: writeKey,
		},
		{block: "auth", path: "sys/auth/NAME", request: authSettings{}, complete: completeAuth, read: readAuth, write: writeAuth},
		{block: "auth_config", methods: jwt, path: config, request: wire.JWTAuthConfigRequest{}, replaces: true, kept: true},
		{block: "auth_config", methods: kubernetes, path: config, request: wire.KubernetesConfigRequest{}, replaces: true, kept: true},
		{block: "auth_config", methods: cert, path: config, request: wire.CertConfigRequest{}, kept: true},
		{block: "role", methods: []string{"approle"}, parent: "auth", path: role, request: wire.AppRoleRequest{}, without: "role_id"},
		{block: "role", methods: jwt, parent: "auth", path: role, request: wire.JWTRoleRequest{}, required: []string{"role_type"}},
		{block: "role", methods: kubernetes, parent: "auth", path: role, request: wire.KubernetesRoleRequest{}},
		{
			block: "role", methods: cert, parent: "auth", path: "auth/PARENT/certs/NAME", request: wire.CertRoleRequest{},
			complete: func(o *object, s settings) error { s.setDefault("display_name", o.name); return nil },
		},
		{block: "token_role", path: "auth/token/roles/NAME", request: wire.TokenRoleRequest{}, complete: completeTokenType},
		{
			block: "issuer", path: "jwt/issuers/NAME", request: issuerSettings{}, without: "import", kept: true,
			complete: completeIssuer, read: readIssuer,
		},
		{
			block: "profile", parent: "issuer", path: "jwt/issuers/PARENT/profiles/NAME", request: wire.Profile{},
			replaces: true, complete: completeProfile, read: readProfile,
		},
		{
			block: "client", parent: "issuer", path: "jwt/issuers/PARENT/clients/NAME", request: wire.OAuthClient{},
			replaces: true, complete: completeClient,
		},
		{block: "foreign_issuer", path: "jwt/foreign/NAME", request: wire.ForeignIssuer{}, replaces: true},
		{block: "rate_limit", path: "sys/quotas/rate-limit/NAME", request: wire.QuotaRequest{}, replaces: true},
		{
			block: ruleBlock, parent: "mount", path: "PARENT/keys/NAME/approval-rule", request: wire.ApprovalRuleRequest{},
			replaces: true, kept: true, complete: completeRule, write: writeRule,
		},
	}
}

// declare reads the kind's settings from the tags of its request.
func (k *kind) declare() {
	k.fields, k.defaults = map[string]facts.Field{}, settings{}
	for _, f := range facts.FlatOf(reflect.TypeOf(k.request)) {
		group, _, nested := strings.Cut(f.Name, ".")
		if f.Compat || f.IsGroup() || among(k.without, group) {
			continue
		}
		if f.Type == reflect.TypeFor[wire.Secret]() {
			f.Name, f.Type = f.Name+fromEnvironment, reflect.TypeFor[wire.String]()
		}
		k.fields[f.Name] = f
		if f.Default != "" {
			k.defaults[f.Name] = encode(f.DefaultValue())
		}
		if f.Required && !nested { // a nested setting is required only if its group is given
			k.required = append(k.required, f.Name)
		}
		if f.Fixed {
			k.fixed = append(k.fixed, f.Name)
		}
	}
}

// blockNames returns the types of block, in the order of kinds.
func blockNames() (names []string) {
	for _, k := range undeclaredKinds() {
		names = append(names, k.block)
	}
	return slices.Compact(names)
}

// has reports whether a file can use the setting.
func (k *kind) has(name string) bool { return k.fields[name].Type != nil }

func (k *kind) isDuration(name string) bool {
	t := k.fields[name].Type
	return t == reflect.TypeFor[wire.Duration]() || t == reflect.TypeFor[wire.MountTTL]()
}

// id names an object as a file does: by its type of block and its label.
type id struct{ block, parent, name string }

// idOf splits a label. A mount's path may have slashes itself, and a name has none.
func idOf(block, label string) id {
	label = strings.Trim(label, "/")
	switch last := strings.LastIndexByte(label, '/'); {
	case block == "policy":
		return id{block, "", strings.ToLower(label)} // as the server does
	case !slices.Contains([]string{"key", ruleBlock, "role", "profile", "client"}, block):
		return id{block, "", label}
	case last < 0:
		return id{block, defaultParents[block], label}
	default:
		return id{block, label[:last], label[last+1:]}
	}
}

func (i id) label() string {
	if i.parent == defaultParents[i.block] {
		return i.name
	}
	return i.parent + "/" + i.name
}

func (i id) String() string { return i.block + ` "` + i.label() + `"` }

// builtIn reports whether every cluster has the object.
func (i id) builtIn() bool {
	return slices.Contains([]id{idOf("policy", "default"), idOf("policy", "root"), idOf("auth", "token"), idOf("auth", "approle")}, i)
}

// implicit reports whether the object exists without having been created. Export omits it while it has only defaults.
func (i id) implicit() bool {
	return i.block == "auth_config" || i == idOf("mount", "transit") || i.block == "auth" && i.builtIn()
}

// object is a block of a file, or what the cluster has under that name.
type object struct {
	id
	kind     *kind
	settings settings // in normal form
	outbound *bool    // for a profile: whether its issuer is outbound; nil if that is not known

	// Only a block of a file has these.
	at    string    // file and line
	given []setting // sorted by name; a map would double the memory for a file of small blocks

	// Only the cluster's object has these.
	closed   bool // a role or foreign issuer that a restore brought back, and that waits for a write
	imported bool // its key was not generated by Signet

	loginChanged     bool    // see wire.ApprovalRule
	requesterChanged bool    // see wire.ApprovalRule
	rule             *object // a key's approval rule, or nil
}

func (o *object) path() string {
	return strings.NewReplacer("PARENT", o.parent, "NAME", o.name).Replace(o.kind.path)
}

// setting returns a setting of a block, or zero if the block omits it.
func (o *object) setting(name string) setting {
	if i := slices.IndexFunc(o.given, func(s setting) bool { return s.name == name }); i >= 0 {
		return o.given[i]
	}
	return setting{}
}

// where returns the file and line of a setting, or else of the block.
func (o *object) where(name string) string { return cmp.Or(o.setting(name).at, o.at) }
