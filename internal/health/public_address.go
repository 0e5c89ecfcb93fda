package health

import (
	"cmp"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health/topology"
	"github.com/licet/licet/internal/humanize"
)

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
		if s.PublicURL() != "" {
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
