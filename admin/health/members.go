package health

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/admin/health/topology"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/threshold"
)

const finishUpgrade = "Finish the upgrade, in the way that docs/upgrade.md describes for the older version."

// MemberProblems returns the problems that the list of members shows by itself, for `licet cluster members`.
func MemberProblems(members []apiv1.Member) (problems Problems) {
	s := &Snapshot{Members: members}
	problems.checkPresence(s)
	problems.checkQuorum(members)
	problems.checkClocks(s)
	if versions := versionsOf(members); len(versions) > 1 {
		problems.add(finishUpgrade, "the members run %d different versions", len(versions))
	}
	return problems
}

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
	voters := len(members.Voters())
	switch spare := voters - (voters/2 + 1); {
	case lacksHealthyQuorum(members):
		r.Fail("quorum", quorum[0].Next, "%s", quorum[0].Detail)
	case voters == 1:
		r.warnOrOK("quorum", quorum, "there is only one voter: if it fails, the cluster can't accept writes")
	case spare == 0:
		r.warnOrOK("quorum", quorum, "%d voters are healthy; the cluster can't tolerate a failure", voters)
	default:
		r.warnOrOK("quorum", quorum, "%d voters are healthy; the cluster can tolerate the failure of %d", voters, spare)
	}
	r.addFindings(members.Findings())

	clocks.checkClocks(s)
	var earliest, latest int64
	for _, m := range members {
		if m.ClockOffsetMs != nil {
			earliest = min(earliest, *m.ClockOffsetMs)
			latest = max(latest, *m.ClockOffsetMs)
		}
	}
	spread := humanize.FormatDuration(time.Duration(latest-earliest) * time.Millisecond)
	r.warnOrOK("clocks", clocks, "%s within %s of each other", humanize.Plural(len(members), "member"), spread)
}

func (p *Problems) checkPresence(s *Snapshot) {
	p.addFindings(topology.Cluster(s.Members).Causes())
	for _, m := range s.Members {
		responded := s.hasResponded(m.ID)
		switch {
		case m.Backlog != nil, m.Cause != "": // the topology's findings report this
		case LostData(m) && !m.Voter && !m.Replica:
			p.add("On a slow link, that takes minutes. Otherwise check its log.",
				"new member %s has not received the cluster's data yet", m.ID)
		case LostData(m) && !responded:
			p.add(replaceAdvice(m.ID), "member %s has lost its data", m.ID)
		case LostData(m): // checkReadiness reports this
		case m.Healthy:
		case !responded && topology.IsRunning(m):
			p.add("Check the network between the nodes, and the member's log.",
				"member %s is running, but is not responding to the leader", m.ID)
		case !responded:
			p.add(adviseOnAbsent(m.ID), "member %s is not responding to the leader", m.ID)
		default:
			p.add("If it has just started, check again in ten seconds. Otherwise check the network, and its log.",
				"member %s responds to this command, but not to the leader", m.ID)
		}
	}
}

