// Package health checks a cluster through its API, and says how to fix each problem. `licet doctor`,
// `licet status`, and the console's health page and overview all use these checks. It is not a stable API.
//
// [TakeSnapshot] asks the nodes for their status and the list of members. [Snapshot.Diagnose] sums the snapshot up,
// [Report.CheckCluster] runs every check, and [Report.CheckEssentials] runs the few that the overview shows. The checks
// are in members.go, node.go and pools.go, by their subject.
package health

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/admin/health/topology"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// RecoverAdvice is the next step when the quorum is lost for good. Nodes give the same advice in their errors.
const RecoverAdvice = "Stop a node that still has its data, and run `licet cluster recover --config FILE` on it, " +
	"as described in docs/backup.md."

// ConditionalRecoverAdvice completes the next step for a cluster without a leader. Unlike RecoverAdvice it is
// conditional, because nodes that don't respond may only be isolated.
const ConditionalRecoverAdvice = "If the missing nodes are gone for good, stop a node that still has its data, and run " +
	"`licet cluster recover --config FILE` on it, as described in docs/backup.md."

// joinAdvice is the next step for a node that has never received the cluster's data.
const joinAdvice = "If this is a new cluster, start all its nodes. Otherwise the other nodes may not be able " +
	"to reach the new node: run `licet doctor --config FILE` on its machine."

// causeAdvice is the next step for the effects of a cause that has a finding of its own.
const causeAdvice = "Fix the cause that is shown for the unhealthy member."

// stoppedAdvice completes the advice to start a node.
const stoppedAdvice = "If a node stops again, `licet doctor --config FILE` on its machine shows why."

// State says whether a cluster is working, or why not.
type State int

// The states of a cluster.
const (
	Working      State = iota // it has a leader, though it may have problems
	Rejected                  // all nodes rejected the caller's token, or are overloaded
	Unreachable               // no node responded
	Inconsistent              // nodes have different data, or belong to different clusters
	NoLeader                  // nodes responded, but none of them knows a leader
)

// Diagnosis sums up the health of a cluster.
type Diagnosis struct {
	State State
	// Summary is one sentence, and Next is the next step if the cluster is not working.
	Summary, Next string
	Problems      Problems
}

// Diagnose compares what the nodes report about themselves and about each other.
func (s *Snapshot) Diagnose() Diagnosis {
	var problems Problems
	for _, node := range s.Nodes {
		problems.checkNodeResponse(s, node)
	}
	inconsistent := problems.compareReplicas(s)
	problems.checkOngoingPartitions(s)
	problems.checkPresence(s)
	problems.checkQuorum(s.Members)
	problems.checkClocks(s)
	problems.checkClusterTime(s)
	problems.addFindings(topology.Cluster(s.Members).Findings())
	problems.addFindings(s.obstacles())

	diagnosis := s.summarise(inconsistent)
	diagnosis.Problems = problems
	if s.DetailsWithheld() {
		// The caller is a hosted customer, so the nodes have said only whether they are ready.
		diagnosis.Summary = fmt.Sprintf("The license server is ready at %d of its %d addresses. "+
			"Only its operators can see more details.", len(readyNodes(s.Nodes)), len(s.Nodes))
		diagnosis.Next = "Try again in a minute. If the problem persists, contact the vendor."
	}
	return diagnosis
}

// adviseOnSilent returns the next step for a node that has given no status.
func (s *Snapshot) adviseOnSilent(node Node) string {
	if absent := s.absentMembers(); len(absent) == 1 && len(s.Nodes) == len(s.Statuses())+1 {
		return adviseOnAbsent(absent[0].ID) // one endpoint and one member are silent, so they are the same
	}
	return cmp.Or(node.Failure.Next, "Start the node, or check its log.")
}

func (p *Problems) checkNodeResponse(s *Snapshot, node Node) {
	status := node.Status
	if status == nil {
		p.add(s.adviseOnSilent(node), "%s", node.Failure.Detail)
		return
	}
	if status.Clock != nil && !status.Clock.Believed {
		p.add("Correct its clock, and check its time service (`chronyc tracking`).",
			"%s can't process writes: %s", status.ID, status.Clock.Reason)
	} else {
		p.checkReadiness(s, status)
	}
	p.checkResources(s, status)
}

// summarise returns a diagnosis without the list of problems.
func (s *Snapshot) summarise(inconsistent bool) Diagnosis {
	statuses := s.Statuses()
	responded := fmt.Sprintf("%d of %d nodes responded; ", len(statuses), s.ExpectedNodes)
	if s.totalUnknown {
		responded += "the cluster may have more; "
	}
	switch leader := s.leader(); {
	case s.UnanimousRejection() != nil:
		next := s.UnanimousRejection().Failure.Next
		return Diagnosis{State: Rejected, Summary: "All nodes rejected the request.", Next: next}
	case len(statuses) == 0:
		return s.withoutAnyStatus()
	case inconsistent:
		return Diagnosis{
			State: Inconsistent, Summary: "The nodes are inconsistent with each other.",
			Next: "Stop making changes, preserve the data directories, and find out which node is wrong.",
		}
	case leader != "":
		if s.PublicURL() != "" && len(s.IndirectEndpoints) > 0 {
			responded += fmt.Sprintf("the cluster reports %d more as healthy; ", len(s.IndirectEndpoints))
		}
		return Diagnosis{State: Working, Summary: responded + leader + " is the leader."}
	case NodeReportingLostQuorum(s.Nodes) != nil:
		return Diagnosis{
			State: NoLeader, Summary: responded + "the cluster has lost its quorum for good.", Next: RecoverAdvice,
		}
	case len(s.halfWorking()) > 0:
		return Diagnosis{State: NoLeader, Summary: responded + "no leader is known.", Next: causeAdvice}
	case !slices.ContainsFunc(statuses, hasJoined):
		// Such nodes know nothing about the quorum, and have no data to recover from.
		return Diagnosis{
			State: NoLeader, Summary: responded + "none of them has joined a cluster yet.", Next: joinAdvice,
		}
	}
	return Diagnosis{
		State: NoLeader, Summary: responded + "no leader is known.",
		Next: "Start more nodes, or repair the network between them: " +
			"the cluster needs a quorum (more than half of the voters). " + ConditionalRecoverAdvice,
	}
}

func (s *Snapshot) withoutAnyStatus() Diagnosis {
	if slices.ContainsFunc(s.Nodes, func(n Node) bool { return client.CodeOf(n.Err) == apiv1.CodeNotReady }) {
		return Diagnosis{
			State: Unreachable, Summary: "No node has reached a quorum since it started.",
			Next: "Start more nodes, or repair the network between them. " +
				"`licet doctor --config FILE` on a node's machine shows more.",
		}
	}
	return Diagnosis{
		State: Unreachable, Summary: "No node responded.",
		Next: "Start the nodes, or specify their addresses with --endpoints. " + stoppedAdvice,
	}
}

// leader returns the node that leads in the newest term, or else the leader that a follower names, or "".
func (s *Snapshot) leader() (id string) {
	var newestTerm uint64
	for _, status := range s.Statuses() {
		if status.Role == apiv1.RoleLeader && status.Consensus.Term >= newestTerm {
			id = status.ID
			newestTerm = status.Consensus.Term
		}
		if id == "" {
			id = status.Leader
		}
	}
	return id
}

// UnanimousRejection checks whether every node has rejected the request, because of the caller's token or an overload.
// If so, it returns the last node as an example, and otherwise nil.
func (s *Snapshot) UnanimousRejection() (last *Node) {
	for i, node := range s.Nodes {
		code := client.CodeOf(node.Err)
		if code != apiv1.CodeUnauthorized && code != apiv1.CodeForbidden && code != apiv1.CodeOverloaded {
			return nil
		}
		last = &s.Nodes[i]
	}
	return last
}

// NodeReportingLostQuorum returns a node which knows that the cluster needs a recovery, or nil.
func NodeReportingLostQuorum(nodes []Node) *apiv1.NodeStatus {
	i := slices.IndexFunc(nodes, func(node Node) bool { return node.Status != nil && node.Status.QuorumLost })
	if i < 0 {
		return nil
	}
	return nodes[i].Status
}

