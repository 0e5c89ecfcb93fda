// Package topology works out which failures a cluster survives, and how fast its links are, from its members.
// `licet doctor`, `licet status` and the console all show its findings. It is not a stable API.
package topology

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Cluster is a list of members with their links. A link whose state is unknown is assumed to work.
type Cluster []apiv1.Member

// IsRunning reports whether a member is known to be running with its data, even if the leader can't reach it.
func IsRunning(m apiv1.Member) bool { return m.Healthy || m.Links != nil }

// IsLinkBroken reports whether one member is known to be unable to connect to another, as an election would have to.
// An old connection between them may still work.
func IsLinkBroken(from, to apiv1.Member) bool {
	return isUnreachable(from, to) || connectionFailure(from, to) != ""
}

// connectionFailure returns why new connections fail while an old one works, or "".
func connectionFailure(from, to apiv1.Member) string {
	return cmp.Or(from.Links, new(apiv1.MemberLinks)).FailedConnections[to.ID]
}

func isUnreachable(from, to apiv1.Member) bool {
	if from.Leader && (to.Cause == dialFails || to.Cause == handshakeStalls) {
		return true
	}
	return from.Links != nil && slices.Contains(from.Links.Unreachable, to.ID)
}

// Voters returns the members that vote.
func (c Cluster) Voters() Cluster { return c.Where(func(m apiv1.Member) bool { return m.Voter }) }

// Healthy returns the members that keep up with the leader.
func (c Cluster) Healthy() Cluster { return c.Where(func(m apiv1.Member) bool { return m.Healthy }) }

// Where returns the members that meet a condition.
func (c Cluster) Where(keep func(apiv1.Member) bool) Cluster {
	return slices.DeleteFunc(slices.Clone(c), func(m apiv1.Member) bool { return !keep(m) })
}

// AtSite returns the members at a site. A member without a site counts as a site of its own, named by its id.
func (c Cluster) AtSite(site string) Cluster {
	return c.Where(func(m apiv1.Member) bool { return cmp.Or(m.Site, m.ID) == site })
}

// IDs returns the members' ids.
func (c Cluster) IDs() (ids []string) {
	for _, m := range c {
		ids = append(ids, m.ID)
	}
	return ids
}

func (c Cluster) quorumSize() int { return len(c.Voters())/2 + 1 }

// survivors leaves out the members that run, but whose votes would not arrive in time.
func (c Cluster) survivors(lost []string) Cluster {
	return c.Where(func(m apiv1.Member) bool { return IsRunning(m) && m.Cause == "" && !slices.Contains(lost, m.ID) })
}

// possibleLeaders returns the members that could be the leader after a loss. In Raft, a leader needs an up-to-date log
// and its own connections to a quorum. The current leader stays if it can.
func (c Cluster) possibleLeaders(lost []string) (possible Cluster) {
	voters := c.survivors(lost).Voters()
	for _, candidate := range voters {
		votes := voters.Where(func(m apiv1.Member) bool { return !IsLinkBroken(candidate, m) })
		if !candidate.Healthy || len(votes) < c.quorumSize() {
			continue
		}
		if candidate.Leader {
			return Cluster{candidate}
		}
		possible = append(possible, candidate)
	}
	return possible
}

// simulateSiteLoss reports whether the cluster would have a quorum without a site. stranded lists the other sites that
// might then have no node with a link to the leader in both directions, which a node needs to grant seats.
func (c Cluster) simulateSiteLoss(site string) (hasQuorum bool, stranded []string) {
	lost := c.AtSite(site).IDs()
	leaders := c.possibleLeaders(lost)
	survivors := c.survivors(lost)
	for _, other := range noun.Sites(c) {
		isStranded := func(leader apiv1.Member) bool {
			linked := func(m apiv1.Member) bool { return !IsLinkBroken(leader, m) && !IsLinkBroken(m, leader) }
			return !slices.ContainsFunc(survivors.AtSite(other), linked)
		}
		if other != site && slices.ContainsFunc(leaders, isStranded) {
			stranded = append(stranded, other)
		}
	}
	return len(leaders) > 0, stranded
}

// maxFailures bounds the search for a weak point. It is what the largest recommended cluster tolerates.
const maxFailures = 4

// WeakPoint returns a smallest set of voters whose failure would end the quorum only because links are broken. It
// returns nil if the cluster tolerates as many failures as its number of healthy voters suggests.
func (c Cluster) WeakPoint() []string {
	spare := len(c.Voters().Healthy()) - c.quorumSize()
	for size := 1; size <= min(spare, maxFailures); size++ {
		if lost := c.findFatalLoss(nil, c.Voters().IDs(), size); lost != nil {
			return lost
		}
	}
	return nil
}

