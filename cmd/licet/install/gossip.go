package install

import (
	"cmp"
	"net"
	"slices"

	"github.com/licet/licet/config"
)

const gossipPort = "7201"

// chooseGossipAddresses sets the addresses for gossip, the protocol with which nodes discover each other. If gossip is
// encrypted, it listens on the same interfaces as the node port. Otherwise it stays on the loopback address, which is
// the default.
func (inst *installer) chooseGossipAddresses(shared config.Shared) {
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
	// Keep the advertised address of an existing configuration, unless it is the loopback default or --host overrides
	// it.
	advertise := config.HostPort(inst.settings.Get("gossip.advertise"))
	hostOverridden := inst.hasConfig && inst.IsSet("host")
	if advertise == "" || isLoopback(advertise.Host()) || hostOverridden {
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
	// Fall back to a local address, because the name may not be in DNS yet, or may resolve to 127.0.1.1 as on Debian.
	found, _ := net.DefaultResolver.LookupHost(inst.Ctx(), host)
	return cmp.Or(preferIPv4(slices.DeleteFunc(found, isLoopback)), preferIPv4(localAddresses()))
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }
