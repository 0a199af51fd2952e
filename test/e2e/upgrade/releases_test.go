package upgrade_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// releaseManifest is the manifest of a data directory written by an earlier release. test/releasedata
// generates it and documents the fields.
type releaseManifest struct {
	Version   string    `json:"version"`
	Made      time.Time `json:"made"`
	Snapshot  bool      `json:"snapshot"`
	Processes []string  `json:"processes"`
	Shares    []string  `json:"shares"`
	RootToken string    `json:"root_token"`
	Tokens    []struct {
		Token    string    `json:"token"`
		Policies []string  `json:"policies"`
		Expires  time.Time `json:"expires"`
	} `json:"tokens"`
	Revoked []string `json:"revoked"`
	Records int      `json:"records"`
	Keys    []struct {
		Name   string `json:"name"`
		Type   string `json:"type"`
		Latest int64  `json:"latest"`
	} `json:"keys"`
	Destroyed []struct {
		Name string `json:"name"`
		Type string `json:"type"`
		Last int64  `json:"last"`
	} `json:"destroyed"`
	Answers []recordedExchange `json:"answers"`

	Issuers []string `json:"issuers"`
	Issued  []struct {
		Issuer   string    `json:"issuer"`
		Subject  string    `json:"subject"`
		Audience string    `json:"audience"`
		Token    string    `json:"token"`
		JTI      string    `json:"jti"`
		KID      string    `json:"kid"`
		Expires  time.Time `json:"expires"`
		Reason   string    `json:"reason"`
	} `json:"issued"`
	Logins []struct {
		Application string `json:"application"`
		RoleID      string `json:"role_id"`
		SecretID    string `json:"secret_id"`
		Code        string `json:"code"`
	} `json:"logins"`
	Refreshes []struct {
		Issuer  string `json:"issuer"`
		Client  string `json:"client"`
		Secret  string `json:"secret"`
		Subject string `json:"subject"`
		Token   string `json:"token"`
		Ended   bool   `json:"ended"`
	} `json:"refreshes"`
	Proofs *struct {
		Tree     string             `json:"tree"`
		Head     wire.AuditTreeHead `json:"head"`
		Trust    string             `json:"trust"`
		Receipt  string             `json:"receipt"`
		Findings int                `json:"findings"`
		Repaired int                `json:"repaired"`
	} `json:"proofs"`
	Approvals *struct {
		Job      string `json:"job"`
		Approver string `json:"approver"`
		Approved string `json:"approved"`
		Pending  string `json:"pending"`
		Adoption string `json:"adoption"`
	} `json:"approvals"`
}

// recordedExchange is a request and the response that an earlier release gave to it. The request
// was made with the root token.
type recordedExchange struct {
	Method string          `json:"method"`
	Path   string          `json:"path"`
	Body   object          `json:"body"`
	Status int             `json:"status"`
	Code   string          `json:"code"`
	Data   json.RawMessage `json:"data"`
}

// The current build opens data from earlier releases, returns the same responses and accepts new
// writes.
func TestDataOfEarlierReleases(t *testing.T) {
	t.Parallel()
	archives, err := filepath.Glob(filepath.Join("..", "..", "testdata", "releases", "v*", "*.tar.gz"))
	if err != nil || len(archives) == 0 {
		t.Fatalf("no data of any release (%v)", err)
	}
	for _, archive := range archives {
		name := filepath.Base(filepath.Dir(archive)) + "/" + strings.TrimSuffix(filepath.Base(archive), ".tar.gz")
		t.Run(name, func(t *testing.T) {
			if name != "v0.4.0/snapshot" {
				testtier.SkipIfQuick(t, "starts many processes")
			}
			t.Parallel()
			dir := filepath.Join(t.TempDir(), "release")
			unpack(t, archive, dir)
			m := readManifest(t, dir)
			checkSnapshot(t, m, dir)
			log := auditFiles(t, filepath.Join(dir, "audit"))
			n := m.adopt(t, dir, time.Time{})
			apitest.WantStatus(t, n.Get("transit/keys/ecdsa-p256", n.Root()), 503)
			n.Unseal()
			m.replayAll(t, n)
			m.checkLevel12Settings(t, n)
			m.checkPublicJWKS(t, n)
			m.tokens(t, n)
			m.issuance(t, n)
			// A single node moves to the current feature level, so newer features work.
			apitest.WantStatus(t, n.Post(fixture.AutopilotConfigPath, n.Root(), object{"max_trailing_logs": 2000}), 204)
			if level := apitest.Number(t, n.Get("sys/health", ""), "feature_level"); level != fixture.CurrentLevel {
				t.Errorf("feature level %d", level)
			}
			token := m.newGrant(t, n)
			m.checkNewWrites(t, n, log)
			m.checkRekey(t, n)
			m.checkTree(t, n)
			apitest.WantStatus(t, fixture.PostForm(n, "/issuers/acme/token", "", fixture.SampleRefresh("portal", token)), 200)
			m.checkRefreshes(t, archive)
			m.checkApprovals(t, archive)
		})
	}
}

