// Package health checks a cluster through its API, and says how to fix each problem. `licet doctor`,
// `licet status`, and the console's health page and overview all use these checks.
//
// [TakeSnapshot] asks the nodes for their status and the list of members. [Snapshot.Diagnose] sums the snapshot up,
// [Report.CheckCluster] runs every check, and [Report.CheckEssentials] runs the few that the overview shows.
package health

import (
	"fmt"

	"github.com/licet/licet/internal/display/noun"
)

// Result is the outcome of a check.
type Result string

// The results of a check. Only Failed makes `licet doctor` exit with an error.
const (
	Passed  Result = "ok"
	Warning Result = "warn"
	Failed  Result = "fail"
)

// Finding is one line of a report. `licet doctor -o json` prints it as it is.
type Finding struct {
	Result Result `json:"result"`
	// Check is the name of the check, such as "quorum".
	Check  string `json:"check"`
	Detail string `json:"detail"`
	// Next says how to fix the problem.
	Next string `json:"next,omitempty"`
}

// partitionCheck is the released name of the check for network partitions.
const partitionCheck = "cuts"

// Title returns the name of the check for people. JSON and pipes keep the released name, which scripts parse.
func (f Finding) Title() string {
	if f.Check == partitionCheck {
		return "partitions"
	}
	return f.Check
}

// Report collects findings in the order of the checks. The zero value is an empty report.
type Report struct{ Findings []Finding }

// OK adds a check that has passed.
func (r *Report) OK(check, format string, args ...any) {
	r.Findings = append(r.Findings, Finding{Passed, check, fmt.Sprintf(format, args...), ""})
}

// Warn adds a warning, with its next step.
func (r *Report) Warn(check, next, format string, args ...any) {
	r.Findings = append(r.Findings, Finding{Warning, check, fmt.Sprintf(format, args...), next})
}

// Fail adds a failed check, with its next step.
func (r *Report) Fail(check, next, format string, args ...any) {
	r.Findings = append(r.Findings, Finding{Failed, check, fmt.Sprintf(format, args...), next})
}

// Count returns the number of findings with a result.
func (r *Report) Count(result Result) (n int) {
	for _, finding := range r.Findings {
		if finding.Result == result {
			n++
		}
	}
	return n
}

func (r *Report) addProblems(result Result, check string, problems Problems) {
	for _, problem := range problems {
		r.Findings = append(r.Findings, Finding{result, check, problem.Detail, problem.Next})
	}
}

// warnOrOK adds a warning for each problem. If there is none, the check passes with the formatted text.
func (r *Report) warnOrOK(check string, problems Problems, format string, args ...any) {
	r.addProblems(Warning, check, problems)
	if len(problems) == 0 {
		r.OK(check, format, args...)
	}
}

// addFindings adds the results of checks in other packages. A finding with a next step is a warning.
func (r *Report) addFindings(findings []noun.Finding) {
	for _, finding := range findings {
		if finding.Next == "" {
			r.OK(finding.Check, "%s", finding.What)
		} else {
			r.Warn(finding.Check, finding.Next, "%s", finding.What)
		}
	}
}

// Problem is one thing that is wrong, and the next step to fix it.
type Problem struct{ Detail, Next string }

// Problems is a list to which each of its check methods appends. `licet status` prints such a list, and a Report
// turns it into warnings or failures.
type Problems []Problem

func (p *Problems) add(next, format string, args ...any) {
	*p = append(*p, Problem{fmt.Sprintf(format, args...), next})
}