// CheckCluster runs all checks: of the nodes and members in a snapshot, and of the cluster's data, which it reads
// through c. It skips the checks of data that the client's token may not read.
func (r *Report) CheckCluster(ctx context.Context, c *client.Client, s *Snapshot) {
	r.checkIndirectNodes(s)
	r.checkReplicas(s)
	r.checkNodes(s)
	r.checkAuditCoverage(s)
	r.checkTime(s)
	if s.Members == nil {
		r.checkPartitions(s, nil) // only ongoing partitions, without the exposure to future ones
		if s.membersForbidden {
			r.OK("members", "not checked, because this token may not list them; an operator's token checks more")
			return
		}
		r.addFindings(s.obstacles())
		r.Warn("members", "Fix the problem above first.",
			"licet reached no leader, so it could not check the members, their versions and their clocks")
		return
	}
	// checkNodes has covered the certificates of the nodes that responded.
	notQueried := topology.Cluster(s.Members).Where(func(m apiv1.Member) bool { return !s.hasResponded(m.ID) })
	r.checkCertificates(notQueried)
	r.checkMembers(s)
	r.checkVersions(s.Members)
	r.checkCounts(s.Members)
	r.addFindings(noun.CheckSafeguards(s.Members, time.Now()))
	r.addFindings(noun.MissingSafeguards(s.Members))
	// Each read at a node that is catching up would wait for its timeout.
	if ready := readyNodes(s.Nodes); len(ready) > 0 && len(ready) < len(s.Statuses()) {
		if node, err := c.At(ready[0].Endpoint); err == nil {
			c = node
		}
	}
	r.checkContracts(ctx, c)
	r.checkTokens(ctx, c)
	r.checkLimits(ctx, c)
	r.checkRollback(s)
	r.checkRevocation(ctx, c)
	r.checkPartitions(s, s.QueryExposure(ctx, c))
	r.checkPublicAddress(s)
	r.checkGossip(s.Members)
	r.checkInstances(ctx, c)
	r.checkPools(ctx, c, noun.Sites(s.Members))
}

// CheckEssentials runs the checks for the console's overview page, which need no further requests. With forOperator,
// it also warns if nobody has set up the copying of backups.
func (r *Report) CheckEssentials(s *Snapshot, forOperator bool) {
	r.checkTime(s)
	r.checkAuditCoverage(s)
	r.checkOutage(s.Members)
	r.addFindings(topology.Cluster(s.Members).BrokenLinks())
	r.checkCertificates(s.Members)
	r.addFindings(noun.CheckSafeguards(s.Members, time.Now()))
	if forOperator {
		r.addFindings(noun.CheckBackupCopying(s.Members))
	}
}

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

func (p *Problems) addFindings(findings []noun.Finding) {
	for _, finding := range findings {
		if finding.Next != "" { // a finding without a next step is only information
			p.add(finding.Next, "%s", finding.What)
		}
	}
}

// FormatBytes returns a size such as "1.5 GiB".
func FormatBytes(bytes uint64) string {
	for i, unit := range slices.Backward([]string{"KiB", "MiB", "GiB", "TiB"}) {
		if size := uint64(1024) << (10 * i); bytes >= size {
			return fmt.Sprintf("%.1f %s", float64(bytes)/float64(size), unit)
		}
	}
	return fmt.Sprintf("%d B", bytes)
}

// FormatFreeShare returns the free part of a disk, such as "12 %", or "" if its size is unknown.
func FormatFreeShare(disk *apiv1.DiskSpace) string {
	if disk.SizeBytes == 0 {
		return ""
	}
	return fmt.Sprintf("%.0f %%", math.Floor(100*float64(disk.FreeBytes)/float64(disk.SizeBytes)))
}

// FormatExpiry returns a phrase such as "expires in 3 days" or "expired 2 hours ago".
func FormatExpiry(expiry time.Time) string {
	left := time.Until(expiry)
	if left > 0 {
		return "expires in " + humanize.FormatDuration(left)
	}
	return "expired " + humanize.FormatDuration(-left) + " ago"
}

// ShortDigest abbreviates the digest of a node's state.
func ShortDigest(digest string) string { return digest[:min(12, len(digest))] }
