package seatrequest

import (
	"os"
	"strings"

	"github.com/licet/licet/fsm/plain"
)

// jobNameTemplates build a job's name from the variables of a CI system or a scheduler. A scheduler's job may have
// inherited the variables of the CI job that submitted it, so the schedulers come first.
var jobNameTemplates = []string{
	"Slurm job $SLURM_JOB_ID",
	"PBS job $PBS_JOBID",
	"LSF job $LSB_JOBID",
	"$CI_JOB_URL", // GitLab
	"$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/actions/runs/$GITHUB_RUN_ID $GITHUB_JOB",
	"$BUILD_URL", // Jenkins
	"$BUILD_TAG", // Jenkins, if it does not know its own address
	"$BUILDKITE_BUILD_URL#$BUILDKITE_JOB_ID",
	"$CIRCLE_BUILD_URL",
	"$SYSTEM_COLLECTIONURI$SYSTEM_TEAMPROJECTID/_build/results?buildId=$BUILD_BUILDID", // Azure Pipelines
}

// CIJob returns the name of the job that licet runs in, or "". It skips a name that the cluster would reject, so
// that the name never fails a checkout.
func CIJob(getenv func(string) string) string {
	for _, template := range jobNameTemplates {
		complete := true
		name := os.Expand(template, func(variable string) string {
			complete = complete && getenv(variable) != ""
			return getenv(variable)
		})
		if len(name) > plain.MaxLine {
			half := (plain.MaxLine - len("…")) / 2
			// Shorten the middle, because the build's number is at the end.
			name = strings.ToValidUTF8(name[:half]+"…"+name[len(name)-half:], "")
		}
		if complete && CheckJob(name) == nil {
			return name
		}
	}
	return ""
}
