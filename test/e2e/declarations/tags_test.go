//go:build slow

package declarations

import (
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/testca"
)

type object = map[string]any

// sample is the smallest valid request of one type. In its paths and its body, # stands for a number that is new for
// each write.
type sample struct {
	request any
	path    string
	body    object
	read    string // the path to read the result from, if the response to the write doesn't have it
	mount   string // the type of auth method that must be enabled at auth/m# first
	// skip lists what can't be tested with this body: a field's default as "name", and enum values as "name=value" or
	// "name=*".
	skip string
}

func samples(t *testing.T) []sample {
	const role, config, input = "auth/m#/role/r", "auth/m#/config", "YQ=="
	const slowKeys = "type=rsa-3072 type=rsa-4096"
	return []sample{
		{request: wire.KeysConfigRequest{}, path: "transit/config/keys", body: object{}},
		{request: wire.KeyCreateRequest{}, path: "transit/keys/k#", body: object{}, skip: slowKeys + " type=ml-dsa parameter_set=*"},
		{request: wire.KeyCreateRequest{}, path: "transit/keys/k#", body: object{"type": "ml-dsa", "parameter_set": "44"}, skip: "type=*"},
		{
			request: wire.MountSettings{}, mount: "approle", path: "sys/auth/m#/tune", read: "sys/auth/m#/tune", body: object{},
			skip: "listing_visibility", // a read has it only if it was written
		},
		{request: wire.AppRoleRequest{}, mount: "approle", path: role, read: role, body: object{}},
		{request: wire.TokenRoleRequest{}, path: "auth/token/roles/r#", read: "auth/token/roles/r#", body: object{}, skip: "token_type=batch"},
		{
			request: wire.JWTAuthConfigRequest{}, mount: "jwt", path: config, read: config,
			body: object{"jwt_validation_pubkeys": []string{publicKey}, "bound_issuer": "https://127.0.0.1"},
		},
		{
			request: wire.JWTRoleRequest{}, mount: "jwt", path: role, read: role, skip: "role_type=jwt",
			body: object{"user_claim": "sub", "bound_subject": "a", "allowed_redirect_uris": []string{"https://127.0.0.1/"}},
		},
		{
			request: wire.KubernetesConfigRequest{}, mount: "kubernetes", path: config, read: config,
			body: object{"kubernetes_host": "https://127.0.0.1:1", "disable_local_ca_jwt": true},
		},
		{
			request: wire.KubernetesRoleRequest{}, mount: "kubernetes", path: role, read: role,
			body: object{"bound_service_account_names": "a", "bound_service_account_namespaces": "a", "audience": "a"},
		},
		{
			request: wire.CertRoleRequest{}, mount: "cert", path: "auth/m#/certs/r", read: "auth/m#/certs/r",
			body: object{"certificate": testca.Root(t, "ca").PEM(), "allowed_common_names": "a"},
		},
		{
			request: wire.IssuerRequest{}, path: "jwt/issuers/i#", body: object{"issuer": "https://127.0.0.1/#"},
			skip: "import.hash_function import.hash_function=*",
		},
		{
			request: wire.Profile{}, path: "jwt/issuers/outbound/profiles/p#", body: object{},
			skip: "format=opaque encrypt.alg=* encrypt.enc=*",
		},
		{
			request: wire.OAuthClient{}, path: "jwt/issuers/main/clients/app", skip: "grant_types=refresh_token grant_types=client_credentials",
			body: object{"profiles": []string{"p"}, "redirect_uris": []string{"https://127.0.0.1/"}, "dpop_bound_access_tokens": true},
		},
		{
			request: wire.ForeignIssuer{}, path: "jwt/foreign/f#",
			body: object{
				"issuer": "https://127.0.0.1:1/#", "jwks_url": "https://127.0.0.1:1", "algs": []string{"ES256"},
				"audience": "a", "subject": "f#:{{sub}}", "max_ttl": 60,
			},
		},
		{
			request: wire.QuotaRequest{}, path: "sys/quotas/rate-limit/q#", read: "sys/quotas/rate-limit/q#",
			body: object{"rate": 1e6},
		},
		{request: wire.RotationRequest{}, path: "sys/rotate/config", read: "sys/rotate/config", body: object{}},
		{
			request: wire.AutopilotConfigRequest{}, body: object{},
			path: "sys/storage/raft/autopilot/configuration", read: "sys/storage/raft/autopilot/configuration",
		},
		{
			request: wire.ApprovalRuleRequest{}, path: "transit/keys/ruled/approval-rule",
			body: object{"auth_mount": "people", "role": "r", "approvers": "ann", "required": 1},
		},
		{request: wire.HashRequest{}, path: "transit/hash", body: object{"input": input}},
		{request: wire.HMACRequest{}, path: "transit/hmac/rsa", body: object{"input": input}},
		{
			request: wire.SignRequest{}, path: "transit/sign/rsa", body: object{"input": input, "signature_algorithm": "pkcs1v15"},
			skip: "hash_algorithm=sha1 hash_algorithm=none",
		},
	}
}

