package seats

import (
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// A lease's home node (an Anchor in protobuf) keeps extending the lease while a network partition isolates the node's
// site. So the cluster keeps the seats until the node confirms that it has stopped, even if the lease has been
// withdrawn from its holder.
//
// A node that is lost never confirms anything. An operator can then free the seats by marking its site as down ("dark"
// in protobuf names).

// MarkSiteDown marks a site as down. It removes the site's nodes from their leases, as if they had confirmed that they
// no longer extend them (rule S5).
func (s *State) MarkSiteDown(cmd *fsmpb.DeclareDark) (fsmpb.Result, *fsmpb.Refusal) {
	if err := signed.CheckName("site", cmd.Site); err != nil {
		return nil, refusals.BadInput(err)
	}
	nodes := s.HomeNodesToMarkDown(cmd.Site)
	if len(nodes) == 0 {
		return nil, refusals.New(refusals.NothingAnchored, "site", cmd.Site)
	}
	done := &fsmpb.DarkSite{Site: cmd.Site}
	counter := seatCounter{}
	var expired []uint64 // as many as one command may end; a later Expire command ends the others
	for _, node := range nodes {
		for _, l := range s.leasesOfHomeNode(node) {
			l = s.dropHomeNodes(l, func(a *fsmpb.Anchor) bool { return a.Node == node })
			if len(l.HomeNodes.GetAnchors()) > 0 {
				continue // another home node may still extend the lease
			}
			held := counter.addLease(s.Tables, l)
			done.Leases++
			done.Seats += held.seats()
			s.meterFreedBySiteDown(l, held)
			if l.keptUntilMs() <= s.Now.LeaseMs() && len(expired) < base.ExpireLimit {
				expired = append(expired, l.ID)
			}
		}
	}
	s.expireLeasesOfDownSite(expired)
	return &fsmpb.Outcome_Dark{Dark: done}, nil
}

// meterFreedBySiteDown records in the vendor's usage meter that MarkSiteDown has freed a lease's seats. It skips the
// company's shared resources, such as test rigs, which have no vendor.
func (s *State) meterFreedBySiteDown(l *Lease, held SeatCount) {
	if held.Count > 0 && !contracts.IsResourceContract(s.PoolByID(l.PoolID).Contract) {
		s.meterSeats(l, held, func(row *Meter, n uint64) { row.FreedSiteDown += n })
	}
}

// expireLeasesOfDownSite ends the given leases, as long as the command's audit entry has room to record them.
func (s *State) expireLeasesOfDownSite(ids []uint64) {
	for _, id := range ids {
		if l, ok := s.LeaseTable.Get(id); ok && !s.Recorder.NearlyFull() {
			s.ExpireLeaseOrTicket(l.deadline(), new(fsmpb.Expired))
		}
	}
}

// HomeNodesToMarkDown returns the home nodes that MarkSiteDown would remove for the name of a site or node. If the
// cluster is waiting for a confirmation from some of these nodes, it returns only those. The others are alive: a second
// node of the site, or one that has replaced the lost node.
func (t *Tables) HomeNodesToMarkDown(name string) []string {
	var all, awaited []string
	for k := range t.firstHomeNodeKeys {
		if site, node, _ := SplitHomeNodeName(k.node); site != name && node != name {
			continue
		}
		all = append(all, k.node)
		hasWithdrawnLease := !k.running // k is the node's first key, and withdrawn leases sort before running ones
		if hasWithdrawnLease || t.confirmationOverdue(k.node, t.Now.LeaseMs()) {
			awaited = append(awaited, k.node)
		}
	}
	if len(awaited) > 0 {
		return awaited
	}
	return all
}
