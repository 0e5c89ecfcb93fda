package core

import (
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/licet/licet/cluster/internal/failure"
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

// SplitAdmission splits an address from Raft's configuration into the plain address and the
// admission number.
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

// RaftServers returns Raft's latest configuration, including admission numbers. It returns nil before
// Raft has started.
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

// Members returns the members in Raft's latest configuration with plain addresses, or nil before
// Raft has started.
func (c *Core) Members() []raft.Server { return WithoutAdmissions(c.RaftServers()) }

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
