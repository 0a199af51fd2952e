package archtest

import "regexp"

// allowedImports maps each package to the packages of this module that it may import. $name
// stands for all packages of a group.
var allowedImports = map[string]string{
	// The signet binary. Its client commands talk to a node only through the SDK.
	"cmd/signet": `$sdk cmd/signet/auditcmd cmd/signet/authcmd cmd/signet/benchcmd cmd/signet/buildinfo
		cmd/signet/cli cmd/signet/jwtcmd cmd/signet/mountcmd cmd/signet/offline cmd/signet/operatorcmd
		cmd/signet/server cmd/signet/transitcmd`,
	"cmd/signet/auditcmd":         "$sdk cmd/signet/cli",
	"cmd/signet/authcmd":          "$sdk cmd/signet/cli",
	"cmd/signet/benchcmd":         "$sdk cmd/signet/cli cmd/signet/loadgen cmd/signet/transitcmd",
	"cmd/signet/buildinfo":        "cmd/signet/cli kms/clock kms/rsaimpl",
	"cmd/signet/cli":              "$sdk",
	"cmd/signet/internal/ptytest": "",
	"cmd/signet/jwtcmd":           "$sdk cmd/signet/cli cmd/signet/keyfile kms/jose",
	"cmd/signet/keyfile":          "$sdk client/redact cmd/signet/cli",
	"cmd/signet/loadgen":          "",
	"cmd/signet/mountcmd":         "$sdk cmd/signet/cli",
	"cmd/signet/offline":          "$sdk audit cmd/signet/cli cmd/signet/jwtcmd kms/backup kms/jose raftstore seal",
	"cmd/signet/operatorcmd":      "$sdk cmd/signet/cli seal/pgp",
	"cmd/signet/server": `$sdk api api/console audit audit/ship cmd/signet/buildinfo cmd/signet/cli cmd/signet/operatorcmd kms
		kms/alarm kms/clock kms/errs kms/members kms/rsaimpl kms/sealing kms/snapshot raftstore seal
		seal/wrap`,
	"cmd/signet/transitcmd": "$sdk cmd/signet/cli cmd/signet/keyfile",

	// The HTTP layer.
	"api":                      "$areas client/mountpath client/savedtext client/wire kms kms/errs api/internal/connlog api/internal/fastpath api/internal/formbody api/internal/halves api/internal/jsonbody api/internal/lazytimeout api/internal/pasted",
	"api/internal/connlog":     "",
	"api/internal/fastpath":    "",
	"api/internal/formbody":    "api/internal/jsonbody client/mountpath client/wire kms/errs",
	"api/console":              "",
	"api/internal/halves":      "client/wire",
	"api/internal/lazytimeout": "",
	"api/internal/jsonbody":    "client/mountpath client/savedtext client/wire kms kms/errs kms/jwt kms/transit",
	"api/internal/pasted":      "client/savedtext client/wire kms/errs",

	// Packages that implement the API's operations.
	"kms": `$areas audit audit/ship kms/internal/config kms/internal/credential kms/internal/node
		kms/internal/rootkey kms/internal/scheduler kms/state/stateerr`,
	"kms/alarm":              "$base $core kms/jose seal",
	"kms/auditquery":         "$base $state $core audit/search client/savedtext seal/barrier",
	"kms/auth":               "$base $state $core client/mountpath client/redact kms/quota",
	"kms/ceremony":           "$base $state $core client/savedtext kms/internal/rootkey kms/sealing seal seal/pgp",
	"kms/internal/rootkey":   "$base $state $core seal",
	"kms/internal/scheduler": "$base $state $core kms/jwt kms/transit",
	"kms/jwt":                "$base $state $core client/mldsakey client/redact kms/internal/keyring kms/internal/pass kms/jose kms/quota kms/transit",
	"kms/members":            "$base $state $core kms/internal/clusterca seal/barrier",
	"kms/mount":              "$base $state $core audit/ship client/mountpath kms/auth kms/quota kms/transit",
	"kms/quota":              "$base $state $core",
	"kms/sealing": `$base $state $core client/redact kms/internal/keyring kms/members seal
		seal/barrier seal/pgp`,
	"kms/snapshot": `$base $state $core kms/backup kms/internal/clusterca kms/transit seal
		seal/barrier`,
	"kms/sys":      "$base $state $core kms/sealing",
	"kms/wrapping": "$base $state $core client/redact kms/auth",
	"kms/transit":  "$base $state $core client/mldsakey client/mountpath client/savedtext kms/internal/keyring kms/internal/pass kms/jose",

	// Lower-level packages that the operations are built on.
	"kms/backup":              "",
	"kms/clock":               "",
	"kms/errs":                "client/wire",
	"kms/internal/access":     "$base $state kms/internal/credential kms/internal/replica",
	"kms/internal/clusterca":  "kms/internal/random kms/state/stored",
	"kms/internal/config":     "audit audit/ship raftstore seal",
	"kms/internal/credential": "client/redact kms/internal/random kms/state/stored",
	"kms/internal/gate":       "audit client/mountpath kms/internal/pass kms/policy",
	"kms/internal/keyring": `client/mldsakey client/redact kms/internal/pass kms/jose kms/state/stateerr kms/state/stored
		kms/internal/keyring/libcrypto seal/barrier`,
	"kms/internal/keyring/libcrypto": "client/redact",
	"kms/rsaimpl":                    "kms/internal/keyring/libcrypto",
	"kms/internal/machine":           "$base $state raftstore seal seal/barrier",
	"kms/internal/node": `$base $state audit kms/internal/access kms/internal/credential
		kms/internal/gate kms/internal/keyring kms/internal/machine kms/internal/pass
		kms/internal/replica kms/internal/translate raftstore`,
	"kms/internal/pass":   "",
	"kms/internal/random": "",
	"kms/internal/replica": `$base $state audit kms/internal/machine kms/internal/translate raftstore
		seal seal/barrier`,
	"kms/internal/translate": "$base $state audit kms/internal/keyring raftstore seal seal/barrier",
	"kms/jose":               "client/mldsakey",
	"kms/policy":             "client/mountpath",

	// The replicated state.
	"kms/state": `kms/state/btree kms/state/internal/dedup kms/state/internal/msgpack
		kms/state/internal/tokenstore kms/state/issued kms/state/stateerr
		kms/state/stored kms/state/tombstone kms/state/grant kms/state/report
		kms/state/internal/staging kms/state/mounts kms/state/tables kms/state/wrapped`,
	"kms/state/grant": `kms/state/btree kms/state/internal/msgpack kms/state/issued kms/state/report
		kms/state/stateerr kms/state/stored`,
	"kms/state/internal/staging": "kms/state/internal/msgpack kms/state/stateerr",
	"kms/state/mounts":           "kms/state/btree kms/state/internal/msgpack kms/state/stateerr kms/state/stored",
	"kms/state/wrapped":          "kms/state/btree kms/state/internal/msgpack kms/state/stateerr kms/state/stored",
	"kms/state/tables": `kms/state/btree kms/state/internal/dedup kms/state/internal/msgpack
		kms/state/internal/tokenstore kms/state/mounts kms/state/stateerr kms/state/stored`,
	"kms/state/report":              "",
	"kms/state/btree":               "",
	"kms/state/internal/dedup":      "kms/state/btree kms/state/stateerr kms/state/stored",
	"kms/state/internal/msgpack":    "kms/state/stateerr",
	"kms/state/internal/tokenstore": "kms/state/btree kms/state/internal/msgpack kms/state/stateerr kms/state/stored",
	"kms/state/issued":              "client/redact kms/state/internal/msgpack kms/state/stateerr",
	"kms/state/logentry":            "",
	"kms/state/schedule":            "kms/state/stored",
	"kms/state/stateerr":            "",
	"kms/state/stored":              "client/redact kms/state/internal/msgpack kms/state/stateerr",
	"kms/state/tombstone":           "kms/state/issued kms/state/stored",

	// Packages that know nothing of kms.
	"audit":                      "audit/internal/jsonl client/redact",
	"audit/internal/jsonl":       "client/mountpath",
	"audit/search":               "audit",
	"audit/ship":                 "audit",
	"client":                     "client/mldsakey client/savedtext client/wire",
	"client/mldsakey":            "client/redact",
	"client/mountpath":           "",
	"client/redact":              "",
	"client/savedtext":           "",
	"client/wire":                "",
	"raftstore/raftmetrics":      "",
	"raftstore":                  "raftstore/raftmetrics client/redact raftstore/internal/logfile raftstore/lease",
	"raftstore/internal/logfile": "",
	"raftstore/lease":            "",
	"seal":                       "client/redact seal/barrier seal/shamir",
	"seal/barrier":               "client/redact",
	"seal/pgp":                   "client/savedtext",
	"seal/shamir":                "",
	"seal/wrap":                  "client/redact client/savedtext seal",

	// Test support and tools.
	"api/apitest":             "api/apitest/daemon audit client client/wire",
	"api/apitest/browser":     "api/apitest/daemon",
	"api/console/consoletest": "",
	"api/apitest/daemon":      "",
	"api/apitest/recipes":     "",
	"api/apitest/vectors":     "",
	"docs/examples/login":     "client client/wire",
	"kms/internal/kmstest":    "$base $state $core $areas kms kms/jose",
	"scripts/archtest":        "",
	"scripts/benchfloor":      "",
	"scripts/benchtable":      "api/apitest/daemon audit client client/wire cmd/signet/loadgen",
	"scripts/es256verify":     "",
	"scripts/faultrun":        "",
	"scripts/jwtverify":       "",
	"scripts/releasedata":     "api/apitest/daemon",
	"scripts/tryout":          "api/apitest/daemon",
}

