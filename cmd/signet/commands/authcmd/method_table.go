package authcmd

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

// tokenSettings are those that every role has, with the flags of signet approle write.
func tokenSettings() []setting {
	return []setting{
		{"application", "application", textKind, "`name` of the application that the tokens belong to"},
		{"token_policies", "policy", listKind, "`policy` of the tokens"},
		{"token_no_default_policy", "no-default-policy", boolKind, "do not attach the default policy"},
		{"token_type", "token-type", textKind, "`type` of the tokens: service or batch"},
		{"token_ttl", "ttl", durationKind, "lifetime of the tokens"},
		{"token_max_ttl", "max-ttl", durationKind, "maximum lifetime including renewals, read from the role at each renewal (0: system maximum)"},
		{"token_explicit_max_ttl", "explicit-max-ttl", durationKind, "maximum lifetime including renewals, fixed at login (0: none)"},
		{"token_period", "period", durationKind, "lifetime granted by each renewal (0: not periodic)"},
		{"token_num_uses", "num-uses", countKind, "maximum `number` of requests per token (0: no limit)"},
		{"token_bound_cidrs", "bound-cidr", listKind, "`address` or prefix that may log in and use the tokens"},
	}
}

// newJWTMethodCommand returns the commands of the method jwt or oidc, which have the same settings.
func newJWTMethodCommand(c *cli.Env, name, short, configExample, roleExample string) *cobra.Command {
	return method[wire.JWTAuthConfigRequest, wire.JWTAuthConfigData, wire.JWTRoleRequest, wire.JWTRoleData]{
		name: name, short: short, configExample: configExample, roleExample: roleExample,
		api: func(cl *client.Client, mount string) client.ExternalAuth[wire.JWTAuthConfigRequest, wire.JWTAuthConfigData, wire.JWTRoleRequest, wire.JWTRoleData] {
			return cl.JWTAuth(mount).ExternalAuth
		},
		config: []setting{
			{"oidc_discovery_url", "oidc-discovery-url", textKind, "the issuer's `URL`, below which its keys are discovered"},
			{"oidc_discovery_ca_pem", "oidc-discovery-ca-file", certificatesKind, "PEM `file` with the CA of that URL's server (default: the system's)"},
			{"jwks_url", "jwks-url", textKind, "`URL` of the issuer's JWK Set, in the place of discovery"},
			{"jwks_ca_pem", "jwks-ca-file", certificatesKind, "PEM `file` with the CA of the JWK Set's server (default: the system's)"},
			{"jwt_validation_pubkeys", "jwt-validation-pubkey-file", publicKeysKind, "`file` with the issuer's public keys as PEM, a JWK or a JWK Set, in the place of a URL"},
			{"bound_issuer", "bound-issuer", textKind, "`value` that iss must have; required without discovery"},
			{"jwt_supported_algs", "jwt-supported-alg", listKind, "`algorithm` that the JWTs may be signed with"},
			{"default_role", "default-role", textKind, "`name` of the role for logins that give none"},
			{"oidc_client_id", "oidc-client-id", textKind, "Signet's client `id` at the provider, for people's logins"},
			{"oidc_client_secret", "oidc-client-secret-file", secretKind, "`file` with the client's secret; - is stdin or a hidden prompt"},
		},
		role: slices.Concat([]setting{
			{"role_type", "role-type", textKind, "`type` of the role: jwt or oidc (default for a new role: " + name + ")"},
			{"bound_audiences", "bound-audience", valuesKind, "`audience` of which the JWT must have one"},
			{"bound_subject", "bound-subject", textKind, "`value` that sub must have"},
			{"bound_claims", "bound-claim", claimsKind, "`name=text` or name:=JSON that a claim must have; repeat a name to allow several values"},
			{"bound_claims_type", "bound-claims-type", textKind, "`type` of the bound claims: string, or glob if * matches any text"},
			{"user_claim", "user-claim", textKind, "`claim` that names the caller in the audit log (default for a new role: sub)"},
			{"user_claim_json_pointer", "user-claim-json-pointer", boolKind, "the user claim is a JSON pointer"},
			{"claim_mappings", "claim-mapping", pairsKind, "`claim=key` that copies a claim into the token's metadata"},
			{"groups_claim", "groups-claim", textKind, "`claim` with the caller's groups"},
			{"clock_skew_leeway", "clock-skew-leeway", leewayKind, "`duration` of the allowed difference between the clocks (0: the default; -1: none)"},
			{"expiration_leeway", "expiration-leeway", leewayKind, "`duration` for which a JWT without exp is valid (0: the default; -1: none)"},
			{"not_before_leeway", "not-before-leeway", leewayKind, "`duration` before exp in which a JWT without nbf and iat is valid (0: the default; -1: none)"},
			{"allowed_redirect_uris", "allowed-redirect-uri", valuesKind, "`URI` to which the provider may send people; signet login uses http://localhost:8250" + callbackPath},
			{"oidc_scopes", "oidc-scope", listKind, "`scope` to ask the provider for, besides openid"},
			{"max_age", "max-age", durationKind, "longest time since the person authenticated at the provider (0: any)"},
		}, tokenSettings()),
		// As in Vault, a write without role_type makes a role one for people, and user_claim has no default.
		roleDefaults: func(old wire.JWTRoleData, readErr error) fields {
			switch {
			case readErr == nil:
				return fields{"role_type": old.RoleType, "user_claim": old.UserClaim}
			case errors.Is(readErr, client.ErrNotFound):
				return fields{"role_type": name, "user_claim": "sub"}
			}
			return fields{"role_type": name}
		},
	}.command(c)
}

func newKubernetesMethodCommand(c *cli.Env) *cobra.Command {
	return method[wire.KubernetesConfigRequest, wire.KubernetesConfigData, wire.KubernetesRoleRequest, wire.KubernetesRoleData]{
		name: "kubernetes", short: "let Pods log in with their service account",
		configExample: "--kubernetes-host https://kubernetes.default.svc",
		roleExample:   "web --bound-service-account-name web \\\n    --bound-service-account-namespace shop --audience signet --policy signer --ttl 1h",
		api: func(cl *client.Client, mount string) client.ExternalAuth[wire.KubernetesConfigRequest, wire.KubernetesConfigData, wire.KubernetesRoleRequest, wire.KubernetesRoleData] {
			return cl.KubernetesAuth(mount).ExternalAuth
		},
		config: []setting{
			{"kubernetes_host", "kubernetes-host", textKind, "`URL` of the cluster's API server"},
			{"kubernetes_ca_cert", "kubernetes-ca-file", certificatesKind, "PEM `file` with the API server's CA (default: that of Signet's own Pod)"},
			{"token_reviewer_jwt", "token-reviewer-jwt-file", secretKind, "`file` with a JWT that may review tokens; - is stdin or a hidden prompt (default: that of Signet's own Pod, or else the caller's)"},
			{"disable_local_ca_jwt", "disable-local-ca-jwt", boolKind, "do not use the CA and the JWT of Signet's own Pod"},
			{"pem_keys", "pem-key-file", publicKeysKind, "PEM `file` with a public key that JWTs are checked with before their review"},
			{"issuer", "issuer", textKind, "`value` that iss must have, with --disable-iss-validation=false"},
			{"disable_iss_validation", "disable-iss-validation", boolKind, "leave the check of iss to the API server (default true)"},
		},
		role: slices.Concat([]setting{
			{"bound_service_account_names", "bound-service-account-name", listKind, "`name` of a service account that may log in; * matches any text"},
			{"bound_service_account_namespaces", "bound-service-account-namespace", listKind, "`namespace` that it may be in; * matches any text"},
			{"bound_service_account_namespace_selector", "bound-service-account-namespace-selector", textKind, "label `selector` for further namespaces"},
			{"audience", "audience", textKind, "`audience` that the JWT must have"},
			{"alias_name_source", "alias-name-source", textKind, "`source` of Vault's alias names: serviceaccount_uid or serviceaccount_name"},
		}, tokenSettings()),
	}.command(c)
}

func newCertMethodCommand(c *cli.Env) *cobra.Command {
	cmd := method[wire.CertConfigRequest, wire.CertConfigData, wire.CertRoleRequest, wire.CertRoleData]{
		name: "cert", short: "let machines log in with a client certificate",
		configExample: "--disable-binding",
		roleExample:   "web --certificate-file ca.pem \\\n    --allowed-uri-san spiffe://example.org/web --policy signer --ttl 1h",
		api: func(cl *client.Client, mount string) client.ExternalAuth[wire.CertConfigRequest, wire.CertConfigData, wire.CertRoleRequest, wire.CertRoleData] {
			return cl.CertAuth(mount).ExternalAuth
		},
		config: []setting{{"disable_binding", "disable-binding", boolKind, "renew tokens without the certificate of their login"}},
		role: slices.Concat([]setting{
			{"certificate", "certificate-file", certificatesKind, "PEM `file` with the CA, or with one client's certificate"},
			{"display_name", "display-name", textKind, "`name` of the tokens in the audit log"},
			{"allowed_common_names", "allowed-common-name", valuesKind, "`pattern` for the common name; * matches any text"},
			{"allowed_dns_sans", "allowed-dns-san", listKind, "`pattern` for a DNS name"},
			{"allowed_email_sans", "allowed-email-san", listKind, "`pattern` for an email address"},
			{"allowed_uri_sans", "allowed-uri-san", valuesKind, "`pattern` for a URI, such as a SPIFFE id"},
			{"allowed_names", "allowed-name", valuesKind, "`pattern` for the common name, a DNS name or an email address"},
			{"allowed_organizational_units", "allowed-organizational-unit", valuesKind, "`pattern` for an organizational unit"},
			{"allowed_organizations", "allowed-organization", valuesKind, "`pattern` for an organization"},
			{"required_extensions", "required-extension", valuesKind, "`OID:pattern` of an extension that the certificate must have"},
			{"allowed_metadata_extensions", "allowed-metadata-extension", listKind, "`OID` of an extension to copy into the token's metadata"},
		}, tokenSettings()),
	}.command(c)
	cmd.AddCommand(newCRLCommand(c))
	return cmd
}
