package applycmd

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
)

// kind describes one type of block. Its settings are those of the API's request, under the same names.
type kind struct {
	block   string
	methods []string // for a role or an auth_config: the types of auth method that have this form
	parent  string   // the block that the label's first part names, or ""
	// path is where an object is read and written. PARENT and NAME stand for the parts of its label.
	path     string
	fields   fields
	defaults map[string]any // those that are not zero
	required []string       // export always prints these
	fixed    []string       // cannot change after creation; a file that omits one accepts what the cluster has
	replaces bool           // a write replaces the whole object, instead of changing the given settings
	kept     bool           // never removed

	// complete fills in the defaults that depend on other settings, and checks what it can. It may be nil.
	complete func(o *object, s settings) error
	// read and write replace the plain GET and POST of path. They may be nil.
	read  func(c *cluster, o *object) (settings, error)
	write func(c *cluster, ch *change, body settings) error
}

// defaultParents holds what a label without a slash belongs to.
var defaultParents = map[string]string{"key": "transit", "role": "approle"}

type mountSettings struct {
	Description wire.String `json:"description"`
	wire.KeysConfigRequest
}

type authSettings struct {
	Type              wire.String   `json:"type"`
	Description       wire.String   `json:"description"`
	DefaultLeaseTTL   wire.Duration `json:"default_lease_ttl"`
	MaxLeaseTTL       wire.Duration `json:"max_lease_ttl"`
	TokenType         wire.String   `json:"token_type"`
	ListingVisibility wire.String   `json:"listing_visibility"`
}

// oldTokenNames are Vault's older names for settings that begin with token_.
const oldTokenNames = " ttl max_ttl policies bound_cidrs num_uses period explicit_max_ttl"

