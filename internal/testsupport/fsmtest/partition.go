package fsmtest

import (
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
)

// These helpers are for tests of network partitions. A lease's home node (its "anchor") keeps extending the lease
// while the node is isolated. A node can also hold standby seats, which it grants by itself while it is isolated.

// AtLyon and AtParis are home nodes at two sites.
var AtLyon, AtParis = leases.HomeNodeName("", "lyon", 0), leases.HomeNodeName("paris", "p1", 7)

// DefaultHomeNode is the home node in tests that need only one.
var DefaultHomeNode = leases.HomeNodeName("lyon", "lyon", 0)

// ConfirmBody carries a home node's confirmation that it no longer extends the leases that have ended.
func ConfirmBody(node string, endedMs int64, index uint64) *fsmpb.Body {
	return &fsmpb.Body{
		Kind: &fsmpb.Body_Expire{
			Expire: &fsmpb.Expire{Confirmed: &fsmpb.Confirmation{Node: node, EndedMs: endedMs, Index: index}},
		},
	}
}

// SiteDownBody marks a site as down.
func SiteDownBody(site string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_DeclareDark{DeclareDark: &fsmpb.DeclareDark{Site: site}}}
}

// KeepStandbyBody wraps a KeepStandby command.
func KeepStandbyBody(cmd *fsmpb.KeepStandby) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_KeepStandby{KeepStandby: cmd}}
}

// OutageBody reports the requests that a node received while it was isolated.
func OutageBody(requests ...*fsmpb.OutageRequest) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_ReportOutage{ReportOutage: &fsmpb.ReportOutage{Requests: requests}}}
}

// PlannedStandby returns the command with which a connected node would acquire, keep and release standby seats.
func (r *Replica) PlannedStandby(node string) *fsmpb.Body {
	keep, newSeats := r.State.View().PlanStandby(node, r.Now.UnixMilli())
	cmd := &fsmpb.KeepStandby{Keep: newSeats}
	for i, seat := range newSeats {
		seat.Holder = fmt.Appendf(nil, "%08d%08d", r.State.LastIndex, i) // a unique id of 16 bytes
	}
	for _, l := range r.State.StandbyAt(node) {
		if slices.Contains(keep, l) {
			cmd.Keep = append(cmd.Keep, &fsmpb.StandbySeat{Pool: l.Pool, Product: l.Product, Holder: l.HandleHash[:]})
		} else {
			cmd.Release = append(cmd.Release, l.HandleHash[:])
		}
	}
	return KeepStandbyBody(cmd)
}

// OutageGrant returns the record of an isolated node that grants the standby seat l to a user now.
func (r *Replica) OutageGrant(l *leases.Lease, user string) *fsmpb.OutageRequest {
	request := &fsmpb.Checkout{Pool: l.Pool, Product: l.Product, User: user, Client: "h", Holder: l.HandleHash[:]}
	return &fsmpb.OutageRequest{Ask: request, Lease: l.ID, AtMs: r.Now.UnixMilli()}
}
