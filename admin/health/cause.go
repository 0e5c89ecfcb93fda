package health

import (
	"slices"
	"strings"

	"github.com/licet/licet/admin/health/topology"
)

// Several checks can notice the same problem. They give one of these next steps, by which [Report.ByCause] knows them.
// Those that begin with a space follow a command.
const (
	absentAdvice    = " if it is permanently gone."
	missingAdvice   = "Start the missing nodes, or restore the network connection to them."
	lastVoterAdvice = "Start the missing nodes, or restore the network connection to them, " +
		"before you change anything else."
	setGraceAdvice    = "Set one with `licet pool update NAME --ride-out 4h`."
	gracePeriodAdvice = " keeps users working through a partition for four hours; " +
		"docs/high-availability.md explains the trade-off."
)

func adviseOnAbsent(member string) string {
	return "Start the node, or remove it with `licet cluster remove " + member + "`" + absentAdvice
}

// sameCause has sets of next steps that fix the same cause.
var sameCause = [][]string{
	{absentAdvice, missingAdvice, lastVoterAdvice, topology.RepairAdvice},
	{gracePeriodAdvice, setGraceAdvice},
}

// Cause is one thing to fix, with all that the checks have found about it. The first finding has the next step.
type Cause []Finding

// ByCause returns the warnings and then the failures, with each problem once.
func (r *Report) ByCause() (causes []Cause) {
	for _, result := range []Result{Failed, Warning} {
		var found []Cause
		for _, finding := range r.Findings {
			if finding.Result == result && !join(causes, finding) && !join(found, finding) {
				found = append(found, Cause{finding})
			}
		}
		causes = append(found, causes...)
	}
	return causes
}

// ByCause returns each problem once.
func (p Problems) ByCause() []Cause {
	var r Report
	r.addProblems(Warning, "", p)
	return r.ByCause()
}

// join adds a finding to the cause that it is about, and reports whether there is one.
func join(causes []Cause, finding Finding) bool {
	for i, cause := range causes {
		if slices.ContainsFunc(cause, func(f Finding) bool { return f.Detail == finding.Detail }) {
			return true
		}
		if cause[0].isFixedLike(finding) {
			causes[i] = append(cause, finding)
			return true
		}
	}
	return false
}

func (f Finding) isFixedLike(other Finding) bool {
	if f.Next == other.Next {
		return f.Next != ""
	}
	// Two absent members are two problems, because each has its own command.
	return !strings.HasSuffix(other.Next, absentAdvice) && slices.ContainsFunc(sameCause, func(steps []string) bool {
		return f.advises(steps) && other.advises(steps)
	})
}

func (f Finding) advises(steps []string) bool {
	return slices.ContainsFunc(steps, func(step string) bool { return strings.HasSuffix(f.Next, step) })
}