// kinds returns all kinds in the order of their writes: an object comes after those that it names.
func kinds() []*kind {
	jwt := []string{"jwt", "oidc"}
	return []*kind{
		{block: "policy", path: "sys/policies/acl/NAME", fields: fieldsOf("", wire.PolicyRequest{}), required: []string{"policy"}, replaces: true},
		{block: "application", path: "identity/applications/NAME", fields: fieldsOf("", wire.ApplicationRequest{})},
		{
			block: "mount", path: "sys/mounts/NAME", fields: fieldsOf("", mountSettings{}), kept: true,
			defaults: map[string]any{"disable_upsert": true, "deletion_grace_period": 7 * 24 * 3600},
			complete: describeBuiltIn, read: readMount, write: writeMount,
		},
		{
			block: "key", parent: "mount", path: "PARENT/keys/NAME", kept: true,
			fields: fieldsOf("parameter_set exportable allow_plaintext_backup context min_decryption_version min_encryption_version",
				wire.KeyCreateRequest{}, wire.KeyConfigRequest{}),
			required: []string{"type"}, fixed: []string{"type", "derived", "convergent_encryption", "key_size"},
			complete: completeKey, read: readKey, write: writeKey,
		},
		{
			block: "auth", path: "sys/auth/NAME", fields: fieldsOf("", authSettings{}), required: []string{"type"}, fixed: []string{"type"},
			defaults: map[string]any{"token_type": "default-service", "listing_visibility": "hidden"},
			complete: completeAuth, read: readAuth, write: writeAuth,
		},
		{
			block: "auth_config", methods: jwt, path: "auth/NAME/config", replaces: true, kept: true,
			fields: fieldsOf("oidc_response_mode oidc_response_types namespace_in_state provider_config", wire.JWTAuthConfigRequest{}),
		},
		{
			block: "auth_config", methods: []string{"kubernetes"}, path: "auth/NAME/config", replaces: true, kept: true,
			fields: fieldsOf("use_annotations_as_alias_metadata", wire.KubernetesConfigRequest{}), required: []string{"kubernetes_host"},
			defaults: map[string]any{"disable_iss_validation": true},
		},
		{block: "auth_config", methods: []string{"cert"}, path: "auth/NAME/config", fields: fieldsOf("", wire.CertConfigRequest{}), kept: true},
		{
			block: "role", methods: []string{"approle"}, parent: "auth", path: "auth/PARENT/role/NAME",
			fields:   fieldsOf("role_id bound_cidr_list local_secret_ids"+oldTokenNames, wire.AppRoleRequest{}),
			defaults: map[string]any{"bind_secret_id": true, "token_type": "default"},
		},
		{
			block: "role", methods: jwt, parent: "auth", path: "auth/PARENT/role/NAME",
			fields: fieldsOf("verbose_oidc_logging"+oldTokenNames, wire.JWTRoleRequest{}), required: []string{"role_type", "user_claim"},
			defaults: map[string]any{"bound_claims_type": "string", "token_type": "default"},
		},
		{
			block: "role", methods: []string{"kubernetes"}, parent: "auth", path: "auth/PARENT/role/NAME",
			fields: fieldsOf(oldTokenNames, wire.KubernetesRoleRequest{}), required: []string{"bound_service_account_names"},
			defaults: map[string]any{"alias_name_source": "serviceaccount_uid", "token_type": "default"},
		},
		{
			block: "role", methods: []string{"cert"}, parent: "auth", path: "auth/PARENT/certs/NAME",
			fields: fieldsOf("ocsp_enabled ocsp_fail_open ocsp_query_all_servers"+oldTokenNames, wire.CertRoleRequest{}), required: []string{"certificate"},
			defaults: map[string]any{"token_type": "default"},
			complete: func(o *object, s settings) error { s.setDefault("display_name", o.name); return nil },
		},
		{
			block: "token_role", path: "auth/token/roles/NAME",
			fields:   fieldsOf("token_max_ttl token_policies allowed_entity_aliases"+oldTokenNames, wire.TokenRoleRequest{}),
			defaults: map[string]any{"renewable": true, "token_type": "default-service"}, complete: completeTokenType,
		},
		{
			block: "issuer", path: "jwt/issuers/NAME", fields: fieldsOf("import", wire.IssuerRequest{}), kept: true,
			fixed: []string{"issuer", "outbound", "alg", "key_type"}, defaults: map[string]any{"jwks_max_age": 300, "leeway": 30},
			complete: completeIssuer, read: readIssuer,
		},
		{
			block: "profile", parent: "issuer", path: "jwt/issuers/PARENT/profiles/NAME", fields: fieldsOf("", wire.Profile{}), replaces: true,
			complete: completeProfile, read: readProfile,
		},
		{
			block: "client", parent: "issuer", path: "jwt/issuers/PARENT/clients/NAME", fields: fieldsOf("", wire.OAuthClient{}), replaces: true,
			required: []string{"profiles"}, complete: completeClient,
			defaults: map[string]any{"grant_types": []string{wire.GrantAuthorizationCode}, "token_endpoint_auth_method": wire.AuthSecretBasic},
		},
		{
			block: "foreign_issuer", path: "jwt/foreign/NAME", fields: fieldsOf("", wire.ForeignIssuer{}), replaces: true,
			required: []string{"issuer", "jwks_url", "algs", "audience", "subject", "max_ttl"}, defaults: map[string]any{"leeway": 30},
		},
		{
			block: "rate_limit", path: "sys/quotas/rate-limit/NAME", replaces: true, required: []string{"rate"},
			fields:   fieldsOf("name type role inheritable group_by secondary_rate", wire.QuotaRequest{}),
			defaults: map[string]any{"interval": 1, "per": wire.QuotaPerSource},
		},
	}
}

// blockNames returns the types of block, in the order of kinds.
func blockNames() (names []string) {
	for _, k := range kinds() {
		names = append(names, k.block)
	}
	return slices.Compact(names)
}

// id names an object as a file does: by its type of block and its label.
type id struct{ block, parent, name string }

// idOf splits a label. A mount's path may have slashes itself, and a name has none.
func idOf(block, label string) id {
	label = strings.Trim(label, "/")
	switch last := strings.LastIndexByte(label, '/'); {
	case block == "policy":
		return id{block, "", strings.ToLower(label)} // as the server does
	case !slices.Contains([]string{"key", "role", "profile", "client"}, block):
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

// fields maps the name of each setting to its type in the request. A nested one has a name such as rotation.period.
type fields map[string]reflect.Type
