package seats

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/usage"
)

// LocalStart is a checkout (Ask) at an isolated node, which can serve it only by extending a granted lease (rule S7).
type LocalStart struct {
	Ask *fsmpb.Checkout
	// Origin only carries what the node has observed about the caller, for the access rules (rule W1). It may be nil.
	Origin *fsmpb.Command
	Lease  uint64
	Holder []byte // the hash of the lease's handle
	// Extend is called once all checks have passed. It renews the lease at this node alone, or returns nil (rule S2).
	Extend func(*fsmpb.Renew) *fsmpb.Outcome
}

// StartLocally serves a checkout by extending an existing lease. The outcome has that lease, or a denial if the pool's
// rules exclude the request. It is nil if the lease can't serve the request. StartLocally changes the state, so call it
// only on a private copy (see View.Fork).
func (s *State) StartLocally(start LocalStart) *fsmpb.Outcome {
	s.Command = start.Origin
	ask, err := s.receive(start.Ask)
	if err != nil {
		return nil
	}
	l, refusal := s.LeaseOfHolder(start.Lease, start.Holder)
	if refusal != nil {
		return nil // the lease has ended, or the handle is wrong
	}
	p := s.PoolByID(l.PoolID)
	if ask.Choice != nil && s.ChoiceIncludes(ask.Choice, p) {
		ask.Pool, ask.Choice = p.Name, nil
	}
	if !l.HasSeatsFor(p, ask) || s.isForOtherHolder(l, ask) {
		return nil // the lease has other seats, or belongs to another person or host
	}
	d := s.Decide(Request{Ask: ask, purpose: forResuming})
	if refusal := d.Refusal(); refusal != nil {
		return &fsmpb.Outcome{Refusal: refusal}
	}
	if !s.chargeAllows(p, s.SeatsOfLease(l), ask) {
		return nil // the seats are charged to a contract that would not grant this request
	}
	extended := start.Extend(&fsmpb.Renew{Lease: l.ID, Holder: start.Holder, Ttl: ask.Ttl}).GetLease()
	if extended == nil {
		return nil
	}
	if !leases.ShortenExtension(extended, d.accessEndsMs()) {
		return &fsmpb.Outcome{Refusal: refusals.New(refusals.PersonBlocked, "user", ask.User)}
	}
	// Describe the lease as if it had just been granted to the new program, with the times of the extension.
	o := &fsmpb.Outcome{Result: d.grantResult(l)}
	status := o.GetLease()
	status.EndsMs = extended.EndsMs
	status.Anchor = extended.Anchor
	status.Lease.Ttl = extended.Lease.Ttl
	status.Lease.User = ask.User
	status.Lease.Client = ask.Client
	status.Lease.Job = ask.Job
	status.Lease.Idle = 0
	status.Lease.Warned = false
	return o
}

// MarkSiteDown removes a site's nodes from their leases, as if they had confirmed that they have stopped (rule S5).
func (s *State) MarkSiteDown(cmd *fsmpb.DeclareDark) (fsmpb.Result, *fsmpb.Refusal) {
	if err := signed.CheckName("site", cmd.Site); err != nil {
		return nil, refusals.BadInput(err)
	}
	nodes := s.HomeNodesToMarkDown(cmd.Site)
	if len(nodes) == 0 {
		return nil, refusals.New(refusals.NothingAnchored, "site", cmd.Site)
	}
	s.addRisks(s.RisksOfDropping(func(node string) bool { return slices.Contains(nodes, node) }))
	done := &fsmpb.DarkSite{Site: cmd.Site}
	counter := leases.SeatCounter{}
	var expired []uint64 // as many as one command may end; a later Expire command ends the others
	for _, node := range nodes {
		for _, l := range s.LeasesOfHomeNode(node) {
			l = s.PutLease(l, l.WithoutHomeNode(node))
			if len(l.HomeNodes.GetAnchors()) > 0 {
				continue // another home node may still extend the lease
			}
			held := counter.AddLease(s.LeaseTables(), l)
			done.Leases++
			done.Seats += held.Seats()
			if held.Count > 0 && !contracts.IsResourceContract(s.PoolByID(l.PoolID).Contract) { // it has a vendor
				s.leases().MeterSeats(l, held, func(row *usage.Meter, n uint64) { row.FreedSiteDown += n })
			}
			if l.KeptUntilMs() <= s.Now.LeaseMs() && len(expired) < base.ExpireLimit {
				expired = append(expired, l.ID)
			}
		}
	}
	for _, id := range expired {
		if l, ok := s.LeaseTable().Get(id); ok && !s.Recorder.NearlyFull() { // the audit entry must have room for it
			s.ExpireLeaseOrTicket(l.Deadline(), new(fsmpb.Expired))
		}
	}
	return &fsmpb.Outcome_Dark{Dark: done}, nil
}

// ApplyConfirmation removes a home node from the leases that it has stopped extending.
func (s *State) ApplyConfirmation(c *fsmpb.Confirmation) {
	for _, id := range s.ConfirmedLeases(c) {
		l := s.LeaseTable().Row(id)
		s.PutLease(l, l.WithoutHomeNode(c.Node))
	}
}

// DropAllHomeNodes removes all home nodes from the leases of a backup or a recovered state. The nodes may be lost or
// belong to another cluster, and what they have confirmed since is unknown.
func (s *State) DropAllHomeNodes() {
	for _, l := range s.LeaseTable().Values() {
		if len(l.HomeNodes.GetAnchors()) > 0 {
			s.PutLease(l, l.WithoutHomeNode(""))
		}
	}
}
