package install

import (
	"cmp"
	"net"
	"slices"

	"github.com/licet/licet/config"
)

const gossipPort = "7201"

// chooseGossip opens the gossip port wherever the node port is open, provided that gossip is encrypted. Otherwise
// gossip stays on the loopback address, which is the default.
func (inst *installer) chooseGossip(shared config.Shared) {
	nodeListen := config.HostPort(inst.settings.Get("node.listen")).Host()
	listen := config.HostPort(inst.settings.Get("gossip.listen"))
	if listen == "" {
		if shared.Files["gossip.key_file"] == nil || isLoopback(nodeListen) {
			return
		}
		host := "0.0.0.0"
		if net.ParseIP(nodeListen) != nil {
			host = nodeListen
		}
		listen = config.HostPort(net.JoinHostPort(host, gossipPort))
	}
	host, port, err := net.SplitHostPort(listen.String())
	if err != nil || isLoopback(host) {
		return // loading the configuration reports a wrong address
	}
	// A former configuration may have the default, or an address from before --host.
	advertise := config.HostPort(inst.settings.Get("gossip.advertise"))
	if advertise == "" || isLoopback(advertise.Host()) || inst.hasConfig && inst.IsSet("host") {
		ip := inst.advertisedIP()
		if ip == "" {
			return
		}
		inst.settings["gossip.advertise"] = []string{net.JoinHostPort(ip, port)}
	}
	inst.settings["gossip.listen"] = []string{listen.String()}
}

// advertisedIP returns the address behind node.advertise, because gossip takes no host names. It returns "" if other
// machines can't reach this node.
func (inst *installer) advertisedIP() string {
	host := config.HostPort(inst.settings.Get("node.advertise")).Host()
	if isLoopback(host) {
		return ""
	}
	// The name may not be registered yet, and Debian maps a machine's own name to 127.0.1.1.
	found, _ := net.DefaultResolver.LookupHost(inst.Ctx(), host)
	return cmp.Or(preferIPv4(slices.DeleteFunc(found, isLoopback)), preferIPv4(localAddresses()))
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }
