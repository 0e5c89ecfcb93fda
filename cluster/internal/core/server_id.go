package core

import (
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/failure"
	"github.com/licet/licet/cluster/internal/peers"
)

// A node id can be reused, for example after a disk is replaced or a group of machines shrinks and grows again.
// Raft must never mistake the new node for the old one, because it lacks that node's votes and entries. So each
// time a node is added, it gets a new, higher admission number, and Raft's configuration appends it to the member's
// address: 10.0.0.1:7101#1234. The nodes that created the cluster have no number. A node saves its own number on
// disk. When it connects, it sends both the number that it expects and its own.

// RaftIDAndAddress returns a member's id and address in the form of Raft's configuration.
func RaftIDAndAddress(node, address string, admission uint64) (raft.ServerID, raft.ServerAddress) {
	if admission != 0 {
		address += "#" + strconv.FormatUint(admission, 10)
	}
	return raft.ServerID(node), raft.ServerAddress(address)
}

// SplitAdmission splits an address from Raft's configuration into the plain address and the admission number.
func SplitAdmission(a raft.ServerAddress) (address string, admission uint64) {
	address, number, _ := strings.Cut(string(a), "#")
	admission, _ = strconv.ParseUint(number, 10, 64)
	return address, admission
}

// WithoutAdmissions returns a copy of servers with plain addresses.
func WithoutAdmissions(servers []raft.Server) []raft.Server {
	servers = slices.Clone(servers)
	for i, m := range servers {
		address, _ := SplitAdmission(m.Address)
		servers[i].Address = raft.ServerAddress(address)
	}
	return servers
}

// RaftServers returns Raft's latest configuration, including admission numbers, or nil before Raft has started.
func (c *Core) RaftServers() []raft.Server {
	r := c.RunningRaft.Load()
	if r == nil {
		return nil
	}
	future := r.GetConfiguration()
	if future.Error() != nil {
		return nil
	}
	return future.Configuration().Servers
}

// Members is like RaftServers, with plain addresses. The caller may change the result.
func (c *Core) Members() []raft.Server { return WithoutAdmissions(c.RaftServers()) }

// OtherMembers is like Members, without this node.
func (c *Core) OtherMembers() []raft.Server {
	return slices.DeleteFunc(c.Members(), func(m raft.Server) bool { return string(m.ID) == c.Options.ID })
}

// Voters is like Members, without those that don't vote.
func (c *Core) Voters() []raft.Server {
	return slices.DeleteFunc(c.Members(), func(m raft.Server) bool { return m.Suffrage != raft.Voter })
}

// IDs returns the ids of servers.
func IDs(servers []raft.Server) (ids []string) {
	for _, m := range servers {
		ids = append(ids, string(m.ID))
	}
	return ids
}

// Addresses returns the addresses of servers.
func Addresses(servers []raft.Server) (addresses []string) {
	for _, m := range servers {
		addresses = append(addresses, string(m.Address))
	}
	return addresses
}

// FindMember looks up a member by id.
func (c *Core) FindMember(id string) (raft.Server, bool) {
	for _, m := range c.Members() {
		if string(m.ID) == id {
			return m, true
		}
	}
	return raft.Server{}, false
}

// FindVoter looks up a member by id, and returns an error unless it is a voter.
func (c *Core) FindVoter(id string) (raft.Server, *failure.Error) {
	m, isMember := c.FindMember(id)
	switch {
	case !isMember:
		return m, failure.Errorf(failure.MemberNotFound, "No member has the id %q.", id)
	case m.Suffrage != raft.Voter:
		return m, failure.Errorf(failure.MemberRefused, "Node %s is not a voter.", id)
	}
	return m, nil
}

// IsSelf reports whether a member of Raft's configuration is this very node, and not another one with its id.
func (c *Core) IsSelf(m raft.Server) bool {
	_, admission := SplitAdmission(m.Address)
	return string(m.ID) == c.Options.ID && admission == c.Identity.Admission()
}

// AdmissionOf returns a member's admission number, or 0 for a founder or a non-member.
func (c *Core) AdmissionOf(node string) uint64 {
	for _, m := range c.RaftServers() {
		if string(m.ID) == node {
			_, admission := SplitAdmission(m.Address)
			return admission
		}
	}
	return 0
}

// nodeAt returns the id of the member at an address, or "". Connections check this id, so that no
// other node is mistaken for the member.
func (c *Core) nodeAt(address string) string {
	for _, m := range c.Members() {
		if string(m.Address) == address {
			return string(m.ID)
		}
	}
	return ""
}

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

// ResolvePeer returns the address to dial, after any override, and the id of the member expected there, if known.
func (c *Core) ResolvePeer(address string) peers.Peer {
	id := c.nodeAt(address)
	c.overrides.mu.Lock()
	defer c.overrides.mu.Unlock()
	switch override := c.overrides.byID[id]; address {
	case override.from:
		address = override.to
	case override.to:
		delete(c.overrides.byID, id) // the configuration has caught up, and the member may move back later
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
