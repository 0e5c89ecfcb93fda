package health

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/admin/health/topology"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/threshold"
)

func (r *Report) checkNodes(s *Snapshot) {
	for _, node := range s.Nodes {
		if node.Status == nil {
			r.Fail("node", s.adviseOnSilent(node), "%s", node.Failure.Detail)
			continue
		}
		var problems Problems
		problems.checkReadiness(s, node.Status)
		problems.checkResources(s, node.Status)
		text := node.Status.ID + " is ready, " + string(node.Status.Role)
		if disk := node.Status.Disk; disk != nil {
			text += ", " + FormatBytes(disk.FreeBytes) + " of disk space left"
		}
		if ends := node.Status.CertificateEnds; ends != nil {
			text += ", its certificate " + FormatExpiry(*ends)
		}
		r.warnOrOK("node", problems, "%s", text)
		r.checkStranded(node.Status)
	}
}

// checkStranded passes on a node's warnings about its earlier clients, unless the check of its files has given them.
func (r *Report) checkStranded(status *apiv1.NodeStatus) {
	if status.Stranded == nil {
		return
	}
	for _, clients := range *status.Stranded {
		if !slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Next == clients.Next }) {
			r.Warn("address", clients.Next, "%s", clients.Detail)
		}
	}
}

func (p *Problems) checkReadiness(s *Snapshot, status *apiv1.NodeStatus) {
	switch {
	case status.QuorumLost, status.LostData && NodeReportingLostQuorum(s.Nodes) != nil:
		p.add(RecoverAdvice, "%s is not ready: %s", status.ID, status.NotReady)
	case status.LostData:
		p.add(replaceAdvice(status.ID), "%s is not ready: %s", status.ID, status.NotReady)
	case !status.Ready && slices.Contains(s.halfWorking().IDs(), status.ID):
		p.add(causeAdvice, "%s is not ready: %s", status.ID, status.NotReady)
	case !status.Ready && s.hasBacklog(status.ID):
		p.add("Until it has caught up, use the other nodes.",
			"%s is not ready, because it is behind the leader", status.ID)
	case !hasJoined(status):
		p.add(joinAdvice, "%s is not ready: %s", status.ID, status.NotReady)
	case status.AloneSeconds > 0:
		isolatedFor := time.Duration(status.AloneSeconds) * time.Second //nolint:gosec // G115: seconds since a start
		p.add("Repair the network between the nodes, or start the others. "+
			"If they are gone for good, use `licet cluster recover`.",
			"%s has been isolated for %s, and grants no new seats except standby seats: %s",
			status.ID, humanize.FormatElapsed(isolatedFor), status.NotReady)
	case !status.Ready && s.awaitsPromotion(status.ID):
		p.add("Stop no other node until the leader has promoted it, after autopilot.stabilisation.",
			"%s is not ready: %s", status.ID, status.NotReady)
	case !status.Ready:
		p.add("Unless the reason says what to do, check again in ten seconds, and then read its log.",
			"%s is not ready: %s", status.ID, cmp.Or(status.NotReady, "no reason given"))
	}
}

// hasJoined is false for a new node that is still waiting for its cluster.
func hasJoined(status *apiv1.NodeStatus) bool {
	return status.Role != apiv1.RoleStarting || status.LostData
}

// UnappliedEntries returns the number of committed log entries that a node has yet to apply.
func UnappliedEntries(c apiv1.Consensus) uint64 {
	return c.CommitIndex - min(c.CommitIndex, c.AppliedIndex)
}

