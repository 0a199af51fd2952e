package snapshot

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

func TestScheduleStatus(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	hourly := func(id string) wire.SnapshotSchedule {
		return wire.SnapshotSchedule{NodeID: id, Answered: true, Every: 3600}
	}
	file := func(written, current time.Duration) []reportedFile {
		return []reportedFile{{Snapshot: wire.ScheduledSnapshot{Time: now.Add(-written)}, CurrentAt: now.Add(-current)}}
	}
	for name, tc := range map[string]struct {
		leader, other scheduleReport
		want          string
	}{
		"silent leader":         {scheduleReport{Schedule: wire.SnapshotSchedule{NodeID: "a"}}, scheduleReport{Files: file(0, 0)}, wire.ScheduleUnknown},
		"only a follower plans": {scheduleReport{Schedule: wire.SnapshotSchedule{NodeID: "a", Answered: true}}, scheduleReport{Files: file(0, 0)}, wire.ScheduleNone},
		"leader fails":          {scheduleReport{Schedule: hourly("a"), Failing: true, Files: file(0, 0)}, scheduleReport{}, wire.ScheduleFailing},
		"former leader failed":  {scheduleReport{Schedule: hourly("a"), Files: file(0, 0)}, scheduleReport{Failing: true}, wire.ScheduleOK},
		"former leader's file":  {scheduleReport{Schedule: hourly("a")}, scheduleReport{Files: file(time.Hour, time.Hour)}, wire.ScheduleOK},
		"no file":               {scheduleReport{Schedule: hourly("a")}, scheduleReport{}, wire.ScheduleMissing},
		"old file":              {scheduleReport{Schedule: hourly("a"), Files: file(3*time.Hour, 3*time.Hour)}, scheduleReport{}, wire.ScheduleOverdue},
		"old but still current": {scheduleReport{Schedule: hourly("a"), Files: file(99*time.Hour, time.Minute)}, scheduleReport{}, wire.ScheduleOK},
	} {
		tc.other.Schedule = hourly("b")
		if got := mergeReports([]scheduleReport{tc.other, tc.leader}, "a", now).Status; got != tc.want {
			t.Errorf("%s: %s, want %s", name, got, tc.want)
		}
	}
}

func TestFilesOfASharedDirectoryAreListedOnce(t *testing.T) {
	var reports []scheduleReport
	for _, id := range []string{"a", "b", "c"} {
		r := scheduleReport{Schedule: wire.SnapshotSchedule{NodeID: id}}
		for i := range maxListed + 1 {
			r.Files = append(r.Files, reportedFile{Snapshot: wire.ScheduledSnapshot{NodeID: id, Path: fmt.Sprintf("/%s/%d", id, i), Index: uint64(i)}, Writer: "b"})
		}
		reports = append(reports, r)
	}
	out := mergeReports(reports, "a", time.Time{})
	if len(out.Snapshots) != maxListed || out.Latest.Path != "/b/100" || out.Snapshots[1].Path != "/b/99" {
		t.Errorf("%d files, beginning with %v", len(out.Snapshots), out.Snapshots[:2])
	}
}

func TestABackupFromAFastClockIsNotTheLatest(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	report := scheduleReport{Schedule: wire.SnapshotSchedule{NodeID: "a", Answered: true, Every: 3600}}
	for path, date := range map[string]time.Time{"misdated": now.AddDate(1, 0, 0), "right": now.AddDate(0, 0, -1)} {
		file := reportedFile{Snapshot: wire.ScheduledSnapshot{Path: path, Time: date}, CurrentAt: date}
		report.Files = append(report.Files, file)
	}

	out := mergeReports([]scheduleReport{report}, "a", now)
	if out.Latest.Path != "right" {
		t.Errorf("the latest backup is the %s one", out.Latest.Path)
	}
	if out.Status != wire.ScheduleOverdue {
		t.Errorf("the status is %s, want overdue", out.Status)
	}
}

func TestFailuresAreBounded(t *testing.T) {
	var a attempts
	for range maxFailures {
		a.failed("a", errors.New(strings.Repeat("x", 9999)))
	}
	a.failed("a", errors.New("newest"))
	if len(a.failures) != maxFailures || a.failures[0].Error != "newest" || len(a.failures[1].Error) > 500 {
		t.Errorf("%d failures, the first %.20q, the second of %d bytes", len(a.failures), a.failures[0].Error, len(a.failures[1].Error))
	}
}
