package main

import (
	"encoding/json"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// manifestFile is the manifest's name in the archive.
const manifestFile = "manifest.json"

// manifest describes a data directory. Keep it in sync with its reader in
// test/e2e/upgrade/releases_test.go.
type manifest struct {
	Version   string      `json:"version"`
	Made      time.Time   `json:"made"`
	Snapshot  bool        `json:"snapshot"` // true if the data directory has a raft snapshot
	Processes []string    `json:"processes"`
	Shares    []string    `json:"shares"` // unseal shares in hex, exactly as many as the threshold
	RootToken string      `json:"root_token"`
	Tokens    []token     `json:"tokens"`
	Revoked   []string    `json:"revoked"` // tokens that were revoked
	Records   int         `json:"records"` // number of records in the audit log
	Keys      []key       `json:"keys"`
	Destroyed []destroyed `json:"destroyed"`
	Answers   []answer    `json:"answers"`

	// Only for releases that support issuers:
	Issuers []string `json:"issuers,omitempty"` // issuer names; each issuer has a profile named "access"
	Issued  []issued `json:"issued,omitempty"`
	Logins  []login  `json:"logins,omitempty"`

	Refreshes []refresh `json:"refreshes,omitempty"` // only for releases that support grants

	Proofs *proofs `json:"proofs,omitempty"` // only for releases that keep a hash tree over the audit log

	Approvals *approvals `json:"approvals,omitempty"` // only for releases that support approval rules
}

// approvals describes the requests of the key "approved". They stay open for a day after manifest.Made.
type approvals struct {
	Job      string `json:"job"`      // the requester's token
	Approver string `json:"approver"` // the approver's token
	Approved string `json:"approved"` // the ID of a request for two signatures, one of which was used for "first"
	Pending  string `json:"pending"`  // the ID of a request for the digest of "listed"

	// From feature level 12, the ID of the applied request that moved the key "hsm-approved" to a device.
	Adoption string `json:"adoption,omitempty"`
}

// proofs describes the current tree of the audit log, some time before the server's last exit.
type proofs struct {
	Tree     string             `json:"tree"` // its id
	Head     wire.AuditTreeHead `json:"head"`
	Trust    string             `json:"trust"`
	Receipt  string             `json:"receipt"`
	Findings int                `json:"findings"`           // against all trees; each is acknowledged
	Repaired int                `json:"repaired,omitempty"` // how many of them are repaired
}

// refresh is a refresh token with its client's credentials. It expires 30 days after manifest.Made.
type refresh struct {
	Issuer  string `json:"issuer"`
	Client  string `json:"client"`
	Secret  string `json:"secret"` // "" for a public client
	Subject string `json:"subject"`
	Token   string `json:"token"`
	Ended   bool   `json:"ended,omitempty"` // true if the token must be refused even before it expires
}

// issued describes a JWT that the release issued.
type issued struct {
	Issuer   string    `json:"issuer"`
	Subject  string    `json:"subject"`
	Audience string    `json:"audience"`
	Token    string    `json:"token"`
	JTI      string    `json:"jti"`
	KID      string    `json:"kid"`
	Expires  time.Time `json:"expires"`
	Reason   string    `json:"reason,omitempty"` // why verification must reject the JWT even before it expires, or ""
}

// login holds an application's AppRole credentials.
type login struct {
	Application string `json:"application"`
	RoleID      string `json:"role_id"`
	SecretID    string `json:"secret_id"`
	Code        string `json:"code,omitempty"` // error code that the login must return; "" if it must succeed
}

// Values of manifest.Processes, which records how each run of the server ended.
const (
	killed  = "killed"
	stopped = "stopped"
)

// token is a service token with an expiry.
type token struct {
	Token    string    `json:"token"`
	Policies []string  `json:"policies"`
	Expires  time.Time `json:"expires"`
}

// key is an existing transit key.
type key struct {
	Name   string `json:"name"`
	Type   string `json:"type"`
	Latest int    `json:"latest"`
}

// destroyed describes a deleted key. A new key with the same name must start at version Last+1.
type destroyed struct {
	Name string `json:"name"`
	Type string `json:"type"`
	Last int    `json:"last"`
}

// answer records a request made with the root token, and the response that the release gave. Later
// releases must respond identically, except that they may add fields to Data.
type answer struct {
	Method string          `json:"method"`
	Path   string          `json:"path"` // request path, relative to /v1/
	Body   map[string]any  `json:"body,omitempty"`
	Status int             `json:"status"`
	Code   string          `json:"code,omitempty"` // error code, if the request failed
	Data   json.RawMessage `json:"data,omitempty"` // "data" field of the response, if the request succeeded
}
