// Package fitness decides whether a member is healthy, by what Raft experiences: whether the leader can dial it and
// is heard by it, and how long it waits for its disk and for a processor. Every change of members or leadership, and
// the list of members, asks Judge.
package fitness

import (
	"time"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/links"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/threshold"
)

// Cause is why a member is unhealthy. The API has the same values.
type Cause string

// The causes.
const (
	SlowDisk        Cause = "slow_disk"
	Starved         Cause = "starved"
	Stalled         Cause = "stalled"
	DialFails       Cause = "dial_fails"
	HandshakeStalls Cause = "handshake_stalls"
)

// Health is the result of Judge.
type Health struct {
	Healthy bool
	// Cause is empty if it is unknown, as for a member that is down.
	Cause Cause
	// Delay is the member's last long wait, for SlowDisk, Starved and Stalled.
	Delay time.Duration
}

// Describe words the Cause for a sentence that begins with the member's name.
func (h Health) Describe() string {
	switch h.Cause {
	case SlowDisk:
		return "has a slow disk (a write takes " + humanize.FormatDuration(h.Delay) + ")"
	case Starved:
		return "is starved of processor time (it waits " + humanize.FormatDuration(h.Delay) + " to run)"
	case Stalled:
		return "has finished no write for " + humanize.FormatDuration(h.Delay)
	case DialFails:
		return "accepts no new connections from the leader"
	case HandshakeStalls:
		return "doesn't complete the leader's TLS handshakes"
	}
	return "is unhealthy (" + string(h.Cause) + ")"
}

// Observer is what a node knows when it judges a member.
type Observer struct {
	// Dialler is the node whose dials count: the leader, or without one, this node.
	ID, Dialler      string
	Links            links.Rows
	HeartbeatTimeout time.Duration
}

// Judge returns a member's health. reply is nil if the member has not answered the latest probe.
func (o Observer) Judge(id string, reply *clusterpb.ProbeReply) Health {
	if health := OfDelays(reply.GetDelays()); !health.Healthy {
		return health
	}

	hearsLeader := reply != nil && reply.ContactMs >= 0 &&
		reply.ContactMs < threshold.SilenceFor(o.HeartbeatTimeout).Milliseconds()
	stalled, dialFailed := o.Links[o.Dialler].GetFailedDials()[id]
	switch {
	case hearsLeader, reply.GetLeads():
		return Health{Healthy: !reply.Differs}
	case o.Links.IsBroken(o.ID, id) && o.Links[id].GetHealthy(): // only the observer's own link is broken
		return Health{Healthy: true}
	case stalled:
		return Health{Cause: HandshakeStalls}
	case dialFailed && reply != nil && o.Links.Reaches(o.Dialler, id): // probes still have an old connection
		return Health{Cause: DialFails}
	}
	return Health{}
}

// OfDelays is the part of Judge that a node can answer about itself.
func OfDelays(d *clusterpb.Delays) Health {
	switch {
	case d.GetProcessorMs() > 0: // this makes writes slow too
		return Health{Cause: Starved, Delay: time.Duration(d.ProcessorMs) * time.Millisecond}
	case d.GetDiskMs() > 0:
		return Health{Cause: SlowDisk, Delay: time.Duration(d.DiskMs) * time.Millisecond}
	case d.GetStalledMs() > 0:
		return Health{Cause: Stalled, Delay: time.Duration(d.StalledMs) * time.Millisecond}
	}
	return Health{Healthy: true}
}
