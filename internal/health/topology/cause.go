package topology

import (
	"fmt"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

const dialFails, handshakeStalls = "dial_fails", "handshake_stalls"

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
	case dialFails:
		return "responds on old connections, but new ones fail", "Check the firewalls and DNS for " + m.Address + "."
	case handshakeStalls:
		what = "accepts connections, but the TLS handshake times out: a link to it probably drops large packets"
		next = "Run `ping -M do -s 1472` between each pair of nodes, because the fault may be at the other end. " +
			"If only smaller pings get through, lower the MTU, or turn on MSS clamping in the VPN."
		if m.Index == nil {
			return what + ", or its process is frozen", next + " If all get through, restart the node."
		}
		return what, next
	}
	return "is unhealthy: " + m.Cause, "Check its log."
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
