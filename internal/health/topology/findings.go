package topology

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Findings describes the links, and what the loss of each site would mean. Problems have a next step.
func (c Cluster) Findings() []noun.Finding {
	findings := c.BrokenLinks()
	if running := c.Where(IsRunning); findings == nil && len(running) > 1 {
		findings = append(findings, noun.Finding{Check: "links", What: running.describeLinks()})
	}
	return append(findings, c.siteLossFindings()...)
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
			case !IsLinkBroken(a, b): // nothing to report for this direction
			case !IsLinkBroken(b, a):
				add("node %s can't connect to node %s", a, b)
			case i < j: // both directions are broken, so report the pair only once
				add("nodes %s and %s can't reach each other", a, b)
			}
		}
	}
	return findings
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
		" are unknown (not measured yet, or a release before 0.6.0)"
}

// siteLossFindings describes what would happen if each site were lost. Sites with the same effect share one finding.
func (c Cluster) siteLossFindings() (findings []noun.Finding) {
	if len(noun.Sites(c)) < 2 {
		return nil
	}
	sitesByFinding := map[noun.Finding][]string{}
	for _, site := range noun.Sites(c.Where(IsRunning)) {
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
	const repair = "Bring back the missing nodes or links before you stop any node."
	voters := c.Voters()
	remainingVoters := len(voters) - len(voters.AtSite(site))
	hasQuorum, stranded := c.simulateSiteLoss(site)
	switch {
	case remainingVoters < c.quorumSize():
		return noQuorum, "Spread the voters over at least three sites, so that each site has fewer than half of " +
			"them. If you have only two sites, see docs/high-availability.md."
	case !hasQuorum:
		return noQuorum, repair
	case stranded != nil:
		sites := humanize.AbbreviateList(stranded)
		return "the cluster keeps its quorum, but " + sites + " may be unable to grant seats", repair
	}
	return "the other sites keep granting seats", ""
}
