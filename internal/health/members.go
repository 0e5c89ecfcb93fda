package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/health/topology"
	"github.com/licet/licet/internal/humanize"
)

// MemberProblems returns the problems that the list of members shows by itself, for `licet cluster members`.
func MemberProblems(members []apiv1.Member) (problems Problems) {
	s := &Snapshot{Members: members}
	problems.checkPresence(s)
	problems.checkQuorum(members)
	problems.checkClocks(s)
	if versions := versionsOf(members); len(versions) > 1 {
		problems.add("Finish upgrading all nodes.", "the members run %d different versions", len(versions))
	}
	return problems
}

// checkMembers reports the members' presence, their quorum, their links and their clocks.
func (r *Report) checkMembers(s *Snapshot) {
	members := topology.Cluster(s.Members)
	var presence, quorum, clocks Problems
	presence.checkPresence(s)
	if slices.ContainsFunc(members, LostData) && len(presence) == 0 {
		presence.add("Fix the problem above.",
			"all %d members are present, but not all of them have their data", len(members))
	}
	if len(members) == 1 {
		r.warnOrOK("members", presence, "the only member is present")
	} else {
		r.warnOrOK("members", presence, "all %d members are present", len(members))
	}

	quorum.checkQuorum(members)
	r.warnOrOK("quorum", quorum, "%s", describeQuorum(len(members.Voters())))
	r.addFindings(members.Findings())

	clocks.checkClocks(s)
	r.warnOrOK("clocks", clocks, "%s within %s of each other",
		humanize.Plural(len(members), "member"), formatClockSpread(members))
}

// checkPresence reports each member that has lost its data, or doesn't respond to the leader.
func (p *Problems) checkPresence(s *Snapshot) {
	for _, m := range s.Members {
		responded := s.hasResponded(m.ID)
		switch {
		case LostData(m) && !responded:
			p.add(replaceAdvice(m.ID), "member %s has lost its data", m.ID)
		case LostData(m): // checkReadiness reports this
		case !responded && !m.Healthy && topology.IsRunning(m):
			p.add("Check the network between the nodes, and the member's log.",
				"member %s is running, but is not responding to the leader", m.ID)
		case !responded && !m.Healthy:
			p.add("Start the node, or remove it with `licet cluster remove "+m.ID+"` if it is permanently gone.",
				"member %s is not responding to the leader", m.ID)
		case responded && !m.Healthy:
			p.add("Check the network between the nodes, and the member's log.",
				"member %s responds to this command, but not to the leader", m.ID)
		}
	}
}

// checkOutage names all unhealthy members in one line, for readers who don't need the details of checkPresence.
func (r *Report) checkOutage(members topology.Cluster) {
	down := members.Where(func(m apiv1.Member) bool { return !m.Healthy }).IDs()
	switch {
	case len(down) == 1:
		r.Fail("members", "", "node %s is unreachable", down[0])
	case len(down) > 1:
		r.Fail("members", "", "nodes %s are unreachable", humanize.AbbreviateList(down))
	}
}

// LostData reports whether a member responds, but has an empty log.
func LostData(m apiv1.Member) bool { return m.Index != nil && *m.Index == 0 }

func replaceAdvice(id string) string { return "Run `licet cluster replace " + id + "`." }

// checkQuorum reports a quorum that is lost or at risk.
func (p *Problems) checkQuorum(members topology.Cluster) {
	voters := len(members.Voters())
	healthy := len(members.Voters().Healthy())
	needed := voters/2 + 1
	switch weakPoint := members.WeakPoint(); {
	case voters < 3: // such a cluster never tolerates a failure
	case weakPoint != nil:
		p.add("Repair the links before you stop any node.",
			"%d voters are healthy, but because of broken links the cluster would lose its quorum without %s",
			healthy, strings.Join(weakPoint, " and "))
	case healthy < needed:
		p.add("Start nodes, or repair the network between them.",
			"%d of %d voters are healthy; writes need a quorum of %d", healthy, voters, needed)
	case healthy == needed && healthy < voters:
		p.add("Start the missing nodes, or restore the network connection to them, before you change anything else.",
			"%d of %d voters are healthy: if one more fails, the cluster loses its quorum and can't accept writes",
			healthy, voters)
	}
}

func describeQuorum(voters int) string {
	switch spare := voters - (voters/2 + 1); {
	case voters == 1:
		return "there is only one voter: if it fails, the cluster can't accept writes"
	case spare == 0:
		return fmt.Sprintf("%d voters are healthy; the cluster can't tolerate a failure", voters)
	default:
		return fmt.Sprintf("%d voters are healthy; the cluster can tolerate the failure of %d", voters, spare)
	}
}

func (r *Report) checkCertificates(members []apiv1.Member) {
	var problems Problems
	for _, m := range members {
		problems.checkExpiry("a certificate of node "+m.ID, m.CertificateEnds)
	}
	r.addProblems(Warning, "certificates", problems)
}

func (r *Report) checkVersions(members []apiv1.Member) {
	versions := versionsOf(members)
	list := strings.Join(versions, ", ")
	if len(versions) > 1 {
		r.Warn("versions", "Finish upgrading all nodes.", "the members run different versions: %s", list)
	} else {
		r.OK("versions", "all members run %s", list)
	}
}

func versionsOf(members []apiv1.Member) (versions []string) {
	for _, m := range members {
		if m.Version != "" && !slices.Contains(versions, m.Version) {
			versions = append(versions, m.Version)
		}
	}
	slices.Sort(versions)
	return versions
}