func (p *Problems) checkResources(s *Snapshot, status *apiv1.NodeStatus) {
	if behind := UnappliedEntries(status.Consensus); behind > threshold.LagEntries {
		p.add("If the node has just started, wait. Otherwise check its CPU and its disk.",
			"%s has %d committed entries still to apply", status.ID, behind)
	}
	maxSilenceMs := threshold.SilenceFor(s.heartbeatTimeoutOf(status.ID)).Milliseconds()
	if ms := status.Consensus.LastContactMs; ms != nil && *ms >= maxSilenceMs && status.Leader != "" {
		p.add("Unless a member is shown as slow, check the network between the node and the leader.",
			"%s last heard from the leader %s ago",
			status.ID, humanize.FormatDuration(time.Duration(*ms)*time.Millisecond))
	}
	if status.Queue.Limit > 0 && 2*status.Queue.Waiting > status.Queue.Limit {
		p.add("Find out who is sending so many writes, and run `licet doctor` to see "+
			"whether the disks or the network are slow.",
			"%s has %d writes waiting (the limit is %d)", status.ID, status.Queue.Waiting, status.Queue.Limit)
	}
	if status.Disk != nil && IsSpaceLow(status.Disk.FreeBytes, status.Disk.SizeBytes) {
		p.add("Free some space on the disk of node.data_dir, or enlarge it: a node with a full disk stops.",
			"%s has only %s of disk space left (%s)",
			status.ID, FormatBytes(status.Disk.FreeBytes), FormatFreeShare(status.Disk))
	}
	p.checkExpiry(status.ID+"'s node certificate", status.CertificateEnds)
	p.checkExpiry(status.ID+"'s API or console certificate", status.HTTPCertificateEnds)
}

// checkExpiry reports a certificate that expires soon. expiry is nil if there is no such certificate.
func (p *Problems) checkExpiry(certificate string, expiry *time.Time) {
	if expiry == nil || time.Until(*expiry) >= threshold.CertificateWarning {
		return
	}
	// The status doesn't say who issued a certificate, so the next step covers both cases.
	p.add("If the node issues this certificate itself (tls.ca_key), its CA is expiring: replace the CA, as "+
		"described in docs/tls.md. Otherwise issue a new certificate, replace the file and send the node SIGHUP.",
		"%s %s", certificate, FormatExpiry(*expiry))
}

// IsSpaceLow reports whether a disk needs a warning. Both numbers are in bytes.
func IsSpaceLow(free, size uint64) bool {
	return size > 0 && (float64(free) < threshold.WarnFreeShare*float64(size) || free < threshold.WarnFreeBytes)
}

// checkAuditCoverage reports how many days the audit trail will cover, on the node where it covers the fewest, and
// the history that some nodes lack.
func (r *Report) checkAuditCoverage(s *Snapshot) {
	var shortest *apiv1.NodeStatus
	for _, status := range s.Statuses() {
		if status.History != nil && (shortest == nil || status.History.ReachDays < shortest.History.ReachDays) {
			shortest = status
		}
	}
	if shortest != nil {
		detail, next := noun.AuditCoverage(shortest.ID, shortest.History)
		r.addFindings([]noun.Finding{{Check: "history", What: detail, Next: next}})
	}
	r.addFindings(noun.CheckHistory(s.Members))
}

// QueryExposure asks for the cluster's exposure: how many of the seats in use would be lost in a network partition
// (rule S6). It returns nil if the cluster has one site, or doesn't respond.
func (s *Snapshot) QueryExposure(ctx context.Context, c *client.Client) *apiv1.Exposure {
	if len(noun.Sites(s.Members)) < 2 {
		return nil
	}
	request := func(node *client.Client, ctx context.Context) (*client.Answer[apiv1.Exposure], error) {
		return node.Exposure(ctx, client.Stale())
	}
	return queryAnyNode(ctx, c, s.Nodes, request)
}

// CheckExposure reports the seats that would be lost in a network partition, by cause. exposure may be nil.
func (p *Problems) CheckExposure(exposure *apiv1.Exposure) {
	if exposure == nil {
		return
	}
	inUse := exposure.Safe + exposure.NoRideOut + exposure.Away + exposure.Unanchored
	report := func(seats uint64, cause, next string) {
		if seats > 0 {
			p.add(next, "%d of %s in use would be lost if a network partition isolated the user's site: %s",
				seats, humanize.Plural(inUse, "seat"), cause)
		}
	}
	report(exposure.NoRideOut, "the pool has no partition grace period (`ride_out`)", setGraceAdvice)
	report(exposure.Away, "the program renews at another site's node",
		"Check that each site's node is running and is listed in the desktops' connection file. "+
			"Programs then switch to it within 30 minutes.")
	report(exposure.Unanchored, "the lease has no home node",
		"This is normal for a seat that was checked out by hand, with `licet checkout`. "+
			"If you have just set `ride_out` or restored a backup, wait for the next renewal. "+
			"For other programs, see docs/high-availability.md.")
}

