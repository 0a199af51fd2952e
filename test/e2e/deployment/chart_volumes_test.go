//go:build slow && linux

package deployment_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/kube"
)

func TestChartSchedulesBackupsOnTheClaim(t *testing.T) {
	t.Parallel()
	needChart(t)

	manifests, failure := render(`backupClaim="vault"`, `config.snapshots.every="6h"`)
	if failure != "" {
		t.Fatal(failure)
	}

	for _, want := range []string{
		`"directory": "/var/backups/signet"`,
		`"every": "6h"`,
		`{name: backups, mountPath: /var/backups}`,
		`{claimName: "vault"}`,
	} {
		if !strings.Contains(manifests, want) {
			t.Errorf("the manifests lack %s", want)
		}
	}
}

func TestChartRejectsUnusableVolumes(t *testing.T) {
	t.Parallel()
	needChart(t)

	for value, want := range map[string]string{
		`config.snapshots.directory="/backups"`:              "config.snapshots.directory is set by the chart",
		`extraVolumes=[{"name":"data","emptyDir":{}}]`:       `its own volume named "data"`,
		`extraVolumes=[{"emptyDir":{}}]`:                     "/extraVolumes/0",
		`extraVolumeMounts=[{"name":"hsm"}]`:                 "mountPath",
		`extraVolumeMounts=[{"name":"hsm","mountPath":"a"}]`: "/extraVolumeMounts/0/mountPath",
	} {
		_, failure := render(`backupClaim="backups"`, value)
		if !strings.Contains(failure, want) {
			t.Errorf("%s: want %q, got %q", value, want, failure)
		}
	}
}

// With --reuse-values, Helm omits the defaults of values that the installed chart didn't have.
func TestChartNeedsNoVolumeValues(t *testing.T) {
	t.Parallel()
	needChart(t)

	want, failure := render()
	if failure != "" {
		t.Fatal(failure)
	}
	got, failure := render(`backupClaim=null`, `extraVolumes=null`, `extraVolumeMounts=null`)
	if failure != "" {
		t.Fatal(failure)
	}

	if got != want {
		t.Errorf("the manifests differ from those for the defaults:\n%s", got)
	}
}

func TestChartNotesSayWhetherBackupsAreSafe(t *testing.T) {
	t.Parallel()
	needChart(t)

	for value, want := range map[string]string{
		`backupClaim=""`:                        "No backups are scheduled",
		`backupClaim="vault"`:                   "writes backups to the claim vault",
		`config.snapshots={}`:                   "Warning: config.snapshots is set, but backupClaim isn't",
		`config.snapshots.directory="/backups"`: "Warning: config.snapshots is set, but backupClaim isn't",
	} {
		out, failure := helm(os.DevNull, []string{value}, "install", "signet", chart, "--dry-run=client")
		if failure != "" {
			t.Fatal(failure)
		}

		_, notes, _ := strings.Cut(out, "NOTES:")
		if !strings.Contains(notes, want) {
			t.Errorf("%s: want %q, got %q", value, want, notes)
		}
	}
}

// testBackupClaimModes checks that the chart accepts only a claim that all of its Pods can write to.
func testBackupClaimModes(t *testing.T, r release) {
	for i, tt := range []struct {
		mode             string
		onePodPerMachine bool
		accepted         bool
	}{
		{mode: "ReadWriteMany", onePodPerMachine: true, accepted: true},
		{mode: "ReadWriteOnce", onePodPerMachine: true, accepted: false},
		{mode: "ReadWriteOnce", onePodPerMachine: false, accepted: true},
		{mode: "ReadWriteOncePod", onePodPerMachine: false, accepted: false},
		{mode: "ReadOnlyMany", onePodPerMachine: true, accepted: false},
	} {
		claim := fmt.Sprint("claim-", i)
		r.Do(t, "POST", "/api/v1/namespaces/"+r.namespace+"/persistentvolumeclaims", kube.Object{
			"metadata": kube.Object{"name": claim},
			"spec": kube.Object{
				"accessModes": []string{tt.mode},
				"resources":   kube.Object{"requests": kube.Object{"storage": "1Gi"}},
			},
		})

		_, failure := r.tryApply(
			fmt.Sprintf("backupClaim=%q", claim),
			fmt.Sprintf("onePodPerMachine=%t", tt.onePodPerMachine),
		)

		if tt.accepted && failure != "" {
			t.Errorf("%+v: %s", tt, failure)
		}
		if !tt.accepted && !strings.Contains(failure, "use a claim with ReadWriteMany") {
			t.Errorf("%+v: want a rejection of the access mode, got %q", tt, failure)
		}
	}
}