// checkOutage names all unhealthy members in one line, for readers who don't need the details of checkPresence.
func (r *Report) checkOutage(members topology.Cluster) {
	r.addFindings(members.Causes())
	down := members.Where(func(m apiv1.Member) bool { return !m.Healthy && m.Cause == "" }).IDs()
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

// lacksHealthyQuorum reports whether each write has to wait for a half-working voter.
func lacksHealthyQuorum(members topology.Cluster) bool {
	voters := members.Voters()
	return len(voters.Healthy()) <= len(voters)/2 && voters.Causes() != nil
}

func (p *Problems) checkQuorum(members topology.Cluster) {
	voters := len(members.Voters())
	healthy := len(members.Voters().Healthy())
	needed := voters/2 + 1
	switch weakPoint := members.WeakPoint(); {
	case lacksHealthyQuorum(members):
		p.add(causeAdvice, "%d of %d voters are healthy, and a quorum is %d: checkouts are slow, or time out",
			healthy, voters, needed)
	case voters < 3: // such a cluster never tolerates a failure
	case weakPoint != nil:
		p.add("Repair the links before you stop any node.",
			"%d voters are healthy, but because of broken links the cluster would lose its quorum without %s",
			healthy, strings.Join(weakPoint, " and "))
	case healthy <= needed && members.Voters().Causes() != nil:
		p.add("Fix the unhealthy members before you stop any node.",
			"%d of %d voters are healthy, and a quorum is %d", healthy, voters, needed)
	case healthy < needed:
		p.add("Start nodes, or repair the network between them.",
			"%d of %d voters are healthy; writes need a quorum of %d", healthy, voters, needed)
	case healthy == needed && healthy < voters:
		p.add(lastVoterAdvice,
			"%d of %d voters are healthy: if one more fails, the cluster loses its quorum and can't accept writes",
			healthy, voters)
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
		r.Warn("versions", finishUpgrade, "the members run different versions: %s", list)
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

// defaultSkewMs is the default of limits.max_clock_skew. It applies if no node has reported its own limit.
const defaultSkewMs = 5000

// checkClocks reports the members whose clocks differ from that of the node that listed them.
func (p *Problems) checkClocks(s *Snapshot) {
	limit := int64(defaultSkewMs)
	for _, status := range s.Statuses() {
		if status.Clock != nil {
			limit = status.Clock.LimitMs
			break
		}
	}
	for _, m := range s.Members {
		if m.ClockOffsetMs == nil {
			continue
		}
		if offset := *m.ClockOffsetMs; max(offset, -offset) > limit/threshold.SkewDivisor {
			p.add("Check the time service on both machines (`chronyc tracking`).",
				"%s's clock differs by %s from the clock of the queried node; the limit is %s", m.ID,
				humanize.FormatOffset(offset), humanize.FormatDuration(time.Duration(limit)*time.Millisecond))
		}
	}
}

// checkClusterTime reports, once, that the time in the cluster's log differs from the nodes' clocks.
func (p *Problems) checkClusterTime(s *Snapshot) {
	for _, status := range s.Statuses() {
		if status.TimeAheadMs != 0 {
			detail, next := noun.ClockWarning(status.TimeAheadMs)
			p.add(next, "%s", detail)
			return
		}
	}
}

func (r *Report) checkTime(s *Snapshot) {
	var problems Problems
	problems.checkClusterTime(s)
	r.addProblems(Failed, "time", problems)
}

// checkGossip reports the gossip ports that members can't reach. That is never a failure, because licensing
// doesn't depend on gossip.
func (r *Report) checkGossip(members []apiv1.Member) {
	var gossiping topology.Cluster
	var loopbackOnly []string
	for _, m := range members {
		switch {
		case m.Gossip == nil: // it is down
		case onLoopback(m.Gossip.Address) && !onLoopback(m.Address):
			loopbackOnly = append(loopbackOnly, m.ID)
		default:
			gossiping = append(gossiping, m)
		}
	}
	if len(loopbackOnly) > 0 && len(members) > 1 {
		r.OK("gossip", "gossip is optional, and listens only on the loopback address of %s; "+
			"docs/deploy.md explains how to turn it on", strings.Join(loopbackOnly, ", "))
	}
	if len(gossiping) < 2 {
		return
	}
	var problems Problems
	for _, target := range gossiping {
		if callers := blockedCallers(gossiping, target.ID); len(callers) > 0 {
			problems.add("Open the gossip port for TCP and UDP in both directions, and check that gossip.advertise has "+
				"each node's current address. Seats and writes are not affected.",
				"the gossip port of %s, %s, is unreachable from %s",
				target.ID, target.Gossip.Address, strings.Join(callers, ", "))
		}
	}
	r.warnOrOK("gossip", problems, "no gossip port is blocked between %s", strings.Join(gossiping.IDs(), ", "))
}

// blockedCallers lists the members that can't reach a member's gossip port, each with the protocols that fail.
func blockedCallers(members []apiv1.Member, target string) (callers []string) {
	// UDP also fails if the reply can't get back to the caller, so blame the node that more members can't reach.
	udpFailures := map[string]int{}
	for _, m := range members {
		for _, id := range m.Gossip.NoUDP {
			udpFailures[id]++
		}
	}
	for _, m := range members {
		var protocols []string
		if slices.Contains(m.Gossip.NoTCP, target) {
			protocols = append(protocols, "TCP")
		}
		if slices.Contains(m.Gossip.NoUDP, target) && udpFailures[target] >= udpFailures[m.ID] {
			protocols = append(protocols, "UDP")
		}
		if len(protocols) > 0 {
			callers = append(callers, m.ID+" ("+strings.Join(protocols, " and ")+")")
		}
	}
	return callers
}

func onLoopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	return err == nil && IsLoopback(host)
}

// IsLoopback reports whether a host can be reached only from its own machine.
func IsLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

// checkReplicas compares the nodes' copies of the data. It fails only if they are inconsistent.
func (r *Report) checkReplicas(s *Snapshot) {
	var problems Problems
	result := Warning
	if inconsistent := problems.compareReplicas(s); inconsistent {
		result = Failed
	}
	r.addProblems(result, "replicas", problems)
}

// compareReplicas reports the differences between nodes. Most of them are temporary. Nodes are inconsistent only if
// they belong to different clusters, or have different data at the same log index.
func (p *Problems) compareReplicas(s *Snapshot) (inconsistent bool) {
	replicas := slices.DeleteFunc(s.Statuses(), func(node *apiv1.NodeStatus) bool { return node.Cluster == "" })
	if len(replicas) == 0 {
		return false
	}
	first := replicas[0]
	byIndex := map[uint64]*apiv1.NodeStatus{}
	for _, node := range replicas {
		if node.Cluster != first.Cluster {
			p.add("Check the addresses: these are nodes of different clusters.",
				"%s belongs to cluster %s, but %s belongs to %s", node.ID, node.Cluster, first.ID, first.Cluster)
			inconsistent = true
			continue
		}
		if node.Version != first.Version {
			p.add(finishUpgrade,
				"%s runs version %s, but %s runs %s", node.ID, node.Version, first.ID, first.Version)
		}
		if other := byIndex[node.State.Index]; other != nil && other.State.Digest != node.State.Digest {
			p.add("Preserve both data directories and the logs, and report this as a bug: "+
				"nodes must never have different data at the same index.",
				"%s and %s differ at index %d (%s, %s)",
				other.ID, node.ID, node.State.Index, ShortDigest(other.State.Digest), ShortDigest(node.State.Digest))
			inconsistent = true
		}
		byIndex[node.State.Index] = node
		if first.Leader != "" && node.Leader != "" && first.Leader != node.Leader { // one may have missed an election
			p.add("Try again in a few seconds. If nothing changes, check the network: "+
				"one of them can't reach the other's leader.",
				"%s follows %s (term %d), %s follows %s (term %d)",
				first.ID, first.Leader, first.Consensus.Term, node.ID, node.Leader, node.Consensus.Term)
		}
	}
	p.checkLag(s, replicas)
	return inconsistent
}

// checkLag reports the nodes that are far behind the one with the newest data, but don't know it themselves.
func (p *Problems) checkLag(s *Snapshot, replicas []*apiv1.NodeStatus) {
	byIndex := func(a, b *apiv1.NodeStatus) int { return cmp.Compare(a.State.Index, b.State.Index) }
	newest := slices.MaxFunc(replicas, byIndex)
	for _, node := range replicas {
		lag := newest.State.Index - node.State.Index
		if node.Cluster == newest.Cluster && lag > threshold.LagEntries && !s.hasBacklog(node.ID) {
			p.add("Wait. If the node does not catch up, check its log and its disk.",
				"%s is %d entries behind %s", node.ID, lag, newest.ID)
		}
	}
}

// rollbackWarningAge is how long the doctor warns after a cluster has gone back to an earlier state. By then, the
// leases that the cluster has forgotten have ended, except for long borrows.
const rollbackWarningAge = 31 * 24 * time.Hour

// checkRollback warns if the cluster was recently started from an old copy of its data.
func (r *Report) checkRollback(s *Snapshot) {
	for _, status := range s.Statuses() {
		if status.SetBack == nil || time.Since(*status.SetBack) > rollbackWarningAge {
			continue
		}
		r.Warn("data",
			"This is expected if you have rebuilt the cluster from a backup. "+
				"Otherwise, find out which node was started from an old disk image or an old copy of its data. "+
				"`licet audit list --kind note_setback` shows who detected it.",
			"on %s, a program detected that the cluster had been rolled back to an older copy of its data; "+
				"seats may have been granted twice", humanize.FormatTime(*status.SetBack))
		return
	}
}

// checkCounts warns if a member's running totals, such as the seats in use, don't match its data, and the cluster has
// not corrected them yet (rule D6).
func (r *Report) checkCounts(members []apiv1.Member) {
	for _, m := range members {
		if m.Miscounted != "" {
			r.Warn("counts",
				"If an upgrade is in progress, finish it on all nodes. "+
					"The cluster then recalculates the counts automatically.",
				"the counts on %s don't match its data (%s), so requests may be wrongly granted or denied", m.ID,
				m.Miscounted)
		}
	}
}

// checkPartitions reports ongoing network partitions, and the exposure: the seats in use that a future partition would
// cost. exposure is nil if the cluster has one site, or didn't respond.
func (r *Report) checkPartitions(s *Snapshot, exposure *apiv1.Exposure) {
	var problems Problems
	problems.checkOngoingPartitions(s)
	if exposure == nil {
		r.addProblems(Warning, partitionCheck, problems)
		return
	}
	// A member that responds reports the index of its Raft log.
	missing := topology.Cluster(s.Members).Where(func(m apiv1.Member) bool { return !m.Healthy && m.Index == nil })
	// An ongoing partition already explains why members are missing.
	if len(missing) > 0 && len(problems) == 0 {
		problems.add(missingAdvice,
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
		case len(s.halfWorking().AtSite(site)) > 0:
			p.add(causeAdvice, "the unhealthy node at site %s keeps %s in use, until %s at the latest",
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

// `licet cluster revoke-node` revokes all operators' tokens. But a cluster must keep one such token, or restoring a
// backup would bring the revoked ones back. So the command creates a marker: an operator token whose secret nobody
// gets. The marker's name records the command's progress, and tokens with a lower id may have been stolen.
const (
	// RevocationBegun names the marker while the command is running, or after it was interrupted.
	RevocationBegun = "shut-out-begun"
	// RevocationFinished names the marker after `licet cluster revoke-node --finish`.
	RevocationFinished = "shut-out-finished"
)

// RevocationDoneName returns the name that the marker has after a node was revoked, until the operator runs the command
// with --finish. For an empty node, it returns the prefix of all such names.
func RevocationDoneName(node string) string {
	return strings.TrimSuffix(fmt.Sprintf("shut-out-done-%.48s", node), "-")
}

// IsRevocationMarker reports whether a token is a marker of `licet cluster revoke-node`.
func IsRevocationMarker(token apiv1.Token) bool {
	hasMarkerName := token.Name == RevocationBegun || token.Name == RevocationFinished ||
		strings.HasPrefix(token.Name, RevocationDoneName(""))
	return string(token.Role) == string(roles.Operator) && hasMarkerName
}

// RevocationMarkers returns all markers, oldest first.
func RevocationMarkers(ctx context.Context, c *client.Client) ([]apiv1.Token, error) {
	active, activeErr := AllTokens(ctx, c.Tokens, client.NeedingAttention())
	revoked, revokedErr := AllTokens(ctx, c.RevokedTokens, client.NeedingAttention())
	all := slices.Concat(active, revoked)
	markers := slices.DeleteFunc(all, func(token apiv1.Token) bool { return !IsRevocationMarker(token) })
	slices.SortFunc(markers, func(a, b apiv1.Token) int { return cmp.Compare(a.ID, b.ID) })
	return markers, cmp.Or(activeErr, revokedErr)
}

// LastMarker returns the newest of the markers. Its name is empty if there is none.
func LastMarker(markers []apiv1.Token) apiv1.Token {
	if len(markers) == 0 {
		return apiv1.Token{}
	}
	return markers[len(markers)-1]
}

func (r *Report) checkRevocation(ctx context.Context, c *client.Client) {
	markers, err := RevocationMarkers(ctx, c)
	last := LastMarker(markers)
	switch {
	case err != nil, last.Name == "", last.Name == RevocationFinished: // nothing to report
	case last.Name == RevocationBegun:
		r.Warn("keys", "Run the same command again, as root on a node.",
			"`licet cluster revoke-node` was interrupted at %s, so the lost machine's secrets may still work",
			humanize.FormatTime(last.Created))
	default:
		r.Warn("keys",
			"Run `licet cluster revoke-node --finish --dry-run` as root on a node to see what is left to do.",
			"a node was revoked at %s, but the programs' tokens and the signing key that it knew are still valid",
			humanize.FormatTime(last.Created))
	}
}
