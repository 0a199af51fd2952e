package gate

import (
	"encoding/base64"
	"encoding/hex"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
)

const longProject = "AcmeCorporation/PlatformEngineering/PaymentServices/SettlementGateway"

func TestLongNamesAreNotShares(t *testing.T) {
	t.Parallel()
	for _, name := range []string{
		longProject,
		"project_path:" + longProject + ":ref_type:branch:ref:main",
		"refs/heads/feature/AddRetriesToTheSettlementGatewayWhenTheUpstreamBankIsDownForMaintenance",
		"refs/heads/JIRA1234/Allow/customers/to/export/their/invoices/as/spreadsheets/and/documents",
		"ACMECORPORATION/PLATFORMENGINEERING/payments/services/settlement/gateway",
		"Acme/IT/CloudInfrastructure/EU/KubernetesOperators/CertificateRenewalV2/deploy",
		"Acme/builds/da39a3ee5e6b4b0d3255bfef95601890afd80709/artifacts/linux/amd64",
		"Acme/Networking/dns/AAAA/records/for/the/internal/load/balancers/in/every/region",
		strings.Repeat("0", 40) + "..da39a3ee5e6b4b0d3255bfef95601890afd80709",
		strings.Repeat("0", 64) + "..e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855",
		"A3B0C44298FC1C149AFBF4C8996FB92427AE41E4649B934CA495991B7852B855/releases/manifest.txt",
		"AAAAAAAAAAAAAAAAAAAAAIkzqFVrSaSaFHy782bbtaQ@9188040d-6c67-4c5b-b112-36a304b66dad", // a Microsoft account and its tenant
	} {
		if got := ScrubPath(name); LooksSecret(name) || got != name {
			t.Errorf("%s became %s", name, got)
		}
	}
}

// Every single typo, and a few lost characters at either end, must leave a share recognizable.
func TestDamagedSharesAreRedacted(t *testing.T) {
	t.Parallel()
	random := rand.NewChaCha8([32]byte{})
	for i := range 24 {
		raw := make([]byte, 48)
		_, _ = random.Read(raw)
		raw[0] = 1
		copy(raw[7:], []byte{0, 0, 0, byte(1 + i%15), byte(1 + i)}) // the generation and the index
		for _, share := range []string{base64.StdEncoding.EncodeToString(raw), hex.EncodeToString(raw)} {
			damaged := []string{share, share[4:], share[:len(share)-4], share[:32] + "\r\n  " + share[32:]}
			for at := range len(share) - 1 {
				before, after := share[:at], share[at+1:]
				damaged = append(damaged, before+after, before+"b"+after, before+"-"+after, before+" "+share[at:], before+"b"+share[at:],
					before+after[:1]+share[at:at+1]+after[1:])
			}
			for _, text := range damaged {
				for _, prefix := range []string{"", longProject} {
					got := Scrub(prefix + text)
					for at := len(share) / 4; at+8 <= len(share); at += 4 {
						if strings.Contains(got, share[at:at+8]) {
							t.Fatalf("%q became %q", prefix+text, got)
						}
					}
				}
			}
		}
	}
}

// An ordinary value can resemble a damaged share. It stays out of audit records, but it is not rejected.
func TestTextLikeADamagedShareIsAccepted(t *testing.T) {
	t.Parallel()
	const build = "20261227120000000-da39a3ee5e6b4b0d3255bfef95601890afd80709-2fd4e1c67a2d28fced849ee1bb76e7391b93eb12"
	r := audit.Record{Fields: map[string]string{"metadata.build": build}}
	if scrub(&r); LooksSecret(build) || r.Fields["metadata.build"] != redacted {
		t.Errorf("rejected is %t, and the record has %v", LooksSecret(build), r.Fields)
	}
}

func TestASharesZerosOrItsRandomnessSuffice(t *testing.T) {
	t.Parallel()
	for _, share := range []string{
		"ARjVmUEwDwxxxxECd8+fBGauj2XkDbhL4VVHLlvGvQNFt3aIESTDq2VNQgXGHc35",
		"ArjvmuewdwAxxAecd8+fbgauj2xkdbhl4vvhllvgvqnft3aiestdq2vnqgxghc35",
	} {
		if got := Scrub(share); got != redacted {
			t.Errorf("%s became %s", share, got)
		}
	}
}

// Redacting the segment that has one secret must not leave the other segments of a share that touches it.
func TestAShareWithASlashIsRedactedNextToAnotherSecret(t *testing.T) {
	t.Parallel()
	const share = "AdtLYlYcLQAAAAEBBKfFr4J7856mIhymby3TIjsr+x9h21SLpYwXVZkpVQEKru1O"
	for _, other := range []string{"ARjVmUEwDwAAAAECd8+fBGauj2XkDbhL4VVHLlvGvQNFt3aIESTDq2VNQgXGHc35", "sgt." + strings.Repeat("z", 43)} {
		for at := base64Zeros + 5; at < len(share); at++ {
			slashed := share[:at] + "/" + share[at+1:]
			for _, text := range []string{other + "," + slashed, slashed + "\n" + other, other + "/" + slashed} {
				if got := Scrub("transit/keys/" + text); strings.Trim(strings.ReplaceAll(got, redacted, ""), "/") != "transit/keys" {
					t.Fatalf("%q became %q", text, got)
				}
			}
		}
	}
}

// One cluster in four has shares with five A's, so their zeros seem to begin one character early.
func TestThePathBeforeAShareIsKept(t *testing.T) {
	t.Parallel()
	if got := ScrubPath("transit/keys/Adr62i0rrAAAAAEBoMg5jCPfRTH4jMLf/JaLETzJ7pMBOWGUDJViISyVvtzZichd"); got != "transit/keys/"+redacted {
		t.Errorf("the path became %s", got)
	}
}
