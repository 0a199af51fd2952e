//go:build linux || darwin

package servercmd

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestEstimateDisk(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name         string
		keepFor      time.Duration
		keepSize     int64
		disk, period string
	}{
		{"no rule", 0, 0, "635 GB", "365 days"},
		{"only an age", 36 * time.Hour, 0, "7 GB", "36 hours"},
		{"only a size", 0, 30e9, "44 GB", "20 days"},
		{"the size applies first", 400 * day, 30e9, "44 GB", "20 days"},
		{"the age applies first", 7 * day, 30e9, "17 GB", "7 days"},
		{"the shortest age", time.Hour, 0, "5 GB", "60 minutes"},
		{"the smallest size", 0, 1 << 20, "5 GB", "62 seconds"},
	} {
		e := estimateDisk(100, c.keepFor, c.keepSize)
		if e.disk() != c.disk {
			t.Errorf("%s: the disk space is %s, want %s", c.name, e.disk(), c.disk)
		}
		if e.period() != c.period {
			t.Errorf("%s: the log covers %s, want %s", c.name, e.period(), c.period)
		}
	}
}

func readManual(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile("../../../../docs/" + page)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestEstimateMatchesSizingTable(t *testing.T) {
	t.Parallel()
	page := readManual(t, "security/audit-sizing.md")

	wanted := []string{fmt.Sprintf("Allow %d bytes for each record, plus %.0f GB", recordBytes, reserveBytes/1e9)}
	for label, rate := range map[string]int{"1": 1, "10": 10, "100": 100, "1,000": 1000} {
		row := "| " + label + " |"
		for _, keepFor := range []time.Duration{7 * day, 30 * day, 90 * day, 400 * day} {
			row += " " + estimateDisk(rate, keepFor, 0).disk() + " |"
		}
		wanted = append(wanted, row)
	}

	for _, want := range wanted {
		if !strings.Contains(page, want) {
			t.Errorf("audit-sizing.md lacks %q", want)
		}
	}
}

func TestEstimateCoversMeasuredWorkloads(t *testing.T) {
	t.Parallel()
	page := readManual(t, "security/audit-sizing.md")

	largest := 0
	for _, cell := range regexp.MustCompile(`\| \*\*(\d+)\*\* \|`).FindAllStringSubmatch(page, -1) {
		size, err := strconv.Atoi(cell[1])
		if err != nil {
			t.Fatal(err)
		}
		largest = max(largest, size)
	}

	if recordBytes < largest || recordBytes > largest*5/4 {
		t.Errorf("recordBytes is %d, want the largest measured size (%d) or up to a quarter more", recordBytes, largest)
	}
}

func TestEstimateMatchesProductionGuide(t *testing.T) {
	t.Parallel()
	want := estimateDisk(10, 400*day, 0).disk()
	if !strings.Contains(readManual(t, "production.md"), want) {
		t.Errorf("production.md doesn't say that 400 days at 10 requests a second need %s", want)
	}
}
