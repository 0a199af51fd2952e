package archtest

import "regexp"

// allowedImports maps each package to the packages of this module that it may import. $name
// stands for all packages of a group.
var allowedImports = map[string]string{}

var groups = map[string]string{
	"sdk": "client client/wire client/savedtext",
	"base": `client/wire kms/errs kms/clock kms/policy kms/internal/config
		kms/internal/random`,
	"state": `kms/state kms/state/stored kms/state/stateerr kms/state/issued
		kms/state/tombstone kms/state/logentry`,
	"core": `kms/internal/node kms/internal/replica kms/internal/machine
		kms/internal/access kms/internal/credential kms/internal/gate
		kms/internal/translate audit raftstore`,
	"areas": `kms/transit kms/jwt kms/auth kms/quota kms/snapshot kms/members kms/sealing
		kms/sys`,
}

// restricted lists identifiers that only some files may use.
var restricted = []struct {
	reason string
	uses   string   // regular expression for "import/path.Name"
	only   []string // path prefixes
}{
	{
		"private keys stay in the keyring",
		`^crypto/(ecdsa|rsa|ed25519|ecdh|dsa|mlkem|mldsa|hpke)\.(\w*(Private|Generate|Decrypt|Seed|Decapsulation|NewKey)|Sign($|[A-Z]))` +
			`|^crypto/x509\.\w*(PrivateKey|PEMBlock)|^crypto/tls\.\w*KeyPair` +
			`|^golang.org/x/crypto/(ed25519|curve25519|nacl|ssh)|^github.com/(tink-crypto|google/tink|cloudflare/circl/(sign|kem|dh))`,
		[]string{
			"kms/internal/keyring/",
			"kms/internal/clusterca/",       // the key of the cluster CA
			"raftstore/identity.go",         // the node's TLS key
			"client/savedtext/file.go",      // TLS keys of listeners and clients
			"cmd/signet/keyfile/formats.go", // a user's key, before it is wrapped for import
			"scripts/benchfloor/",           // throwaway keys
		},
	},
	{"only the gate checks policy first", `^kms/internal/pass\.Mint$`, []string{"kms/internal/gate/"}},
	{"raft stays behind raftstore", `^github.com/hashicorp/raft`, []string{"raftstore/", "scripts/benchfloor/"}},
	{"math/rand is predictable", `^math/rand`, []string{"client/retry.go"}},
}

// pure lists the path prefixes of packages whose results depend on their arguments alone.
var pure = []string{"kms/state/", "kms/policy/", "kms/jose/", "kms/backup/", "raftstore/lease/"}

// impure matches the identifiers that pure packages may not use.
var impure = regexp.MustCompile(`^go$|^(net|log)\.|^fmt\.(Print|Scan)` +
	`|^(os|net/http|syscall|runtime|unsafe|path/filepath|crypto/(rand|tls))[./]` +
	`|^time\.(Now|Since|Until|After|Sleep|Tick|NewTi|LoadLocation|Local)` +
	`|^log/slog\.(Debug|Info|Warn|Error|Default|New)` +
	`|^golang.org/x/(sys|term|time)|^github.com/(hashicorp/go-hclog|prometheus)`)

// Size limits, without tests. Split along a real boundary before you reach one.
const (
	maxFileLines    = 500
	maxPackageLines = 6000
	maxMethods      = 60 // declared on one type
)
