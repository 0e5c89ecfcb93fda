package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health/topology"
	"github.com/licet/licet/internal/humanize"
)

// checkPartitions reports ongoing network partitions, and the exposure: the seats in use that a future partition would
// cost. exposure is nil if the cluster has one site, or didn't respond.
func (r *Report) checkPartitions(s *Snapshot, exposure *apiv1.Exposure) {
	var problems Problems
	problems.checkOngoingPartitions(s)
	if exposure == nil {
		r.addProblems(Warning, partitionCheck, problems)
		return
	}
	missing := topology.Cluster(s.Members).Where(func(m apiv1.Member) bool {
		responded := m.Index != nil // a member that responds reports the index of its Raft log
		return !m.Healthy && !responded
	})
	// An ongoing partition already explains why members are missing.
	if len(missing) > 0 && len(problems) == 0 {
		problems.add("Start the missing nodes, or restore the network connection to them.",
			"these nodes are down, or isolated by a network partition: %s", strings.Join(missing.IDs(), ", "))
	}
	if len(problems) > 0 {
		// The sites of missing members are unknown, so the sites' networks can't be checked.
		problems.CheckExposure(exposure)
		r.addProblems(Warning, partitionCheck, problems)
		return
	}
	r.checkSiteNetworks(exposure, noun.Sites(s.Members))
}

// checkOngoingPartitions reports the seats that are kept through a network partition, once for each site (rule S2).
func (p *Problems) checkOngoingPartitions(s *Snapshot) {
	sites, alive := unreachableSites(s)
	for _, site := range slices.Sorted(maps.Keys(sites)) {
		report := sites[site]
		markDown := "`licet cluster mark-down " + site + "` frees the seats."
		switch {
		case report.Gone:
			p.add("If the programs that used the old node have stopped, "+markDown,
				"a node at site %s was removed or replaced: its leases block %s until %s",
				site, humanize.Plural(report.Seats, "seat"), humanize.FormatTime(report.Until))
		case NodeReportingLostQuorum(s.Nodes) != nil:
			p.add("Recover the cluster before then. Tell users to keep their programs open.",
				"programs at site %s keep %s without a quorum, until %s",
				site, humanize.Plural(report.Seats, "seat"), humanize.FormatTime(report.Until))
		case alive[site]:
			p.addUnreachableSite(report, "Restore the network connection, or start the other nodes. "+
				"Tell users at the site to keep their programs open.")
		default:
			p.addUnreachableSite(report,
				"Restore the network connection. If the site has lost power and no program is running there, "+markDown)
		}
	}
}

// addUnreachableSite reports an isolated site and the seats that it keeps. next tells the operator what to do.
func (p *Problems) addUnreachableSite(report apiv1.RidingSite, next string) {
	verb := humanize.PluralWord(report.Seats, "stays", "stay")
	revoked := ""
	if report.Revoked > 0 {
		revoked = fmt.Sprintf("; %s will end when the site reconnects",
			humanize.Plural(report.Revoked, "revoked lease"))
	}
	p.add(next,
		"site %s is unreachable: %s %s in use for the partition grace period, until %s at the latest%s", report.Site,
		humanize.Plural(report.Seats, "seat"), verb, humanize.FormatTime(report.Until), revoked)
}

// unreachableSites merges the nodes' reports of isolated sites, which the API calls "riding" sites. alive says which
// of the sites are known to be running. A report with Here set comes from the isolated site itself. Other reports take
// precedence over it, because an isolated node doesn't learn of revoked leases.
func unreachableSites(s *Snapshot) (sites map[string]apiv1.RidingSite, alive map[string]bool) {
	sites = map[string]apiv1.RidingSite{}
	alive = map[string]bool{}
	for _, status := range s.Statuses() {
		if status.Riding == nil {
			continue
		}
		for _, report := range *status.Riding {
			if known, ok := sites[report.Site]; !ok || known.Here {
				sites[report.Site] = report
			}
			alive[report.Site] = alive[report.Site] || report.Here || report.Running
		}
	}
	return sites, alive
}
