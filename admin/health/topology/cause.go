package topology

import (
	"fmt"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

const dialFails, handshakeStalls = "dial_fails", "handshake_stalls"

const mtuAdvice = "Run `ping -M do -s 1472` between each pair of nodes, because the fault may be at the other end. " +
	"If only smaller pings get through, lower the MTU, or turn on MSS clamping in the VPN."

// Causes explains why members are unhealthy, where the cluster knows it.
func (c Cluster) Causes() (findings []noun.Finding) {
	for _, m := range c {
		if m.Cause != "" {
			what, next := describeCause(m)
			findings = append(findings, noun.Finding{Check: "members", What: "member " + m.ID + " " + what, Next: next})
		}
	}
	return findings
}

func describeCause(m apiv1.Member) (what, next string) {
	delay := humanize.FormatDuration(time.Duration(m.DelayMs) * time.Millisecond)
	switch m.Cause {
	case "slow_disk":
		return "has a slow disk: a write takes " + delay,
			"Check the load on its storage (`iostat -x 1`), or move node.data_dir to a faster disk."
	case "starved":
		return "is starved of processor time: it waits " + delay + " to run",
			"Check its machine's load, swapping and steal time (`vmstat 1`), and any CPU limit of the service."
	case "stalled":
		return "is running, but has finished no write for " + delay,
			"Check its log and its disks. If this lasts, stop it with SIGQUIT, which logs what it waits for, " +
				"and start it again."
	case dialFails:
		return "responds on old connections, but new ones fail", "Check the firewalls and DNS for " + m.Address + "."
	case handshakeStalls:
		what = "accepts connections, but the TLS handshake times out: a link to it probably drops large packets"
		if m.Index == nil {
			return what + ", or its process is frozen", mtuAdvice + " If all get through, restart the node."
		}
		return what, mtuAdvice
	}
	return "is unhealthy: " + m.Cause, "Check its log."
}

// failedConnections warns of links that work only as long as their old connections last.
func (c Cluster) failedConnections() (findings []noun.Finding) {
	for _, from := range c {
		for _, to := range c {
			if connectionFailure(from, to) == "" || isUnreachable(from, to) {
				continue
			}

			why, next := describeConnectionFailure(from, to)
			what := fmt.Sprintf("node %s reaches node %s only on an old connection, and an election needs a new one: %s",
				from.ID, to.ID, why)
			findings = append(findings, noun.Finding{Check: "links", What: what, Next: next})
		}
	}
	return findings
}

func describeConnectionFailure(from, to apiv1.Member) (why, next string) {
	rejects := func(judge, holder apiv1.Member) (string, string) {
		return judge.ID + " rejects the certificate of " + holder.ID,
			"Run `licet doctor` on both machines to check their certificates and clocks. " +
				"Renew an expired certificate before you restart any node."
	}
	switch connectionFailure(from, to) {
	case "own_certificate":
		return rejects(to, from)
	case "peer_certificate":
		return rejects(from, to)
	case handshakeStalls:
		return "the TLS handshake times out, so the link probably drops large packets", mtuAdvice
	}
	return "it can't connect to " + to.Address,
		fmt.Sprintf("Allow new TCP connections from %s to %s in each firewall between them, and check the address in "+
			"DNS. Don't restart a node until then.", from.ID, to.Address)
}

// NameFindings warns of members that can't resolve the host names of others.
func (c Cluster) NameFindings() (findings []noun.Finding) {
	for _, m := range c {
		if m.Links != nil && len(m.Links.Unresolved) > 0 {
			names := humanize.AbbreviateList(m.Links.Unresolved)
			findings = append(findings, noun.Finding{
				Check: "links",
				What:  fmt.Sprintf("node %s can't look up %s in DNS", m.ID, names),
				Next:  "Check its DNS servers and their records. Until then, it uses the IP addresses that it remembers.",
			})
		}
	}
	return findings
}
