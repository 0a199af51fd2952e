package rest

import (
	"net/http"
	"testing"

	"github.com/signet-kms/signet/client/readback"
)

func TestReadOnlyDeviceMustBeTheCurrentOne(t *testing.T) {
	t.Parallel()
	rq := &Request{HTTP: &http.Request{Method: http.MethodPost}, Route: &Route{Auth: ByToken, CreatesKey: true}}

	for _, c := range []struct {
		named, current string
		rejected       bool
	}{
		{`"hsm"`, "hsm", false},
		{`""`, "hsm", false},
		{`null`, "", false},
		{`"hsm"`, "", true},
		{`"hsm"`, "other", true},
		{`{"name":"hsm"}`, "", true},
	} {
		err := rq.CheckReadOnlyDevice(readback.ReadOnly{"device": []byte(c.named)}, func() string { return c.current })
		if (err != nil) != c.rejected {
			t.Errorf("%s for a key in %q: got %v, want an error: %t", c.named, c.current, err, c.rejected)
		}
	}
}
