package seats

import (
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// A node that is isolated by a network partition can't create leases. So it checks out some one-seat leases in advance,
// called standby seats (rule S8). During a partition, it grants one by giving a user the lease's handle, the secret
// with which a lease is renewed.
//
// This file creates, renews and releases these leases. A node calls PlanStandby, and sends the result as a KeepStandby
// command. In the command, Anchor is the node, and a Holder is the hash of a lease's handle.

const (
	// maxStandby is the maximum number of standby seats in a cluster.
	maxStandby = 1000
	// StandbyTTLMs is how long a standby lease lasts without a renewal. It is short, because a node that has crashed
	// can't release the leases of its former process.
	StandbyTTLMs = 15_000
	// When a contract ends, its leases move to the pool's other contracts, and need free seats there.
	// standbyReleaseLeadMs is how long before that the pool gives up its standby seats.
	standbyReleaseLeadMs = 60_000
)

// PlanStandby returns the standby leases that a node should keep, and the seats that it should take. It finds them by
// trying the changes out, so s must be a throwaway copy of the state.
func (s *State) PlanStandby(node string) (keep []*Lease, take []*fsmpb.StandbySeat) {
	site, _, _ := SplitHomeNodeName(node)
	unusable := func(l *Lease) bool { return l.Standby().Abandoned || s.LeaseHasEnded(l) }
	own := slices.DeleteFunc(s.StandbyAt(node), unusable)
	// A seat stays only if the node could take it again now. To find out, release all of them, serve the waiting
	// requests, and put back each lease for which a seat is still spare.
	for _, l := range own {
		s.EndLease(l, CauseReturned)
	}
	s.ServeQueues()
	for _, l := range own {
		r := s.requestForSpareSeat(site, l.Pool, l.Product)
		recalled := l.Standby().RecalledMs != 0 // the cluster has asked for the seat back (rule S9)
		if r != nil && !recalled && s.fitsWithoutOverdraft(r.pool, l.Product, l.Held) {
			s.storeLease(r.pool, l)
			keep = append(keep, l)
		}
	}
	// Take further seats until the site has enough, or none is spare.
	for _, p := range s.poolsIn(s.standbyPools, site) {
		for _, product := range p.Products {
			for s.takeStandby(node, &fsmpb.StandbySeat{Pool: p.Name, Product: product.Name}) {
				take = append(take, &fsmpb.StandbySeat{Pool: p.Name, Product: product.Name})
			}
		}
	}
	return keep, take
}

// KeepStandby updates the standby seats of the node that sends it. It ends the leases in cmd.Release, and renews or
// creates those in cmd.Keep. It is safe to repeat. The result has the current time on the clock by which leases expire.
func (s *State) KeepStandby(cmd *fsmpb.KeepStandby) (fsmpb.Result, *fsmpb.Refusal) {
	node := strings.Clone(s.Command.GetAnchor())
	err := cmp.Or(
		plain.CheckRange("number of seats to keep", uint64(len(cmd.Keep)), 0, maxStandby),
		plain.ErrorIf(node == "", "anchor: the value is missing"))
	if err != nil {
		return nil, refusals.BadInput(err)
	}
	// pending has the handle hashes in cmd.Keep that have not been processed yet.
	pending := map[string]bool{}
	for _, seat := range cmd.Keep {
		pending[string(seat.GetHolder())] = true
	}
	s.renewOrReleaseStandby(node, pending, cmd.Release)
	// Waiting requests get the released seats before any new standby lease does.
	s.ServeQueues()
	for _, seat := range cmd.Keep {
		if pending[string(seat.GetHolder())] && len(seat.GetHolder()) == HandleHashSize {
			s.takeStandby(node, seat)
			delete(pending, string(seat.Holder))
		}
	}
	return &fsmpb.Outcome_StandbyKept{StandbyKept: &fsmpb.AnchorStatus{ClockMs: s.Now.LeaseMs()}}, nil
}

// renewOrReleaseStandby goes through a node's existing standby leases. It ends those whose handle hashes are in
// release, and renews those in pending. Afterwards, pending has only the hashes without a lease.
func (s *State) renewOrReleaseStandby(node string, pending map[string]bool, release [][]byte) {
	released := map[string]bool{}
	for _, handleHash := range release {
		released[string(handleHash)] = true
	}
	for _, l := range s.StandbyAt(node) {
		handleHash := string(l.HandleHash[:])
		switch {
		case l.Withdrawn():
			// The lease ends when the node confirms that it has stopped extending it (rule S4).
		case released[handleHash]:
			s.EndLease(l, CauseReturned)
		case !s.LeaseHasEnded(l):
			hasHandle := pending[handleHash]
			s.renewStandby(l, hasHandle)
		}
		delete(pending, handleHash)
	}
}

// renewStandby renews a lease if its node still has the handle. A node loses its handles when it restarts. The lease is
// then marked as abandoned and left to expire, because a user may have got the handle before the restart.
func (s *State) renewStandby(l *Lease, hasHandle bool) {
	next := l.editStandby()
	next.Standby().Abandoned = !hasHandle
	if hasHandle {
		next.EndsMs = max(l.EndsMs, s.Now.LeaseMs()+StandbyTTLMs)
		s.addHomeNode(s.PoolByID(l.PoolID), next)
	}
	s.ReplaceLease(l, next)
}

// editStandby returns a copy of a standby lease whose details may be changed.
func (l *Lease) editStandby() *Lease {
	next := store.Edit(l)
	next.Details = &LeaseDetails{standby: store.Clone(l.Standby())}
	return next
}

// takeStandby creates a standby lease if the node's site lacks one and a seat is spare, and reports whether it did.
func (s *State) takeStandby(node string, seat *fsmpb.StandbySeat) bool {
	site, _, _ := SplitHomeNodeName(node)
	r := s.requestForSpareSeat(site, seat.Pool, seat.Product)
	if r == nil || s.StandbyCount() >= maxStandby {
		return false
	}
	r.Ask.User = UnnamedUser
	r.Ask.Client = site // a standby lease has its site in place of a host
	r.Ask.Holder = seat.Holder
	// The lease never shares its seat with another (rule H1), because each standby seat may go to a different person.
	l := s.newLease(r, r.seats)
	l.Details = &LeaseDetails{standby: &fsmpb.Standby{Node: node}}
	l.EndsMs = s.Now.LeaseMs() + StandbyTTLMs
	l.HomeNodes = nil // newLease set these before EndsMs was changed
	s.addHomeNode(r.pool, l)
	s.storeLease(r.pool, l)
	return true
}
