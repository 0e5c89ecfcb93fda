package install

import (
	"cmp"
	"net"
	"os"
	"slices"
	"strings"

	"github.com/licet/licet/config"
)

// This file chooses the addresses on which a new node listens, and those that it advertises to other nodes and clients.

// chooseAddresses sets the listen and advertise addresses of the node port and of the API.
func (inst *installer) chooseAddresses() error {
	host, err := inst.chooseAdvertisedHost()
	if err != nil {
		return err
	}
	if net.ParseIP(host) == nil && strings.ContainsAny(host, ":/ ") {
		return inst.Usagef("--host: %.80q is not a host name or an IP address; "+
			"to change a port, use --set node.listen=:PORT or http.listen=:PORT", host)
	}
	scheme := "https://"
	if inst.settings.Get("http.insecure") == "true" {
		scheme = "http://"
	}
	const noScheme = ""
	inst.setAddresses("node", noScheme, host, defaultNodeListenPort)
	inst.setAddresses("http", scheme, host, defaultHTTPListenPort)
	return nil
}

// chooseAdvertisedHost returns the name or address at which others reach this machine: the one from --host, from the
// settings, or from the machine itself.
func (inst *installer) chooseAdvertisedHost() (string, error) {
	if host := strings.Trim(inst.String("host"), "[]"); host != "" { // an IPv6 address may come in brackets
		return host, nil
	}
	if advertised := inst.settings.Get("node.advertise"); advertised != "" {
		if host := config.HostPort(advertised).Host(); host != "" {
			return host, nil
		}
	}
	return inst.detectHost()
}

// setAddresses completes the listen and advertise settings in one section of the configuration. For example, the listen
// address ":7001" becomes "0.0.0.0:7001", and is advertised as "https://HOST:7001". An existing advertise address
// stays, unless --host overrides an earlier configuration.
func (inst *installer) setAddresses(section, scheme, host, defaultPort string) {
	listenKey := section + ".listen"
	listenHost, port, err := net.SplitHostPort(inst.settings.Get(listenKey))
	if err == nil {
		inst.settings[listenKey] = []string{net.JoinHostPort(cmp.Or(listenHost, "0.0.0.0"), port)}
	} else {
		port = defaultPort
	}
	advertiseKey := section + ".advertise"
	hostOverridden := inst.hasConfig && inst.IsSet("host")
	if inst.settings.Get(advertiseKey) == "" || hostOverridden {
		inst.settings[advertiseKey] = []string{scheme + net.JoinHostPort(host, port)}
	}
}

// detectHost returns the machine's fully qualified name if that resolves to one of its addresses, because names
// change less often. Otherwise it returns an address, preferably IPv4.
func (inst *installer) detectHost() (string, error) {
	addresses := localAddresses()
	if len(addresses) == 0 {
		return "", inst.Usagef("this machine has no address that other machines could reach; specify one with --host")
	}
	if name, err := os.Hostname(); err == nil && strings.Contains(name, ".") {
		found, _ := net.DefaultResolver.LookupHost(inst.Ctx(), name) // after an error, an IP address is used
		if slices.ContainsFunc(found, func(ip string) bool { return slices.Contains(addresses, ip) }) {
			return strings.ToLower(name), nil
		}
	}
	return preferIPv4(addresses), nil
}

// localAddresses returns the addresses at which other machines could reach this one.
func localAddresses() (addresses []string) {
	all, _ := net.InterfaceAddrs() // callers handle a machine without any
	for _, a := range all {
		if network, ok := a.(*net.IPNet); ok && network.IP.IsGlobalUnicast() {
			addresses = append(addresses, network.IP.String())
		}
	}
	return addresses
}

// preferIPv4 returns the first IPv4 address, or else the first address, or "".
func preferIPv4(addresses []string) string {
	if len(addresses) == 0 {
		return ""
	}
	for _, ip := range addresses {
		if !strings.Contains(ip, ":") {
			return ip
		}
	}
	return addresses[0]
}
