package wire

// KubernetesConfigRequest is the body of POST auth/:mount/config for the method kubernetes. It replaces
// all settings.
type KubernetesConfigRequest struct {
	KubernetesHost       String     `json:"kubernetes_host,omitzero"`
	KubernetesCACert     String     `json:"kubernetes_ca_cert,omitzero"`
	TokenReviewerJWT     Secret     `json:"token_reviewer_jwt,omitzero"`
	PEMKeys              StringList `json:"pem_keys,omitzero"`
	Issuer               String     `json:"issuer,omitzero"`
	DisableIssValidation Bool       `json:"disable_iss_validation,omitzero"` // default true
	DisableLocalCAJWT    Bool       `json:"disable_local_ca_jwt,omitzero"`   // do not use the CA and the token of the server's own Pod

	UseAnnotationsAsAliasMetadata Bool `json:"use_annotations_as_alias_metadata,omitzero"` // true is refused
}

// KubernetesConfigData is the response data for GET auth/:mount/config. It never has the reviewer's token.
type KubernetesConfigData struct {
	KubernetesHost       string   `json:"kubernetes_host"`
	KubernetesCACert     string   `json:"kubernetes_ca_cert"`
	TokenReviewerJWTSet  bool     `json:"token_reviewer_jwt_set"`
	PEMKeys              []string `json:"pem_keys"`
	Issuer               string   `json:"issuer"`
	DisableIssValidation bool     `json:"disable_iss_validation"`
	DisableLocalCAJWT    bool     `json:"disable_local_ca_jwt"`

	UseAnnotationsAsAliasMetadata bool `json:"use_annotations_as_alias_metadata"` // always false
}

// KubernetesRoleRequest is the body of POST auth/:mount/role/:role for the method kubernetes. Absent
// fields are left unchanged.
type KubernetesRoleRequest struct {
	TokenSettings

	BoundServiceAccountNames             StringList `json:"bound_service_account_names,omitzero"`
	BoundServiceAccountNamespaces        StringList `json:"bound_service_account_namespaces,omitzero"`
	BoundServiceAccountNamespaceSelector String     `json:"bound_service_account_namespace_selector,omitzero"`
	Audience                             String     `json:"audience,omitzero"`
	AliasNameSource                      String     `json:"alias_name_source,omitzero"`
}

// KubernetesRoleData is the response data for GET auth/:mount/role/:role.
type KubernetesRoleData struct {
	TokenSettingsData

	BoundServiceAccountNames             []string `json:"bound_service_account_names"`
	BoundServiceAccountNamespaces        []string `json:"bound_service_account_namespaces"`
	BoundServiceAccountNamespaceSelector string   `json:"bound_service_account_namespace_selector"`
	Audience                             string   `json:"audience,omitempty"`
	AliasNameSource                      string   `json:"alias_name_source"`
}