const publicKey = `-----BEGIN PUBLIC KEY-----
MCowBQYDK2VwAyEA11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo=
-----END PUBLIC KEY-----`

func TestTagsMatchTheServer(t *testing.T) {
	t.Parallel()
	s := &server{t: t, node: apitest.Dev(t)}
	s.node.Must("transit/keys/rsa", object{"type": "rsa-2048"})
	s.node.Must("transit/keys/ruled", object{"type": "ed25519"})
	fixture.NewPeople(t, s.node, "people")
	s.node.Must("jwt/issuers/outbound", object{"outbound": true})
	s.node.Must("jwt/issuers/main", object{"issuer": "https://127.0.0.1"})
	s.node.Must("jwt/issuers/main/profiles/p", object{"audience": []string{"a"}})
	s.node.Must("identity/applications/app", object{})
	s.node.Must("auth/approle/role/app", object{"application": "app"})
	for _, sample := range samples(t) {
		minimal, reply := s.write(sample, "", nil)
		if minimal == nil {
			t.Errorf("%T: %s", sample.request, reply)
			continue
		}
		for _, f := range settings.FlatOf(reflect.TypeOf(sample.request)) {
			if f.Default != "" && sample.body[f.Name] == nil && !sample.skips(f.Name) {
				s.checkDefault(sample, f, minimal)
			}
			if f.Enum != nil && !sample.skips(f.Name+"=*") {
				s.checkEnum(sample, f)
			}
		}
	}
}

func (s sample) skips(what string) bool { return slices.Contains(strings.Fields(s.skip), what) }

type server struct {
	t      *testing.T
	node   *apitest.Node
	writes int
}

// write sends the sample, with one more field unless name is empty. It returns the resulting object, or nil if the
// server rejects the request.
func (s *server) write(sample sample, name string, value any) (object, apitest.Reply) {
	s.writes++
	numbered := strings.NewReplacer("#", strconv.Itoa(s.writes)).Replace
	if sample.mount != "" {
		s.node.Must(numbered("sys/auth/m#"), object{"type": sample.mount})
		defer s.node.Do("DELETE", numbered("sys/auth/m#"), s.node.Root(), nil)
	}
	body := maps.Clone(sample.body)
	if name != "" {
		body[name] = value
	}
	text, _ := json.Marshal(body)
	reply := s.node.Post(numbered(sample.path), s.node.Root(), numbered(string(text)))
	if reply.Status < 300 && sample.read != "" {
		reply = s.node.Get(numbered(sample.read), s.node.Root())
	}
	if profile, ok := reply.At("data", "profile").(object); ok {
		return profile, reply
	}
	data, _ := reply.At("data").(object)
	return data, reply
}

// checkDefault compares a field's default tag with the result of a write without the field. If the result lacks the
// field, writing the default must give the same result.
func (s *server) checkDefault(sample sample, f settings.Field, minimal object) {
	if minimal[f.Name] == nil {
		if explicit, reply := s.write(sample, f.Name, f.DefaultValue()); !reflect.DeepEqual(explicit, minimal) {
			s.t.Errorf("%T: %s=%s differs from leaving it out: %s", sample.request, f.Name, f.Default, reply)
		}
		return
	}
	text, _ := json.Marshal(minimal[f.Name])
	got := reflect.New(f.Type)
	if err := json.Unmarshal(text, got.Interface()); err != nil || !reflect.DeepEqual(got.Elem().Interface(), f.DefaultValue()) {
		s.t.Errorf("%T: the default of %s is %s, but its tag says %s", sample.request, f.Name, text, f.Default)
	}
}

// checkEnum checks that the server accepts each value of a field's enum tag, and rejects another one.
func (s *server) checkEnum(sample sample, f settings.Field) {
	for _, word := range append(f.Enum, "unknown") {
		if sample.skips(f.Name + "=" + word) {
			continue
		}
		var value any = word
		if f.Type.Kind() == reflect.Slice {
			value = []string{word}
		}
		if result, reply := s.write(sample, f.Name, value); (result == nil) != (word == "unknown") {
			s.t.Errorf("%T with %s=%s: %s", sample.request, f.Name, word, reply)
		}
	}
}