var groups = map[string]string{
	"sdk": "client client/wire client/savedtext client/mldsakey client/mountpath",
	"base": `client/wire kms/errs kms/clock kms/policy kms/internal/config
		kms/internal/random`,
	"state": `kms/state kms/state/stored kms/state/stateerr kms/state/issued
		kms/state/tombstone kms/state/logentry kms/state/grant kms/state/report kms/state/schedule kms/state/wrapped`,
	"core": `kms/internal/node kms/internal/replica kms/internal/machine
		kms/internal/access kms/internal/credential kms/internal/gate
		kms/internal/translate audit raftstore`,
	"areas": `kms/transit kms/jwt kms/auth kms/quota kms/snapshot kms/members kms/sealing
		kms/auditquery kms/ceremony kms/sys kms/alarm kms/mount kms/wrapping`,
}

// restricted lists identifiers that only some files may use.
var restricted = []struct {
	reason string
	uses   string   // regular expression that matches the identifiers, written as "import/path.Name"
	only   []string // path prefixes of the files that may use the identifiers
}{
	{
		"private keys stay in the keyring",
		`^crypto/(ecdsa|rsa|ed25519|ecdh|dsa|mlkem|mldsa|hpke)\.(\w*(Private|Generate|Decrypt|Seed|Decapsulation|NewKey)|Sign($|[A-Z]))` +
			`|^crypto/x509\.\w*(PrivateKey|PEMBlock)|^crypto/tls\.\w*KeyPair` +
			`|^golang.org/x/crypto/(ed25519|curve25519|nacl|ssh)|^github.com/(tink-crypto|google/tink|cloudflare/circl/(sign|kem|dh))` +
			`|^client/mldsakey\.\w*Private`,
		[]string{
			"kms/internal/keyring/",
			"kms/internal/clusterca/",                // handles the key of the cluster CA
			"kms/internal/credential/grant_token.go", // seals refresh tokens with Tink's AES-SIV
			"raftstore/identity.go",                  // handles the node's TLS key
			"scripts/releasedata/mounts.go",          // signs a throwaway certificate
			"client/import.go",                       // wraps a user's key for import
			"client/savedtext/file.go",               // loads the TLS keys of listeners and clients
			"cmd/signet/keyfile/formats.go",          // parses a user's key file for import
			"cmd/signet/keyfile/mldsa.go",            // does the same for ML-DSA
			"scripts/benchfloor/",                    // generates throwaway keys for benchmarks
		},
	},
	{"C code stays in one package, which the default build leaves out", `^C\.`, []string{"kms/internal/keyring/libcrypto/binding.go"}},
	{"only the gate checks policy first", `^kms/internal/pass\.Mint$`, []string{"kms/internal/gate/"}},
	{"raft stays behind raftstore", `^github.com/hashicorp/raft`, []string{"raftstore/", "scripts/benchfloor/"}},
	{"math/rand is predictable", `^math/rand`, []string{"client/retry.go", "scripts/benchtable/audit_generate.go"}},
}

// pure lists, by path prefix, the packages that must be deterministic and free of side effects.
var pure = []string{"kms/state/", "kms/policy/", "kms/jose/", "kms/backup/", "raftstore/lease/", "client/mldsakey/"}

// impure matches the identifiers that pure packages may not use.
var impure = regexp.MustCompile(`^go$|^(net|log)\.|^fmt\.(Print|Scan)` +
	`|^(os|net/http|syscall|runtime|unsafe|path/filepath|crypto/(rand|tls))[./]` +
	`|^time\.(Now|Since|Until|After|Sleep|Tick|NewTi|LoadLocation|Local)` +
	`|^log/slog\.(Debug|Info|Warn|Error|Default|New)` +
	`|^golang.org/x/(sys|term|time)|^github.com/(hashicorp/go-hclog|prometheus)`)