func readManifest(t *testing.T, dir string) *releaseManifest {
	t.Helper()
	dec := json.NewDecoder(bytes.NewReader(fixture.ReadFile(t, filepath.Join(dir, "manifest.json"))))
	dec.DisallowUnknownFields()
	m := &releaseManifest{}
	if err := dec.Decode(m); err != nil {
		t.Fatalf("manifest: %v", err)
	}
	if len(m.Keys) == 0 || len(m.Destroyed) == 0 || len(m.Answers) == 0 || m.Records == 0 {
		t.Fatal("the manifest has nothing to ask for")
	}
	return m
}

// checkSnapshot checks that the archive contains a raft snapshot if and only if its manifest says
// so.
func checkSnapshot(t *testing.T, m *releaseManifest, dir string) {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(dir, "data", "raft", "snapshots", "*", "state.bin"))
	if err != nil || (len(found) > 0) != m.Snapshot {
		t.Fatalf("snapshots %v (%v); the manifest says %v", found, err, m.Snapshot)
	}
}

func (m *releaseManifest) adopt(t *testing.T, dir string, now time.Time) *apitest.Node {
	t.Helper()
	old := apitest.ExistingData{
		DataDir: filepath.Join(dir, "data"), AuditDir: filepath.Join(dir, "audit"), RootToken: m.RootToken, Shares: m.Shares, Now: now,
	}
	for _, end := range m.Processes {
		old.Killed = append(old.Killed, end == "killed")
	}
	n := apitest.Adopt(t, old)
	for i, token := range m.Tokens {
		n.TrackSecret(fmt.Sprintf("token %d", i+1), token.Token)
	}
	for i, token := range m.Revoked {
		n.TrackSecret(fmt.Sprintf("revoked token %d", i+1), token)
	}
	for i, login := range m.Logins {
		n.TrackSecret(fmt.Sprintf("secret id %d", i+1), login.SecretID)
	}
	for i, r := range m.Refreshes {
		n.TrackSecret(fmt.Sprintf("refresh token %d", i+1), r.Token)
	}
	return n
}

// replayAll replays all recorded requests before and after a restart.
func (m *releaseManifest) replayAll(t *testing.T, n *apitest.Node) {
	t.Helper()
	for _, a := range m.Answers {
		a.again(t, n)
	}
	n.Restart()
	n.Unseal()
	for _, a := range m.Answers {
		a.again(t, n)
	}
}

