package health

import (
	"net"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
)

// checkGossip reports the gossip ports that members can't reach. That is never a failure, because licensing
// doesn't depend on gossip.
func (r *Report) checkGossip(members []apiv1.Member) {
	var gossiping []apiv1.Member
	var loopbackOnly []string
	for _, m := range members {
		switch {
		case m.Gossip == nil: // it is down, or runs an older version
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
	var ids []string
	for _, target := range gossiping {
		ids = append(ids, target.ID)
		if callers := blockedCallers(gossiping, target.ID); len(callers) > 0 {
			problems.add("Open the gossip port for TCP and UDP in both directions, and check that gossip.advertise has "+
				"each node's current address. Seats and writes are not affected.",
				"the gossip port of %s, %s, is unreachable from %s",
				target.ID, target.Gossip.Address, strings.Join(callers, ", "))
		}
	}
	r.warnOrOK("gossip", problems, "no gossip port is blocked between %s", strings.Join(ids, ", "))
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
