package api

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
)

// A device that is enabled during shutdown would never be flushed or stopped.
func TestAStoppingNodeEnablesNoAuditDevice(t *testing.T) {
	t.Parallel()
	s, file := newServer(t), filepath.Join(t.TempDir(), "copy.log")
	s.KMS.Mounts.Close()
	w := do(s, "POST", "/v1/sys/audit/copy", rootToken, fmt.Sprintf(`{"type":"file","options":{"file_path":%q}}`, file))
	if w.Code != http.StatusServiceUnavailable || !says(t, w.Body.String(), "sealed | the node is stopping") {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	if _, err := os.Stat(file); !os.IsNotExist(err) {
		t.Errorf("the refused request has made the file: %v", err)
	}
}