// checkSiteNetworks reports the exposure of a cluster whose members are all present. licet finds a program's site by
// its IP address, using one group of networks for each site. So this check also compares the sites that have such a
// group (exposure.Sites) with the sites that have a node (sites).
func (r *Report) checkSiteNetworks(exposure *apiv1.Exposure, sites []string) {
	var problems Problems
	problems.CheckExposure(exposure)
	for _, site := range subtractSites(exposure.Sites, sites) {
		problems.add("Correct the group's name, or install a node at that site.",
			"group %s%s lists networks, but no node responds at site %[2]s; the sites are %s",
			groups.SiteGroupPrefix, site, strings.Join(sites, ", "))
	}
	detail := "no seats are in use"
	caveat := ". To let licet tell which site a program is at, "
	if exposure.Safe > 0 {
		detail = "of " + humanize.Plural(exposure.Safe, "seat") + " in use, none would be lost in a network partition"
		caveat = ", assuming that each program's fastest node is at its own site. To be sure, "
	}
	if unlisted := subtractSites(sites, exposure.Sites); len(unlisted) > 0 {
		detail += caveat + "list the networks of " + strings.Join(unlisted, ", ") +
			": `licet group create " + groups.SiteGroupPrefix + unlisted[0] + " --network NETWORK`"
	}
	r.warnOrOK(partitionCheck, problems, "%s", detail)
}

// subtractSites returns the sites that are not among the others, ignoring case.
func subtractSites(sites, others []string) []string {
	return slices.DeleteFunc(slices.Clone(sites), func(site string) bool {
		return slices.ContainsFunc(others, func(other string) bool { return strings.EqualFold(site, other) })
	})
}

// checkInstances warns of people whom an instance counts twice, under two spellings of a name (rule N1), or under
// their login and their address (rule W1). It reports nothing if the token may not read named users.
func (r *Report) checkInstances(ctx context.Context, c *client.Client) {
	fetch := func(after uint64) (*client.Answer[apiv1.InstanceList], error) {
		return c.Instances(ctx, client.InstancePage{After: after, Limit: pageSize})
	}
	unpack := func(l apiv1.InstanceList) ([]apiv1.Instance, uint64) { return l.Instances, l.Next }
	instances, err := readAll(fetch, unpack)
	r.warnIfUnread("instances", err)
	for _, instance := range instances {
		r.checkDuplicateUsers(ctx, c, instance)
	}
}

func (r *Report) checkDuplicateUsers(ctx context.Context, c *client.Client, instance apiv1.Instance) {
	fetch := func(after string) (*client.Answer[apiv1.AccountList], error) {
		return c.Accounts(ctx, instance.Serial, client.AccountPage{After: after, Limit: pageSize})
	}
	// An error means that the instance keeps its own users, or is gone.
	accounts, _ := readAll(fetch, func(l apiv1.AccountList) ([]apiv1.Account, string) { return l.Accounts, l.Next })
	people := map[string][]string{} // describes the accounts of each person, by the normalised name
	logins := map[string]string{}   // by the address that the same person has too
	for _, a := range accounts {
		key := names.Key(a.Name)
		if other := names.Key(a.SameAs); len(other) > len(key) {
			logins[other], key = a.Name, other
		}
		people[key] = append(people[key], fmt.Sprintf("%s (%s, %s)", a.Name, a.Area, noun.AccountState(a).Code))
	}
	maps.DeleteFunc(people, func(_ string, accounts []string) bool { return len(accounts) == 1 })
	for _, name := range slices.Sorted(maps.Keys(people)) {
		// Each run of the command merges two accounts. A normalised name can be both the old and the new name.
		command := fmt.Sprintf("`licet account rename %d %s %s --merge`",
			instance.Serial, humanize.ShellQuote(cmp.Or(logins[name], name)), humanize.ShellQuote(name))
		if merges := len(people[name]) - 1; merges > 1 {
			command += fmt.Sprintf(" (%d times)", merges)
		}
		r.Warn("names", "Merge them into one named user with one license: "+command+".",
			"instance %d (%s) has %d named users for the same person: %s",
			instance.Serial, instance.Name, len(people[name]), strings.Join(people[name], ", "))
	}
}

// checkRestrictions warns of users whom a pool, or one of its products, both includes and excludes.
func (r *Report) checkRestrictions(pool apiv1.PoolDefinition) {
	r.checkRestriction("pool "+pool.Name, pool.Restriction)
	for _, name := range slices.Sorted(maps.Keys(pool.Products)) {
		r.checkRestriction("product "+name+" of pool "+pool.Name, pool.Products[name].Restriction)
	}
}

func (r *Report) checkRestriction(owner string, restriction *apiv1.Restriction) {
	if restriction == nil {
		return
	}
	excluded := map[string]string{}
	for _, email := range restriction.ExcludeEmails {
		excluded[names.Key(email)] = email
	}
	for _, email := range restriction.IncludeEmails {
		key := names.Key(email)
		if spelling, found := excluded[key]; found {
			r.Warn("names", "Remove one of them with `licet pool edit POOL`. Until then, "+key+" gets no seat.",
				"%s both includes and excludes the same user: %s and %s", owner, email, spelling)
		}
	}
}

// PublicURL returns the cluster's public address (http.public_url), such as a load balancer's, or "".
func (s *Snapshot) PublicURL() (address string) {
	for _, status := range s.Statuses() {
		address = cmp.Or(address, status.PublicURL)
	}
	return address
}

// checkIndirectNodes lists the healthy members that the caller can't query, which is expected with a public address.
func (r *Report) checkIndirectNodes(s *Snapshot) {
	const detail = "the node at %s is healthy, but this command can't query it to check its disk"
	for _, endpoint := range s.IndirectEndpoints {
		hasFullLink := func(m apiv1.Member) bool { return m.HTTP == endpoint && m.Backlog != nil }
		if s.PublicURL() != "" || slices.ContainsFunc(s.Members, hasFullLink) { // the backlog has its own warning
			r.OK("node", detail, endpoint)
			continue
		}
		r.Warn("node", "Behind a load balancer, set http.public_url. Otherwise check the firewall and http.advertise.",
			detail, endpoint)
	}
}

// checkPublicAddress warns if nodes disagree about the public address, or if the nodes behind it are at several sites.
// During a network partition, a lease can be renewed only at one particular node, its home node (rule S2). A client
// that goes through a load balancer can't choose that node.
func (r *Report) checkPublicAddress(s *Snapshot) {
	address := s.PublicURL()
	if address == "" {
		return
	}
	var problems Problems
	for _, status := range s.Statuses() {
		if status.PublicURL != address {
			problems.add("Set the same http.public_url on all nodes, and restart them one at a time.",
				"the public address is %s, but node %s has %s", address, status.ID, cmp.Or(status.PublicURL, "none"))
		}
	}
	// The site of a member that is down may be unknown.
	located := topology.Cluster(s.Members).Where(func(m apiv1.Member) bool { return m.Site != "" })
	if sites := noun.Sites(located); len(sites) > 1 {
		problems.add("If the nodes are in one place, give them the same node.site. If each site must keep working "+
			"by itself, remove http.public_url, and create new connection files.",
			"clients of the public address %s won't keep working through a network partition between the sites %s",
			address, humanize.AbbreviateList(sites))
	}
	r.warnOrOK("address", problems, "new connection files contain the public address %s", address)
}
