package device

import "strconv"

// ProtocolVersion is the version of the messages below. Each message is one line of JSON, and readers ignore unknown
// fields. The programs are separate modules, and their copy of these types is in cmd/internal/deviceserver.
const ProtocolVersion = 1

// maxLine is the size limit of a response in bytes.
const maxLine = 16 << 10

// MaxMessage is the size limit of what an Ed25519 key signs, in bytes. A request then fits in the 64 KiB that a program
// accepts.
const MaxMessage = 16 << 10

// The operations. A connection begins with OpHello and OpLogin. Later requests may be answered in any order.
const (
	OpHello    = "hello"    // agree on the version, and load the library
	OpLogin    = "login"    // try the PIN once
	OpProbe    = "probe"    // check that the device responds, and that the login is still valid
	OpDescribe = "describe" // read a key's public half and attributes
	OpList     = "list"     // list the labels of the keys; a program of release 0.7.0 responds with ProtocolError
	OpSign     = "sign"
)

// The signature schemes.
const (
	SchemeECDSA    = "ecdsa" // the signature is in ASN.1 DER
	SchemePKCS1v15 = "pkcs1v15"
	SchemePSS      = "pss"     // MGF1 uses the digest's hash
	SchemeEd25519  = "ed25519" // Digest is the whole message, of at most MaxMessage bytes, and Hash is empty
)

// A Request is a message to the program.
type Request struct {
	ID uint64 `json:"id"`
	Op string `json:"op"`

	Version int `json:"version,omitempty"` // for OpHello

	Key    string `json:"key,omitempty"` // the label, for OpDescribe and OpSign
	Scheme string `json:"scheme,omitempty"`
	Hash   string `json:"hash,omitempty"` // as in the API, such as "sha2-256"
	Salt   int    `json:"salt,omitempty"` // in bytes, for SchemePSS
	Digest []byte `json:"digest,omitempty"`

	Prefix string `json:"prefix,omitempty"` // for OpList; only labels that begin with this
	After  string `json:"after,omitempty"`  // for OpList; only labels that sort after this
}

// A Response is the program's reply to the request with the same ID.
type Response struct {
	ID uint64 `json:"id"`

	Error   Cause  `json:"error,omitempty"`
	Message string `json:"message,omitempty"` // explains Error to an operator, and must not contain a secret or path

	Version    int    `json:"version,omitempty"`    // for OpHello
	Credential string `json:"credential,omitempty"` // for OpHello; changes whenever the PIN file is saved

	Key       *Key   `json:"key,omitempty"`       // for OpDescribe
	Signature []byte `json:"signature,omitempty"` // for OpSign

	Labels []string `json:"labels,omitempty"` // for OpList; sorted, and as many as fit in 8 KiB of JSON
	More   bool     `json:"more,omitempty"`   // for OpList; further labels follow
}

// A Key is what a device reports about one of its keys. An attribute is false if the device doesn't report it.
type Key struct {
	Public           []byte `json:"public"` // a DER SubjectPublicKeyInfo
	Local            bool   `json:"local"`  // the key was generated in the device
	AlwaysSensitive  bool   `json:"always_sensitive"`
	NeverExtractable bool   `json:"never_extractable"`

	Manufacturer string `json:"manufacturer"`
	Model        string `json:"model"`
	Serial       string `json:"serial"`
}

// Attributes returns the reported attributes under the names that the state and the audit log use.
func (k *Key) Attributes() map[string]string {
	return map[string]string{
		"local":             strconv.FormatBool(k.Local),
		"always_sensitive":  strconv.FormatBool(k.AlwaysSensitive),
		"never_extractable": strconv.FormatBool(k.NeverExtractable),
		"manufacturer":      k.Manufacturer,
		"model":             k.Model,
		"serial":            k.Serial,
	}
}
