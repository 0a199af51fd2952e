package apitest_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/apitest"
)

// importTemplate holds the files and credentials of a stopped node that has already generated its
// wrapping key for key imports. newImportNode starts copies of that node.
var importTemplate struct {
	sync.Mutex
	data, audit map[string][]byte
	root        string
	shares      []string
	made        time.Time
}

// maxTemplateAge is how long copies of one template are used. A node whose newest command is ten minutes old
// distrusts its clock at unseal, and postpones the rotations and destructions that tests wait for.
const maxTemplateAge = 5 * time.Minute

// newImportNode returns an unsealed node that already has a wrapping key. Generating that RSA-4096
// key takes seconds, so all such nodes start from copies of one data directory.
func newImportNode(t *testing.T) *apitest.Node {
	t.Helper()
	n := apitest.Adopt(t, copyImportTemplate(t))
	n.Unseal()
	return n
}

func copyImportTemplate(t *testing.T) apitest.ExistingData {
	t.Helper()
	template := &importTemplate
	template.Lock()
	defer template.Unlock()
	if time.Since(template.made) > maxTemplateAge {
		n := apitest.New(t)
		n.WrappingKey(t)
		n.Stop()
		template.data, template.audit = readTree(t, n.DataDir()), readTree(t, n.AuditDir())
		template.root, template.shares, template.made = n.Root(), n.Shares(), time.Now()
	}
	return apitest.ExistingData{
		DataDir: writeTree(t, template.data), AuditDir: writeTree(t, template.audit),
		RootToken: template.root, Shares: template.shares, Killed: []bool{false},
	}
}

// readTree returns the contents of the files under dir, by path within dir.
func readTree(t *testing.T, dir string) map[string][]byte {
	t.Helper()
	files := map[string][]byte{}
	must(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			files[strings.TrimPrefix(path, dir)], err = os.ReadFile(path)
		}
		return err
	}))
	return files
}

// writeTree writes files into a new private directory and returns its path.
func writeTree(t *testing.T, files map[string][]byte) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "copy")
	for name, content := range files {
		path := filepath.Join(dir, name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		writeFile(t, path, content)
	}
	return dir
}
