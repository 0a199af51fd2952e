package wire

// KubernetesConfigRequest is the body of POST auth/:mount/config for the method kubernetes. It replaces
// all settings.
type KubernetesConfigRequest struct {
	// URL of the cluster's API server.
	KubernetesHost String `json:"kubernetes_host,omitzero" api:"required"`
	// PEM CA certificates of the API server. By default, Signet uses the CA of its own Pod.
	KubernetesCACert String `json:"kubernetes_ca_cert,omitzero"`
	// A JWT that is allowed to review tokens. By default, Signet uses the token of its own Pod, or else the caller's.
	// It is never returned.
	TokenReviewerJWT Secret `json:"token_reviewer_jwt,omitzero"`
	// PEM public keys that verify a JWT before the API server reviews it.
	PEMKeys StringList `json:"pem_keys,omitzero" widens:"add unset=other"`
	// Value that the `iss` claim must have if issuer validation is turned on. Set `disable_iss_validation` to false to
	// turn it on.
	Issuer String `json:"issuer,omitzero"`
	// Leave the check of the `iss` claim to the API server.
	DisableIssValidation Bool `json:"disable_iss_validation,omitzero" default:"true" widens:"on"`
	// Don't use the CA and the token of Signet's own Pod.
	DisableLocalCAJWT Bool `json:"disable_local_ca_jwt,omitzero"`
	// Must be false, because Signet has no entity aliases.
	UseAnnotationsAsAliasMetadata Bool `json:"use_annotations_as_alias_metadata,omitzero" api:"compat"`
}

// KubernetesConfigData is the response data for GET auth/:mount/config for the method kubernetes. It never
// includes the reviewer's token.
type KubernetesConfigData struct {
	KubernetesHost      string   `json:"kubernetes_host"`        // URL of the cluster's API server.
	KubernetesCACert    string   `json:"kubernetes_ca_cert"`     // PEM CA certificates of the API server.
	TokenReviewerJWTSet bool     `json:"token_reviewer_jwt_set"` // Whether a `token_reviewer_jwt` is stored.
	PEMKeys             []string `json:"pem_keys"`               // PEM public keys that verify a JWT before its review.
	// Value that the `iss` claim must have, if it is checked.
	Issuer               string `json:"issuer"`
	DisableIssValidation bool   `json:"disable_iss_validation"` // Whether only the API server checks the `iss` claim.
	// Whether Signet ignores the CA and token of its own Pod.
	DisableLocalCAJWT bool `json:"disable_local_ca_jwt"`
	// Always false.
	UseAnnotationsAsAliasMetadata bool `json:"use_annotations_as_alias_metadata"`
}

// KubernetesRoleRequest is the body of POST auth/:mount/role/:role for the method kubernetes. Absent
// fields are left unchanged.
type KubernetesRoleRequest struct {
	TokenSettings

	// Service accounts that may log in, where `*` matches any text.
	BoundServiceAccountNames StringList `json:"bound_service_account_names,omitzero" api:"required" widens:"add unset=other"`
	// Namespaces that they may be in, where `*` matches any text. This field is required unless the role has a
	// namespace selector.
	BoundServiceAccountNamespaces StringList `json:"bound_service_account_namespaces,omitzero" widens:"add unset=other"`
	// Label selector for additional namespaces, in JSON.
	BoundServiceAccountNamespaceSelector String `json:"bound_service_account_namespace_selector,omitzero"`
	// Audience that the JWT must have.
	Audience String `json:"audience,omitzero" api:"required"`
	// Source of Vault's alias names, which has no effect because Signet has no aliases.
	AliasNameSource String `json:"alias_name_source,omitzero" default:"serviceaccount_uid" enum:"serviceaccount_uid serviceaccount_name"`
}

// KubernetesRoleData is the response data for GET auth/:mount/role/:role for the method kubernetes.
type KubernetesRoleData struct {
	TokenSettingsData

	BoundServiceAccountNames      []string `json:"bound_service_account_names"`      // Service accounts that may log in.
	BoundServiceAccountNamespaces []string `json:"bound_service_account_namespaces"` // Namespaces that they may be in.
	// Label selector for additional namespaces.
	BoundServiceAccountNamespaceSelector string `json:"bound_service_account_namespace_selector"`
	Audience                             string `json:"audience,omitempty"` // Audience that the JWT must have.
	// Has no effect, and is returned as it was written.
	AliasNameSource string `json:"alias_name_source"`
}
