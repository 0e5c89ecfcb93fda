package seatrequest

import (
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
)

func TestJobsOfCISystems(t *testing.T) {
	for environ, want := range map[string]string{
		"":                                       "",
		"CI_JOB_URL=https://ci.example/-/jobs/7": "https://ci.example/-/jobs/7",
		"GITHUB_SERVER_URL=https://git.example GITHUB_REPOSITORY=a/b " +
			"GITHUB_RUN_ID=7 GITHUB_JOB=test": "https://git.example/a/b/actions/runs/7 test",
		"GITHUB_REPOSITORY=a/b":                          "",
		"BUILD_URL=https://ci.example/7 SLURM_JOB_ID=12": "Slurm job 12",
		"BUILD_URL=\x1b[2J BUILD_TAG=jenkins-a-7":        "jenkins-a-7",
		"BUILD_URL=https://ci.example/" + strings.Repeat("a", 400) + "/7": "https://ci.example/" +
			strings.Repeat("a", 106) + "…" + strings.Repeat("a", 123) + "/7",
	} {
		if got := CIJob(command.Streams{Environ: strings.Fields(environ)}.Getenv); got != want {
			t.Errorf("%q: %q instead of %q", environ, got, want)
		}
	}
}

// An inner job's own seat replaces all that was said of the outer one's. A vendor's seat does not.
func TestInheritedVariables(t *testing.T) {
	outer := []string{"LICET_SEAT=3", "LICET_SEAT_NAME=c", "LICET_SEAT_VALUE_PORT=9", "LICET_VALUE_EDITION=pro"}
	got := WithLease(slices.Clone(outer), "LICET_", apiv1.Lease{SeatNumbers: &[]uint32{1}})
	if !slices.Equal(got, []string{"LICET_SEAT=1", "LICET_SEAT_NAME=1"}) {
		t.Errorf("with an own seat: %q", got)
	}
	if got := WithLease(slices.Clone(outer), "LICET_", apiv1.Lease{}); !slices.Equal(got, outer[:3]) {
		t.Errorf("with a vendor's seat: %q", got)
	}
}
