package groups

import (
	"net/netip"
	"strings"
)

// SiteGroupPrefix is the prefix of the name of a group that lists the networks of a site (rule S6).
const SiteGroupPrefix = "site-"

// SiteNetworks yields the sites that have networks, by name.
func (t *Tables) SiteNetworks(yield func(site string, networks []string) bool) {
	t.GroupTable.Rows.Ascend(SiteGroupPrefix, func(name string, group *Group) bool {
		site, isSiteGroup := strings.CutPrefix(name, SiteGroupPrefix)
		if !isSiteGroup {
			return false // the groups are sorted by name, so no more sites follow
		}
		networks := group.Who().Networks
		return len(networks) == 0 || yield(site, networks)
	})
}

// SiteOf returns the site with the narrowest network that contains an IP address, or "" (rule S6). It calls address
// only if some site has networks.
func (t *Tables) SiteOf(address func() netip.Addr) (found string) {
	longestPrefix := -1
	for site, networks := range t.SiteNetworks {
		ip := address()
		for _, text := range networks {
			if network, _ := ParseNetwork(text); network.Contains(ip) && network.Bits() > longestPrefix {
				found = site
				longestPrefix = network.Bits()
			}
		}
	}
	return found
}