// findFatalLoss tries each way to add count of the candidates to the lost members. It returns the first set that
// leaves no possible leader, or nil.
func (c Cluster) findFatalLoss(lost, candidates []string, count int) []string {
	if count == 0 {
		if len(c.possibleLeaders(lost)) == 0 {
			return lost
		}
		return nil
	}
	for i := range candidates {
		if found := c.findFatalLoss(append(lost, candidates[i]), candidates[i+1:], count-1); found != nil {
			return found
		}
	}
	return nil
}

// LinkState returns the worst state of the links between the nodes of two sites: broken, unknown or working.
func (c Cluster) LinkState(site, other string) string {
	state := "working"
	for _, a := range c.AtSite(site) {
		for _, b := range c.AtSite(other) {
			if IsLinkBroken(a, b) || IsLinkBroken(b, a) {
				return "broken"
			}
			if !reaches(a, b) || !reaches(b, a) {
				state = "unknown"
			}
		}
	}
	return state
}

// reaches reports whether one member is known to be able to connect to another.
func reaches(from, to apiv1.Member) bool {
	return from.ID == to.ID || from.Links != nil && slices.Contains(from.Links.Reaches, to.ID)
}

// Findings describes the links, and what the loss of each site would mean. Problems have a next step.
func (c Cluster) Findings() []noun.Finding {
	findings := c.BrokenLinks()
	if running := c.Where(IsRunning); findings == nil && len(running) > 1 {
		findings = append(findings, noun.Finding{Check: "links", What: running.describeLinks()})
	}
	return slices.Concat(findings, c.NameFindings(), c.roundTripFindings(), c.SpeedFindings(), c.siteLossFindings())
}

// BrokenLinks returns a finding for each pair of running members of which one can't reach the other.
func (c Cluster) BrokenLinks() (findings []noun.Finding) {
	add := func(format string, from, to apiv1.Member) {
		findings = append(findings, noun.Finding{
			Check: "links", What: fmt.Sprintf(format, from.ID, to.ID),
			Next: fmt.Sprintf("Check the routes and firewalls between %s and %s. "+
				"Each node must be able to connect to every other node.", from.Address, to.Address),
		})
	}
	running := c.Where(IsRunning)
	for i, a := range running {
		for j, b := range running {
			switch {
			case !isUnreachable(a, b): // nothing to report for this direction
			case !isUnreachable(b, a):
				add("node %s can't connect to node %s", a, b)
			case i < j: // both directions are broken, so report the pair only once
				add("nodes %s and %s can't reach each other", a, b)
			}
		}
	}
	return append(findings, running.failedConnections()...)
}

// describeLinks summarises the links of a cluster in which none is known to be broken.
func (c Cluster) describeLinks() string {
	unknown := c.Where(func(from apiv1.Member) bool {
		return slices.ContainsFunc(c, func(to apiv1.Member) bool { return !reaches(from, to) })
	})
	if len(unknown) == 0 {
		return "nodes " + humanize.AbbreviateList(c.IDs()) + " all reach each other"
	}
	return "no link is known to be broken, but some links of " + humanize.AbbreviateList(unknown.IDs()) +
		" are unknown (not measured yet)"
}

// siteLossFindings describes what would happen if each site were lost. Sites with the same effect share one finding.
func (c Cluster) siteLossFindings() (findings []noun.Finding) {
	if len(noun.Sites(c)) < 2 {
		return nil
	}
	sitesByFinding := map[noun.Finding][]string{}
	for _, site := range noun.Sites(c.survivors(nil)) {
		finding := noun.Finding{Check: "sites"}
		finding.What, finding.Next = c.DescribeSiteLoss(site)
		if sitesByFinding[finding] == nil {
			findings = append(findings, finding)
		}
		sitesByFinding[finding] = append(sitesByFinding[finding], site)
	}
	for i, finding := range findings {
		findings[i].What = "if site " + strings.Join(sitesByFinding[finding], " or ") + " is lost, " + finding.What
	}
	return findings
}

// DescribeSiteLoss says what would happen if a site were lost now. next is empty if the other sites would be
// unaffected.
func (c Cluster) DescribeSiteLoss(site string) (effect, next string) {
	const noQuorum = "the cluster loses its quorum and stops granting seats"
	voters := c.Voters()
	hasQuorum, stranded := c.simulateSiteLoss(site)
	switch {
	case len(voters)-len(voters.AtSite(site)) < c.quorumSize():
		return noQuorum, "Spread the voters over at least three sites, so that each site has fewer than half of " +
			"them. If you have only two sites, see docs/high-availability.md."
	case !hasQuorum:
		return noQuorum, RepairAdvice
	case stranded != nil:
		sites := humanize.AbbreviateList(stranded)
		return "the cluster keeps its quorum, but " + sites + " may be unable to grant seats", RepairAdvice
	}
	return "the other sites keep granting seats", ""
}

// RepairAdvice is the next step if the cluster can lose fewer sites than it could with all its nodes and links.
const RepairAdvice = "Bring back the missing nodes or links before you stop any node."
