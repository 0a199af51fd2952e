//go:build linux || darwin

package config

import (
	"fmt"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// explainName says what to do about a field or block that is unknown at its position. detail is HCL's
// own text. wanted is false in a block of an unknown type, which has an error of its own.
func (c *Config) explainName(name string, at hcl.Pos, detail string) (advice string, wanted bool) {
	block := ""
	for _, b := range c.body.BlocksAtPos(at) {
		if b.TypeRange.ContainsPos(at) {
			break
		}
		if kinds := map[string][]string{"seal": {"shamir", "transit", "exec"}, "listener": {"tcp"}}[b.Type]; kinds != nil && !slices.Contains(kinds, b.Labels[0]) {
			return "", false
		}
		block = b.Type
	}
	schema := map[string][]string{}
	addNames(schema, "", reflect.TypeFor[Config]())
	if slices.Contains(schema[block], name) {
		return detail, true // a block that is written as a field, or the reverse
	}
	plain := strings.ReplaceAll(strings.ToLower(name), "-", "_")
	if slices.Contains(schema[block], plain) {
		return fmt.Sprintf("write %s as %s", name, plain), true
	}
	if advice := insteadOf(block, plain); advice != "" {
		return name + ": " + advice, true
	}
	var homes []string
	for _, other := range slices.Sorted(maps.Keys(schema)) {
		if slices.Contains(schema[other], plain) {
			homes = append(homes, placeOf(schema, other))
		}
	}
	if strings.HasPrefix(detail, "An argument named") {
		detail = suggestField(name, schema[block])
	}
	switch {
	case homes != nil:
		return fmt.Sprintf("%s belongs %s, not %s", name, strings.Join(homes, " or "), placeOf(schema, block)), true
	case strings.Contains(detail, "Did you mean"):
		return detail, true
	}
	return fmt.Sprintf("%s; the names %s are %s", detail, placeOf(schema, block), strings.Join(schema[block], ", ")), true
}

// suggestField returns HCL's text for an unknown field among all names of its block. Where a block is
// decoded in two parts, HCL's own suggestion considers only the second.
func suggestField(name string, names []string) string {
	var schema hcl.BodySchema
	for _, known := range names {
		schema.Attributes = append(schema.Attributes, hcl.AttributeSchema{Name: known})
	}
	_, found := (&hclsyntax.Body{Attributes: hclsyntax.Attributes{name: {}}}).Content(&schema)
	return strings.TrimSuffix(found[0].Detail, ".")
}

// addNames adds the fields and blocks of t to schema, by the type of their block; "" is the top level.
func addNames(schema map[string][]string, block string, t reflect.Type) {
	for t.Kind() != reflect.Struct {
		t = t.Elem()
	}
	for field := range t.Fields() {
		name, kind, _ := strings.Cut(field.Tag.Get("hcl"), ",")
		switch kind {
		case "remain":
			addNames(schema, block, field.Type)
		case "block":
			addNames(schema, name, field.Type)
		}
		if name != "" && kind != "label" && field.Type.Kind() != reflect.Interface { // an expression is decoded only to be refused
			schema[block] = append(schema[block], name)
		}
	}
}

// placeOf describes where the fields of a block stand, such as "in the sink block in the audit block".
func placeOf(schema map[string][]string, block string) string {
	if block == "" {
		return "at the top level"
	}
	place := "in the " + block + " block"
	for outer, names := range schema {
		if outer != "" && slices.Contains(names, block) {
			place += " " + placeOf(schema, outer)
		}
	}
	return place
}

// insteadOf returns what to do about a setting of Vault, or a usual guess, or "".
func insteadOf(block, name string) string {
	const (
		remove = "; remove it"
		fixed  = "this cannot be configured in Signet" + remove
	)
	// Each row has patterns for BLOCK.NAME, where the top level has no BLOCK.
	for _, row := range [][2]string{
		{".storage .backend .ha_storage .ha_backend", "Signet always uses Raft storage. Remove this block, set data_dir (its path) and node_id at the top level, " +
			"and move its retry_join blocks into raft { … }. Vault's data cannot be opened: see docs/upgrade/coming-from-vault.md"},
		{".path raft.path", "write data_dir at the top level"},
		{"*.disable_mlock", "Signet locks its memory if it has permission, and otherwise logs a warning" + remove},
		{"*.telemetry *.unauthenticated_metrics_access", "Prometheus metrics are always at /v1/sys/metrics, and unauthenticated_metrics = true at the top level serves them without a token" + remove},
		{".redirect_addr .api_address .advertise_addr", "write api_addr"},
		{".enable_ui .disable_ui", "write ui = true or ui = false"},
		{".disable_clustering", "to run a node without a cluster, omit cluster_addr instead of using this setting" + remove},
		{".default_lease_ttl .max_lease_ttl", "lifetimes are set on tokens and roles" + remove},
		{".log_file .log_rotate_* .log_requests_level", "the server logs to stderr; use your service manager to write log files"},
		{".pid_file", "the server runs in the foreground and doesn't write a PID file" + remove},
		{".service_registration", "Signet doesn't support service registration; point your load balancer's health check at /v1/sys/health"},
		{".plugin* .license_path .entropy .replication .reporting .sentinel .user_lockout .experiments .administrative_namespace_path " +
			".raw_storage_endpoint .introspection_endpoint .disable_sealwrap .disable_performance_standby listener.profiling listener.chroot_namespace",
			"Signet does not have this feature of Vault" + remove},
		{".enable_multiseal seal.priority", "you can use up to three seal blocks without this setting" + remove},
		{".kms_library", "to sign with keys in an HSM, add a device block; see docs/configuration.md#devices"},
		{"device.lib* device.module device.slot device.token* device.pin*", "pass --module, --token, and --pin-file to signet-seal-pkcs11 in command instead"},
		{"seal.disabled", "to stop using a seal, see docs/operate/auto-unseal.md"},
		{"*.tls_skip_verify", "certificates are always verified; configure the CA's certificate file instead"},
		{"listener.tls_m??_version listener.tls_cipher_suites listener.tls_prefer_*", "the listener offers TLS 1.2 and 1.3 with Go's cipher suites" + remove},
		{"raft.autopilot*", "set it in the running cluster, with signet operator raft autopilot"},
		{"retry_join.auto_join*", "Signet doesn't discover nodes automatically; add a retry_join block with leader_api_addr for each node"},
		{"retry_join.leader_ca_cert", "put the certificate into a file, and write leader_ca_cert_file"},
		{"retry_join.leader_tls_servername", "set leader_api_addr to a host name that the certificate covers"},
		{"retry_join.leader_client_* retry_join.join_token", "a joining node authenticates with a join token; set join_token_file instead"},
		{"audit.file_path", "set path to the audit log's directory instead"},
		{"snapshots.path snapshots.path_prefix", "write directory"},
		{"snapshots.interval", "write every"},
		{"snapshots.retain", "write keep"},
		{".disable_cache .cache_size .disable_printable_check .default_max_request_duration listener.http_*_timeout listener.max_request_* listener.cors_* " +
			"listener.custom_response_headers listener.redact_* listener.require_request_header raft.performance_multiplier raft.trailing_logs " +
			"raft.snapshot_* raft.max_entry_size audit.log_raw audit.hmac_accessor", fixed},
	} {
		for pattern := range strings.FieldsSeq(row[0]) {
			if ok, _ := path.Match(pattern, block+"."+name); ok {
				return row[1]
			}
		}
	}
	return ""
}
