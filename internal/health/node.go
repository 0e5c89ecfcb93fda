package health

import (
	"cmp"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// The thresholds for warnings about a node. The alerts in deploy/prometheus/alerts.yaml have the same ones.
const (
	// A disk should have both minFreeShare of its size and minFreeBytes free.
	minFreeShare  = 0.1
	minFreeBytes  = 1 << 30
	maxLagEntries = 1000
	// MaxContactAgeMs is the longest time that a healthy follower goes without hearing from the leader.
	MaxContactAgeMs = 2000
)

// checkNodes reports each queried node's own status.
func (r *Report) checkNodes(s *Snapshot) {
	for _, node := range s.Nodes {
		if node.Status == nil {
			r.Fail("node", node.Failure.Next, "%s", node.Failure.Detail)
			continue
		}
		var problems Problems
		problems.checkReadiness(node.Status)
		problems.checkResources(node.Status)
		r.warnOrOK("node", problems, "%s", describeHealthyNode(node.Status))
	}
}

func describeHealthyNode(status *apiv1.NodeStatus) string {
	text := status.ID + " is ready, " + string(status.Role)
	if status.Disk != nil {
		text += ", " + FormatBytes(status.Disk.FreeBytes) + " of disk space left"
	}
	if status.CertificateEnds != nil {
		text += ", its certificate " + FormatExpiry(*status.CertificateEnds)
	}
	return text
}

// checkReadiness reports why a node is not ready to serve requests.
func (p *Problems) checkReadiness(status *apiv1.NodeStatus) {
	switch {
	case status.QuorumLost:
		p.add(RecoverAdvice, "%s is not ready: %s", status.ID, status.NotReady)
	case status.LostData:
		p.add(replaceAdvice(status.ID), "%s is not ready: %s", status.ID, status.NotReady)
	case !hasJoined(status):
		p.add(joinAdvice, "%s is not ready: %s", status.ID, status.NotReady)
	case status.AloneSeconds > 0:
		isolatedFor := time.Duration(status.AloneSeconds) * time.Second //nolint:gosec // G115: seconds since a start
		p.add("Repair the network between the nodes, or start the others. "+
			"If they are gone for good, use `licet cluster recover`.",
			"%s has been isolated for %s, and grants no new seats except standby seats: %s",
			status.ID, humanize.FormatElapsed(isolatedFor), status.NotReady)
	case !status.Ready:
		p.add("Wait a moment, then check its log.",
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

// checkResources reports a node that is slow, is short of disk space, or has a certificate that expires soon.
func (p *Problems) checkResources(status *apiv1.NodeStatus) {
	if behind := UnappliedEntries(status.Consensus); behind > maxLagEntries {
		p.add("If the node has just started, wait. Otherwise check its CPU and its disk.",
			"%s has %d committed entries still to apply", status.ID, behind)
	}
	if ms := status.Consensus.LastContactMs; ms != nil && *ms > MaxContactAgeMs && status.Leader != "" {
		p.add("Check the network between the node and the leader.",
			"%s last heard from the leader %s ago",
			status.ID, humanize.FormatDuration(time.Duration(*ms)*time.Millisecond))
	}
	overHalfFull := 2*status.Queue.Waiting > status.Queue.Limit
	if status.Queue.Limit > 0 && overHalfFull {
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
	if expiry == nil || time.Until(*expiry) >= noun.CertificateWarningPeriod {
		return
	}
	// The status doesn't say who issued a certificate, so the next step covers both cases.
	p.add("If the node issues this certificate itself (tls.ca_key), its CA is expiring: replace the CA, as "+
		"described in docs/tls.md. Otherwise issue a new certificate, replace the file and send the node SIGHUP.",
		"%s %s", certificate, FormatExpiry(*expiry))
}

// IsSpaceLow reports whether a disk needs a warning. Both numbers are in bytes.
func IsSpaceLow(free, size uint64) bool {
	return size > 0 && (float64(free) < minFreeShare*float64(size) || free < minFreeBytes)
}

// checkAuditCoverage reports how many days the audit trail will cover, on the node where it covers the fewest.
func (r *Report) checkAuditCoverage(s *Snapshot) {
	var shortest *apiv1.NodeStatus
	for _, status := range s.Statuses() {
		if status.History == nil {
			continue
		}
		if shortest == nil || status.History.ReachDays < shortest.History.ReachDays {
			shortest = status
		}
	}
	if shortest == nil {
		return
	}
	if detail, next := noun.AuditCoverage(shortest.ID, shortest.History); next != "" {
		r.Warn("history", next, "%s", detail)
	} else {
		r.OK("history", "%s", detail)
	}
}
