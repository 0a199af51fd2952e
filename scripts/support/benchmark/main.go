// Command benchmark measures Signet beside Vault and a bare handler, and prints
// docs/operate/performance.md. Run it through scripts/bench, which builds the servers and cleans up.
//
// It has no targets: only a request that fails is an error. All servers are its own and listen on
// loopback.
//
// Start reading at page.tmpl, which explains the method. A new row is an entry in operations.go.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"
)

// bench is one run. The page shows its exported fields.
type bench struct {
	Command, Subject, Hardware              string
	GoVersion, VaultVersion, OpenSSLVersion string // empty if there is no such program
	Quick                                   bool
	FailedParts                             []string
	scale

	Operations    []operationRow
	Rewraps       []rewrapRow
	JWTs          []jwtRow
	ForcedSubject *subjectRow
	Verifiers     []verifierRow
	Agent         *agentRow
	Device        *deviceRow
	Growth        []growthRow
	Inventory     []inventoryRow
	Neighbor      []neighborRow
	Overload      []overloadRow
	Spikes        []spikeRow
	Memory        []memoryRow
	Failover      []failoverRow
	Audit         *auditResults

	dir            string
	pkcs11Client   string
	deviceProgram  string
	deviceBaseline string
	binaries       map[kind]string // only those that can be measured
	servers        []*server       // all that were started
}

// scale is the size of a run.
type scale struct {
	Rounds, Kills, Keys, Tokens int
	InventoryKeys, Records      int
	Segments, OldRecords        int // the sizes of the old audit logs
	SizeRequests                int // the requests of each workload whose records are measured
	AgentSignatures             int
	Turn                        time.Duration // the load on one server in one round
	Rejoin                      time.Duration // the time that a cluster rests before a kill
	Rest                        time.Duration // the length of one measurement of an idle node
	Flood                       time.Duration // the length of a flood; that of large requests is three times as long
}

func main() {
	log.SetFlags(log.Ltime)
	b := &bench{binaries: map[kind]string{}}
	flag.StringVar(&b.dir, "dir", "", "directory for the servers' data")
	flag.StringVar(&b.Command, "command", "", "the command, for the page")
	flag.StringVar(&b.Subject, "subject", "", "the commit or binary, for the page")
	flag.StringVar(&b.Hardware, "hardware", "", "the machine, for the page")
	flag.BoolVar(&b.Quick, "quick", false, "make a small run")
	signetBinary := flag.String("signet", "", "the binary to measure")
	libcryptoBinary := flag.String("libcrypto", "", "its libcrypto build, if any")
	flag.StringVar(&b.pkcs11Client, "pkcs11-client", "", "the build of cmd/signet-pkcs11/test/bench.c, if any")
	flag.StringVar(&b.deviceProgram, "device-program", "", "the build of signet-seal-pkcs11, if any")
	flag.StringVar(&b.deviceBaseline, "device-baseline", "", "the build of direct/direct.c")
	part := flag.String("part", "", "the only part to measure")
	update := flag.String("update", "", "the page in which to replace the part's section, instead of printing")
	records := flag.Int("records", 0, "the number of audit records for the inventory, if not the default")
	bareAddress := flag.String("bare", "", "only serve the bare handler, at this address")
	flag.Parse()
	if *bareAddress != "" {
		log.Fatal(serveBare(*bareAddress, b.dir))
	}

	b.scale = scale{Rounds: 8, Turn: 250 * time.Millisecond, Rest: 4 * time.Second, Kills: 5, Keys: 50_000, Tokens: 1_000_000}
	b.AgentSignatures = 100_000
	b.InventoryKeys = 10_000
	b.Records = 10_000_000
	b.Segments = 33_000
	b.OldRecords = 1_000_000
	b.SizeRequests = 10_000
	b.Flood = 20 * time.Second
	b.Rejoin = 7 * time.Second // Vault triples its election timeouts for up to 6 s after an unseal
	if b.Quick {
		b.scale = scale{Rounds: 2, Turn: 100 * time.Millisecond, Rest: time.Second, Kills: 1, Keys: 500, Tokens: 5000, AgentSignatures: 1000}
		b.Flood = time.Second
		b.InventoryKeys = 200
		b.Records = 1000
		b.Segments = 100
		b.OldRecords = 2000
		b.SizeRequests = 100
	}
	if *records > 0 {
		b.Records = *records
	}
	err := b.findBinaries(*signetBinary, *libcryptoBinary)
	if err == nil {
		err = b.run(*part)
	}
	if err == nil {
		err = b.report(*update)
	}
	if err != nil {
		log.Fatal(err)
	}
}

// findBinaries notes which servers can be measured, and their versions.
func (b *bench) findBinaries(signetBinary, libcryptoBinary string) (err error) {
	if b.binaries[bare], err = os.Executable(); err != nil {
		return err
	}
	b.binaries[signet] = signetBinary
	if b.GoVersion = find(`"go": "go(.*)"`, exec.Command(signetBinary, "version", "-o", "json")); b.GoVersion == "" {
		return fmt.Errorf("%s does not print Signet's version", signetBinary)
	}
	// A libcrypto build falls back to Go if it finds no OpenSSL.
	if b.OpenSSLVersion = find(`"rsa": "libcrypto \((.*)\)"`, exec.Command(libcryptoBinary, "version", "-o", "json")); b.OpenSSLVersion != "" {
		b.binaries[libcrypto] = libcryptoBinary
	}
	version := exec.Command("vault", "version")
	version.Env = vaultEnvironment(b.dir)
	if b.VaultVersion = find(`^Vault v([^\s,]+)`, version); b.VaultVersion != "" {
		b.binaries[vault] = version.Path
	} else {
		log.Print("there is no vault in PATH: measuring without it")
	}
	return nil
}

// find returns the first group of pattern in a command's output, or "" if the command fails.
func find(pattern string, cmd *exec.Cmd) string {
	out, err := cmd.Output()
	if match := regexp.MustCompile(pattern).FindSubmatch(out); err == nil && match != nil {
		return string(match[1])
	}
	return ""
}

func (b *bench) run(only string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := writeCertificate(b.dir); err != nil {
		return err
	}

	parts := b.parts()
	if only != "" {
		parts = slices.DeleteFunc(parts, func(p part) bool { return p.name != only })
	}
	return b.measureParts(ctx, parts)
}

// report prints the page, or updates the given file. After a failure, it leaves that file unchanged.
func (b *bench) report(update string) error {
	var failure error
	if len(b.FailedParts) > 0 {
		failure = fmt.Errorf("these parts failed: %s", strings.Join(b.FailedParts, ", "))
	}

	if update == "" {
		return errors.Join(failure, page.ExecuteTemplate(os.Stdout, "page", b))
	}
	if failure != nil {
		return failure
	}
	return b.updatePage(update)
}
