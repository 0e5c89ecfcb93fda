package topology

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/system/roundtrip"
)

const (
	// warnPercent is the share of the longest supported round trip above which a link gets a warning.
	warnPercent = 85
	// Another leader is recommended if it saves at least minSaving, and a fifth of a write's time.
	minSaving = 50 * time.Millisecond
	// slowKbits is half of the slowest supported link, which also carries other traffic.
	slowKbits = 500
	// heartbeatKbits is more than a member receives without making any progress.
	heartbeatKbits = 32
	// settledMs is how long a backlog is measured before the link is blamed. Replication takes a while to resume.
	settledMs = 30_000
)

// SpeedFindings warns of long links and of members that are behind, and may recommend a site for the leader.
func (c Cluster) SpeedFindings() []noun.Finding {
	findings := c.LongLinks()
	for _, m := range c {
		if m.Backlog != nil && m.Cause == "" {
			findings = append(findings, describeBacklog(m.ID, m.Backlog))
		}
	}
	return append(findings, c.recommendLeader()...)
}

// roundTrip returns the shorter of the round trips that two members have measured to each other, or 0 if neither has.
func roundTrip(a, b apiv1.Member) time.Duration {
	there := cmp.Or(a.Links, new(apiv1.MemberLinks)).RoundTripsMs[b.ID]
	back := cmp.Or(b.Links, new(apiv1.MemberLinks)).RoundTripsMs[a.ID]
	return time.Duration(cmp.Or(min(there, back), there, back)) * time.Millisecond
}

// longestLink returns the longest round trip from these members to the others, and its ends.
func (c Cluster) longestLink(others Cluster) (longest time.Duration, ends string) {
	for _, a := range c {
		for _, b := range others {
			if d := roundTrip(a, b); d > longest {
				longest, ends = d, a.ID+" and "+b.ID
			}
		}
	}
	return longest, ends
}

// DescribeLink returns the state of the link between two sites, with its round trip if it works.
func (c Cluster) DescribeLink(site, other string) string {
	state := c.LinkState(site, other)
	if d, _ := c.AtSite(site).longestLink(c.AtSite(other)); d > 0 && state == "working" {
		return state + " (" + humanize.FormatDuration(d) + ")"
	}
	return state
}

func (c Cluster) roundTripFindings() []noun.Finding {
	var links []string
	sites := noun.Sites(c)
	for i, site := range sites {
		for _, other := range sites[i+1:] {
			if d, _ := c.AtSite(site).longestLink(c.AtSite(other)); d > 0 {
				links = append(links, site+" to "+other+" "+humanize.FormatDuration(d))
			}
		}
	}
	if links == nil {
		return nil
	}
	return []noun.Finding{{Check: "latency", What: "round trips: " + strings.Join(links, ", ")}}
}

// LongLinks warns if the longest round trip is near or above what the shortest heartbeat timeout allows.
func (c Cluster) LongLinks() []noun.Finding {
	known := c.Where(func(m apiv1.Member) bool { return m.HeartbeatTimeoutMs > 0 })
	if len(known) == 0 {
		return nil
	}
	strictest := slices.MinFunc(known, func(a, b apiv1.Member) int {
		return cmp.Compare(a.HeartbeatTimeoutMs, b.HeartbeatTimeoutMs)
	})
	timeout := time.Duration(strictest.HeartbeatTimeoutMs) * time.Millisecond
	threshold := func(timeout time.Duration) time.Duration { return roundtrip.Longest(timeout) * warnPercent / 100 }
	longest, ends := c.longestLink(c)
	if longest <= threshold(timeout) {
		return nil
	}
	return []noun.Finding{{
		Check: "latency",
		What: fmt.Sprintf("the round trip between %s is %s, and raft.heartbeat_timeout (%s on %s) allows at most %s",
			ends, humanize.FormatDuration(longest), timeout, strictest.ID,
			humanize.FormatDuration(roundtrip.Longest(timeout))),
		Next: fmt.Sprintf("Unless the link is only overloaded, set raft.heartbeat_timeout to %ds on all nodes, "+
			"remove any raft.election_timeout, and restart them one at a time.", longest/threshold(time.Second)+1),
	}}
}

func describeBacklog(id string, b *apiv1.MemberBacklog) noun.Finding {
	kbits := func(bytes int64) int64 { return 8 * bytes / max(b.MeasuredMs, 1) }
	trend := "gaining"
	next := "Check the bandwidth and packet loss of its link to the leader, and then its disk and its log. " +
		"The link needs at least 1 Mbit/s, and more than the leader writes."
	switch gaining := kbits(b.ReceivedBytes-b.WrittenBytes) > heartbeatKbits; {
	case !gaining && b.MeasuredMs < settledMs:
		trend, next = "not gaining yet", "Check again in 30 seconds: a transfer takes a while to start."
	case !gaining:
		trend = "not gaining"
	case b.MeasuredMs >= settledMs && kbits(b.ReceivedBytes) < slowKbits:
		trend = "gaining slowly"
	default:
		next = "Let it catch up before you stop any node."
	}
	what := fmt.Sprintf("node %s is %d %s behind the leader, and is %s: "+
		"in the last %d s, it received %d kbit/s while the leader wrote %d kbit/s",
		id, b.Entries, humanize.PluralWord(b.Entries, "entry", "entries"), trend,
		b.MeasuredMs/1000, kbits(b.ReceivedBytes), kbits(b.WrittenBytes))
	return noun.Finding{Check: "replicas", What: what, Next: next}
}

// recommendLeader names a site at which the leader would make writes much faster. That is no warning, and it yields to
// an operator's choice, because licet doesn't know here which sites send the most requests.
func (c Cluster) recommendLeader() []noun.Finding {
	leaders := c.Voters().Where(func(m apiv1.Member) bool { return m.Leader && m.PreferredSites == nil })
	isUnsettled := func(a apiv1.Member) bool {
		isUnmeasured := func(b apiv1.Member) bool { return a.ID != b.ID && roundTrip(a, b) == 0 }
		return !a.Healthy || a.Backlog != nil || slices.ContainsFunc(c, isUnmeasured)
	}
	if len(leaders) == 0 || slices.ContainsFunc(c, isUnsettled) || c.BrokenLinks() != nil {
		return nil
	}
	best := slices.MinFunc(c.Voters(), func(a, b apiv1.Member) int {
		return cmp.Compare(c.meanWriteTime(a), c.meanWriteTime(b))
	})
	now, then := c.meanWriteTime(leaders[0]), c.meanWriteTime(best)
	if now-then < max(minSaving, now/5) || best.Site == leaders[0].Site {
		return nil
	}
	what := fmt.Sprintf("with the leader at %s instead of %s, a write would take %s instead of %s, averaged over the "+
		"sites; to move it there, set cluster.preferred_sites to [%[1]s] on all nodes, and reload them",
		best.Site, leaders[0].Site, humanize.FormatDuration(then), humanize.FormatDuration(now))
	return []noun.Finding{{Check: "leader", What: what}}
}

// meanWriteTime returns the time that a write spends on its way to this leader, and from there to a quorum.
func (c Cluster) meanWriteTime(leader apiv1.Member) time.Duration {
	var toVoters []time.Duration
	for _, voter := range c.Voters() {
		toVoters = append(toVoters, roundTrip(leader, voter))
	}
	slices.Sort(toVoters)
	var fromSites time.Duration
	sites := noun.Sites(c)
	for _, site := range sites {
		d, _ := c.AtSite(site).longestLink(Cluster{leader})
		fromSites += d
	}
	return toVoters[c.quorumSize()-1] + fromSites/time.Duration(len(sites))
}
