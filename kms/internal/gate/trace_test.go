package gate

import (
	"encoding/base64"
	"encoding/hex"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/audit"
)

const (
	sampleTraceID = "7d1c09e2b6a84f53a0c4e81f92d7b365"
	sampleIDs     = "-" + sampleTraceID + "-51e8a3c07b9d2f46-" // a traceparent without its version and flags
)

func TestTraceparent(t *testing.T) {
	t.Parallel()
	for _, header := range []string{"00" + sampleIDs + "01", "00" + sampleIDs + "00", "01" + sampleIDs + "ff-more"} {
		if got := TraceIDOf(header); got != sampleTraceID {
			t.Errorf("%q has the trace ID %q", header, got)
		}
	}

	for _, header := range []string{
		"",
		sampleTraceID,
		"00" + sampleIDs,
		"00" + sampleIDs + "0x",
		"00" + sampleIDs + "01-more",
		"01" + sampleIDs + "01more",
		"ff" + sampleIDs + "01",
		"0" + sampleIDs + "01",
		"00" + strings.ToUpper(sampleIDs) + "01",
		"00-" + sampleTraceID + "-0000000000000000-01",
		"00-" + strings.Repeat("0", 32) + "-51e8a3c07b9d2f46-01",
	} {
		if got := ParseTrace([]string{header}, nil); got != nil {
			t.Errorf("%q is recorded as %+v", header, got)
		}
	}
}

func TestRepeatedTraceHeaders(t *testing.T) {
	t.Parallel()
	const header = "00" + sampleIDs + "01"

	got := ParseTrace([]string{header, header}, []string{"first", "second"})
	if diff := cmp.Diff(&audit.Trace{CorrelationID: "first"}, got); diff != "" {
		t.Errorf("trace (-want +got):\n%s", diff)
	}
}

func TestCorrelationID(t *testing.T) {
	t.Parallel()
	longest := strings.Repeat("x", MaxCorrelationID)
	for _, id := range []string{longest, longProject, sampleTraceID + sampleTraceID, "Zoë 7"} {
		if got := ScrubCorrelationID(id); got != id {
			t.Errorf("%q is recorded as %q", id, got)
		}
	}
	for _, id := range []string{longest + "x", "\xff"} {
		if got := ScrubCorrelationID(id); got != invalidCorrelationID {
			t.Errorf("%q is recorded as %q", id, got)
		}
	}
}

func TestSecretsInCorrelationIDsAreRedacted(t *testing.T) {
	t.Parallel()
	share := make([]byte, 48)
	_, _ = rand.NewChaCha8([32]byte{}).Read(share)
	share[0] = 1
	copy(share[7:], []byte{0, 0, 0, 1, 1}) // the generation and the index

	token := "sgt." + strings.Repeat("k", 43)
	for _, secret := range []string{token, hex.EncodeToString(share), base64.StdEncoding.EncodeToString(share)} {
		for _, id := range []string{secret, secret[:len(secret)-2], "Bearer " + secret, "job/" + secret + "/7"} {
			if got := ScrubCorrelationID(id); got != redacted {
				t.Errorf("%q is recorded as %q", id, got)
			}
		}
	}
}

func TestRequestWithoutTraceAllocatesNothing(t *testing.T) {
	if n := testing.AllocsPerRun(100, func() { ParseTrace(nil, nil) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
