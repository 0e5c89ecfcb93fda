package health

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health/topology"
)

// From where on something is worth a word. The alerts of deploy/prometheus/alerts.yaml have the same bounds.
const (
	// lowShare and lowBytes are the least space, of the whole and in bytes, that a disk should have.
	lowShare, lowBytes = 0.1, 1 << 30
	// clockShare is the part of the allowed difference from which on clocks are worth a look.
	clockShare = 5
	// ContactLate is how long ago a follower that is well has heard of its leader at most, in milliseconds.
	ContactLate = 2000
)

// vitals reports what is wrong with a node by its own account.
func (f *diagnosis) vitals(v *apiv1.NodeStatus, now time.Time) {
	if behind := v.Consensus.CommitIndex - min(v.Consensus.CommitIndex, v.Consensus.AppliedIndex); behind > lag {
		f.add("If the node has just started, wait. Otherwise check its CPU and its disk.",
			"%s has %d committed entries still to apply", v.ID, behind)
	}
	if ms := v.Consensus.LastContactMs; ms != nil && *ms > ContactLate && v.Leader != "" {
		f.add("Check the network between the node and the leader.",
			"%s last heard from the leader %s ago", v.ID, noun.Span(time.Duration(*ms)*time.Millisecond))
	}
	if v.Queue.Limit > 0 && 2*v.Queue.Waiting > v.Queue.Limit {
		f.add("Find out who is sending so many writes, and run `licet doctor` to see "+
			"whether the disks or the network are slow.",
			"%s has %d writes waiting (the limit is %d)", v.ID, v.Queue.Waiting, v.Queue.Limit)
	}
	if v.Disk != nil && spaceLow(v.Disk.FreeBytes, v.Disk.SizeBytes) {
		f.add("Free some space on the disk of node.data_dir, or enlarge it: a node with a full disk stops.",
			"%s has only %s of disk space left (%s)", v.ID, amountOf(v.Disk.FreeBytes), shareOf(v.Disk))
	}
	for _, c := range []struct {
		name string
		ends *time.Time
	}{{"node certificate", v.CertificateEnds}, {"API or console certificate", v.HTTPCertificateEnds}} {
		if c.ends != nil && c.ends.Sub(now) < noun.CertificateSoon {
			// The status doesn't say who issued a certificate, so the next step covers both cases.
			f.add("If the node issues this certificate itself (tls.ca_key), its CA is expiring: replace the CA, as "+
				"described in docs/tls.md. Otherwise issue a new certificate, replace the file and send the node SIGHUP.",
				"%s's %s %s", v.ID, c.name, ending(*c.ends, now))
		}
	}
}

// usualSkew is the default of limits.max_clock_skew, in milliseconds: members do not say their own.
const usualSkew = 5000

// allowedSkew is by how much clocks may differ, in milliseconds, as a node says.
func allowedSkew(nodes []Asked) int64 {
	for _, x := range nodes {
		if x.Value != nil && x.Value.Clock != nil {
			return x.Value.Clock.LimitMs
		}
	}
	return usualSkew
}

// clocks reports members whose clocks are apart from that of the node that was asked, where limit is allowed.
func (f *diagnosis) clocks(limit int64, members []apiv1.Member) {
	for _, m := range members {
		if m.ClockOffsetMs == nil {
			continue
		}
		if offset := *m.ClockOffsetMs; max(offset, -offset) > limit/clockShare {
			f.add("Check the time service on both machines (`chronyc tracking`).",
				"%s's clock differs by %s from the clock of the queried node; the limit is %s", m.ID,
				noun.Offset(offset), noun.Span(time.Duration(limit)*time.Millisecond))
		}
	}
}

// clusterTime reports a cluster whose time is not that of its nodes, once for all of them.
func (f *diagnosis) clusterTime(nodes []Asked) {
	for _, x := range nodes {
		if x.Value != nil && x.Value.TimeAheadMs != 0 {
			what, next := noun.WrongTime(x.Value.TimeAheadMs)
			f.add(next, "%s", what)
			return
		}
	}
}

// quorum reports how many voters may still fail.
func (f *diagnosis) quorum(members topology.Cluster) {
	voters := len(members.Voters())
	healthy := len(members.Voters().Healthy())
	needed := voters/2 + 1
	switch weak := members.WeakPoint(); {
	case voters < 3:
	case weak != nil:
		f.add("Repair the links before you stop any node.",
			"%d voters are healthy, but because of broken links the cluster would lose its quorum without %s",
			healthy, strings.Join(weak, " and "))
	case healthy < needed:
		f.add("Start nodes, or repair the network between them.",
			"%d of %d voters are healthy; writes need a quorum of %d", healthy, voters, needed)
	case healthy == needed && healthy < voters:
		f.add("Start the missing nodes, or restore the network connection to them, before you change anything else.",
			"%d of %d voters are healthy: if one more fails, the cluster loses its quorum and can't accept writes",
			healthy, voters)
	}
}

func spaceLow(free, size uint64) bool {
	return size > 0 && (float64(free) < lowShare*float64(size) || free < lowBytes)
}

func shareOf(d *apiv1.DiskSpace) string {
	if d.SizeBytes == 0 {
		return ""
	}
	return fmt.Sprintf("%.0f %%", math.Floor(100*float64(d.FreeBytes)/float64(d.SizeBytes)))
}

// amountOf is a number of bytes for people.
func amountOf(bytes uint64) string {
	for _, unit := range []struct {
		size uint64
		name string
	}{{1 << 40, "TiB"}, {1 << 30, "GiB"}, {1 << 20, "MiB"}, {1 << 10, "KiB"}} {
		if bytes >= unit.size {
			return fmt.Sprintf("%.1f %s", float64(bytes)/float64(unit.size), unit.name)
		}
	}
	return fmt.Sprintf("%d B", bytes)
}

func ending(ends, now time.Time) string {
	if left := ends.Sub(now); left > 0 {
		return "expires in " + noun.Span(left)
	}
	return "expired " + noun.Span(now.Sub(ends)) + " ago"
}
