package core

import (
	"slices"
	"sync"

	"github.com/licet/licet/cluster/internal/peers"
)

// addressOverrides holds the real addresses of members that are no longer at their address in
// Raft's configuration. Only a leader can update that configuration, so if all members have moved,
// they need these overrides to elect one. It is safe for concurrent use.
type addressOverrides struct {
	mu   sync.Mutex
	byID map[string]addressOverride
}

// addressOverride redirects from one address to another. It applies while Raft's configuration
// still lists the member at from.
type addressOverride struct{ from, to string }

// ResolvePeer returns the address to dial, after any override, and the id of the member expected there,
// if known.
func (c *Core) ResolvePeer(address string) peers.Peer {
	id := c.nodeAt(address)
	c.overrides.mu.Lock()
	defer c.overrides.mu.Unlock()
	if override, ok := c.overrides.byID[id]; ok && override.from == address {
		address = override.to
	}
	return peers.Peer{Address: address, ID: id}
}

// UpdateAddressOverrides rebuilds the overrides from probe replies. A member gets one if it answered only
// at another address than its configured one.
func (c *Core) UpdateAddressOverrides(probes []peers.ProbeResult) {
	overrides := map[string]addressOverride{}
	for _, m := range c.RaftServers() {
		id := string(m.ID)
		from, admission := SplitAdmission(m.Address)
		currentAddress := c.ResolvePeer(from).Address
		to := ""
		for _, probe := range probes {
			if probe.Reply.Node != id || probe.Reply.Admission != admission {
				continue
			}
			// If the member answered at several addresses, prefer the one that is already in use.
			if to == "" || probe.DialledAddress == currentAddress {
				to = probe.DialledAddress
			}
		}
		if to != "" && to != from {
			overrides[id] = addressOverride{from, to}
		}
	}
	c.overrides.mu.Lock()
	defer c.overrides.mu.Unlock()
	c.overrides.byID = overrides
}

// ChangeAddressOverride changes a member's override, if it has one.
func (c *Core) ChangeAddressOverride(id, from, to string) {
	c.overrides.mu.Lock()
	defer c.overrides.mu.Unlock()
	if _, ok := c.overrides.byID[id]; ok {
		c.overrides.byID[id] = addressOverride{from, to}
	}
}

// WithoutOwnAddress sorts addresses in place, and returns them without duplicates and without this node's own.
func (c *Core) WithoutOwnAddress(addresses []string) []string {
	slices.Sort(addresses)
	return slices.DeleteFunc(slices.Compact(addresses), func(a string) bool { return a == c.Options.Advertise })
}

// MemberPeers returns the peer at which each member is reached.
func (c *Core) MemberPeers() map[peers.Peer]bool {
	peers := map[peers.Peer]bool{}
	for _, m := range c.Members() {
		peers[c.ResolvePeer(string(m.Address))] = true
	}
	return peers
}