// again replays the request and compares the response with the recorded one. The response may have
// new fields, but every recorded field must be present and unchanged.
func (a *recordedExchange) again(t *testing.T, n *apitest.Node) {
	t.Helper()
	var body any
	if a.Body != nil {
		body = a.Body
	}
	path := a.Path
	if a.Method == "GET" && strings.HasPrefix(path, "transit/keys/") && !strings.Contains(path, "?") {
		path += "?after=0" // ask for all key versions, which earlier releases listed by default
	}
	r := n.Do(a.Method, path, n.Root(), body)
	if r.Status != a.Status || r.Code() != a.Code {
		t.Errorf("%s %s: want status %d %s, got %s", a.Method, a.Path, a.Status, a.Code, r)
		return
	}
	if a.Data == nil {
		return
	}
	want := apitest.Reply{Body: a.Data}.At()
	if key, ok := want.(map[string]any); ok { // what a type of key supports may grow
		maps.DeleteFunc(key, func(name string, value any) bool { return strings.HasPrefix(name, "supports_") && value == false })

		// The recording is a plain read, which withholds the public key of a version that isn't published.
		versions, _ := key["keys"].(map[string]any)
		for _, version := range versions {
			if fields, ok := version.(map[string]any); ok && fields["public_key"] == "" {
				delete(fields, "public_key")
			}
		}
	}
	if where := fixture.MissingField(want, r.At("data")); where != "" {
		t.Errorf("%s %s: data%s is not what it was: %s, and was %s", a.Method, a.Path, where, r, a.Data)
	}
}

// tokens checks the API tokens that the earlier release created. Revoked and expired tokens must be
// rejected, and the rest must still work.
func (m *releaseManifest) tokens(t *testing.T, n *apitest.Node) {
	t.Helper()
	for _, token := range m.Revoked {
		apitest.WantStatus(t, n.Get("auth/token/lookup-self", token), 403)
	}
	for _, token := range m.Tokens {
		remaining := time.Until(token.Expires)
		if remaining.Abs() < time.Minute {
			continue // the token is too close to its expiry to predict the result
		}
		r := n.Get("auth/token/lookup-self", token.Token)
		if remaining < 0 {
			apitest.WantStatus(t, r, 403)
			continue
		}
		apitest.WantStatus(t, r, 200)
		if got, want := apitest.Strings(r, "data", "policies"), append([]string{"default"}, token.Policies...); !slices.Equal(got, want) {
			t.Errorf("a token has the policies %q, want %q", got, want)
		}
	}
	r := n.Get("auth/token/lookup-self", n.Root())
	if apitest.WantStatus(t, r, 200); apitest.Number(t, r, "data", "ttl") != 0 {
		t.Errorf("the root token expires: %s", r)
	}
}

// checkNewWrites writes to the node, kills it, and checks that old and new data survive.
func (m *releaseManifest) checkNewWrites(t *testing.T, n *apitest.Node, log []byte) {
	t.Helper()
	for i := range m.Keys {
		k := &m.Keys[i]
		checkRoundTrip(t, n, k.Name, k.Type, k.Latest)
		if k.Type == "rsa-3072" || k.Type == "rsa-4096" {
			continue // large RSA keys are slow to rotate, and rsa-2048 covers the same code
		}
		k.Latest++
		n.Must("transit/keys/"+k.Name+"/rotate", nil)
		checkRoundTrip(t, n, k.Name, k.Type, k.Latest)
	}
	for _, k := range m.Destroyed {
		r := n.Must("transit/keys/"+k.Name, object{"type": k.Type})
		if got := apitest.Number(t, r, "data", "latest_version"); got != k.Last+1 {
			t.Errorf("%s was destroyed with version %d and goes on with %d", k.Name, k.Last, got)
		}
		checkRoundTrip(t, n, k.Name, k.Type, k.Last+1)
	}
	token := n.Allow("new", "transit/keys/*", "read")
	n.Kill()
	n.Start()
	n.Unseal()
	for _, a := range m.Answers {
		if a.Method == http.MethodPost {
			a.again(t, n)
		}
	}
	for _, k := range m.Keys {
		r := apitest.WantStatus(t, n.Get("transit/keys/"+k.Name, token), 200)
		if got := apitest.Number(t, r, "data", "latest_version"); got != k.Latest {
			t.Errorf("%s is at version %d, want %d", k.Name, got, k.Latest)
		}
	}
	m.issuance(t, n)
	m.auditContinues(t, n, log)
}

// checkRoundTrip checks a sign or encrypt round trip, and the key version that it used.
func checkRoundTrip(t *testing.T, n *apitest.Node, name, typ string, version int64) {
	t.Helper()
	var r apitest.Reply
	if strings.Contains(typ, "gcm") || strings.Contains(typ, "poly1305") {
		r = n.Must("transit/encrypt/"+name, object{"plaintext": fixture.Base64("new")})
		back := n.Must("transit/decrypt/"+name, object{"ciphertext": r.Text("data", "ciphertext")})
		if back.Text("data", "plaintext") != fixture.Base64("new") {
			t.Errorf("%s: %s decrypts to %s", name, r, back)
		}
	} else {
		r = n.Must("transit/sign/"+name, object{"input": fixture.Base64("new")})
		if back := n.Must("transit/verify/"+name, object{"input": fixture.Base64("new"), "signature": r.Text("data", "signature")}); back.At("data", "valid") != true {
			t.Errorf("%s: %s does not verify: %s", name, r, back)
		}
	}
	if got := apitest.Number(t, r, "data", "key_version"); got != version {
		t.Errorf("%s used version %d, want %d", name, got, version)
	}
}

// auditContinues checks that the old audit records are unchanged and that new ones follow without a
// sequence gap.
func (m *releaseManifest) auditContinues(t *testing.T, n *apitest.Node, log []byte) {
	t.Helper()
	whole := log[:bytes.LastIndexByte(log, '\n')+1]
	if got := bytes.Count(whole, []byte("\n")); got != m.Records {
		t.Fatalf("the release wrote %d records, the manifest says %d", got, m.Records)
	}
	n.Must("sys/audit-rotate", nil)
	var now []byte
	_, err := audit.Verify(n.AuditDir(), nil, func(line []byte, _ audit.Parsed) error {
		now = append(append(now, line...), '\n')
		return nil
	})
	if err != nil || !bytes.HasPrefix(now, whole) {
		t.Errorf("the records of the release have changed (%v)", err)
	}
	recs, err := n.Audit()
	if err != nil {
		t.Fatal(err)
	}
	if len(recs) <= m.Records || recs[m.Records].Seq != uint64(m.Records)+1 {
		t.Errorf("%d records do not go on after the %d of the release", len(recs), m.Records)
	}
}

// checkRekey replaces the shares, and checks that only the new ones open the release's data.
func (m *releaseManifest) checkRekey(t *testing.T, n *apitest.Node) {
	t.Helper()
	old := fixture.NewShareHolder(t, n)
	fixture.PrepareRekey(t, n).Finish()
	fixture.AwaitRekeyCleanup(t, n)
	old.WantNothing(t, n)
	if count := old.PrivateKeys(fixture.NewShareHolder(t, n).State); count != 0 {
		t.Errorf("%d private keys were not re-encrypted", count)
	}
	n.Kill()
	n.Start()
	apitest.WantError(t, n.Share(m.Shares[0]), 400, "share_generation")
	n.Unseal()
	for _, a := range m.Answers {
		if a.Method == http.MethodPost {
			a.again(t, n)
		}
	}
	m.issuance(t, n)
}

// unpack extracts a .tar.gz archive into dir.
func unpack(t *testing.T, archive, dir string) {
	t.Helper()
	f, err := os.Open(archive)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil || !filepath.IsLocal(h.Name) {
			t.Fatalf("%s: entry %v: %v", archive, h, err)
		}
		path := filepath.Join(dir, h.Name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if h.Typeflag == tar.TypeDir {
			err = os.MkdirAll(path, fs.FileMode(h.Mode))
		} else {
			var content []byte
			content, err = io.ReadAll(r)
			err = errors.Join(err, os.WriteFile(path, content, fs.FileMode(h.Mode)))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// auditFiles returns the files of an audit log in order, uncompressed.
func auditFiles(t *testing.T, dir string) (text []byte) {
	t.Helper()
	segments, _ := filepath.Glob(filepath.Join(dir, "audit*.log*"))
	for _, name := range segments {
		content := fixture.ReadFile(t, name)
		if z, err := gzip.NewReader(bytes.NewReader(content)); err == nil {
			content, err = io.ReadAll(z)
			apitest.NoError(t, err)
		}
		text = append(text, content...)
	}
	return text
}
