package fsm

import (
	"cmp"

	"github.com/licet/licet/fsm/fsmpb"
)

// expireLimit keeps an Expire command short. It applies separately to wall clock deadlines, to the
// leases and tickets of ended pools, and to lease clock deadlines.
const expireLimit = 1000

type deadlineKind uint8

const (
	// contractRenews sorts before contractEnds, so that a revision that starts at the old one's end
	// follows it without a gap.
	contractRenews deadlineKind = iota
	contractEnds
	poolEnds
	borrowEnds
	lineChanges
	// stockChanges comes last, so that a pool sees all that has happened to its contracts.
	stockChanges
	ticketWakes
)

// deadline is a wall clock time at which something ends or changes.
type deadline struct {
	ms   int64
	kind deadlineKind
	// name identifies a contract or pool, and id a borrow or ticket.
	name string
	id   uint64
}

func (a deadline) less(b deadline) bool {
	if a.ms != b.ms {
		return a.ms < b.ms
	}
	return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.name, b.name), cmp.Compare(a.id, b.id)) < 0
}

// deadlines returns the contract's pending deadlines: the start of its next revision, its end, and
// the next change of an extra line.
func (c *Contract) deadlines() (list []deadline) {
	if c.Next != nil {
		list = append(list, deadline{ms: c.Next.startMs(), kind: contractRenews, name: c.Key()})
	}
	if !c.Ended {
		list = append(list, deadline{ms: c.endsMs(), kind: contractEnds, name: c.Key()})
	}
	if ms, ok := c.nextLine(); ok && !c.Ended {
		list = append(list, deadline{ms: ms, kind: lineChanges, name: c.Key()})
	}
	return list
}

func poolDeadline(p *Pool) deadline {
	return deadline{ms: p.ValidUntilMs, kind: poolEnds, name: p.Name}
}

func borrowDeadline(l *Lease) deadline {
	return deadline{ms: l.EndsMs, kind: borrowEnds, id: l.ID}
}

// leaseDeadline is the lease clock time at which a lease, offer or ticket ends. Each of them has
// one, so it is packed into two words.
type leaseDeadline struct {
	ms int64
	// what is the id shifted left by one bit. The low bit is set for a ticket.
	what uint64
}

func (l *Lease) deadline() leaseDeadline { return leaseDeadline{l.keptMs(), l.ID << 1} }

func (t *Ticket) deadline() leaseDeadline { return leaseDeadline{t.EndsMs, t.ID<<1 | 1} }

func (a leaseDeadline) id() uint64 { return a.what >> 1 }

func (a leaseDeadline) ticket() bool { return a.what&1 == 1 }

func (a leaseDeadline) less(b leaseDeadline) bool {
	if a.ms != b.ms {
		return a.ms < b.ms
	}
	return a.what < b.what
}

// expire ends everything that is due, up to the limits. It goes by the state's clocks and does not
// trust the proposer (rule D4).
func (s *State) expire(cmd *fsmpb.Expire) (fsmpb.Result, *fsmpb.Refusal) {
	done := new(fsmpb.Expired)
	if c := cmd.GetConfirmed(); c != nil {
		s.confirm(c)
	}
	s.sweepAccounts()
	s.expireDormant(done)
	s.dropOldStagings()
	s.dropOldRestoration()
	s.continueErasure()
	s.expireSightings(s.clock.LeaseMs())
	for n := 0; n < expireLimit && !s.story.long(); n++ {
		next, ok := s.due.keys.Min()
		if !ok || next.ms > s.clock.WallMs {
			break
		}
		s.due.keys.PopMin()
		s.endDated(next, done)
	}
	for left := expireLimit; left > 0 && !s.story.long(); {
		name, _, ok := s.ending.Min()
		if !ok {
			break
		}
		p, _ := s.pools.get(name)
		before := len(done.Leases) + len(done.Offers) + len(done.Tickets)
		withdrawn := s.drain(p, done, left)
		left -= len(withdrawn) + len(done.Leases) + len(done.Offers) + len(done.Tickets) - before
	}
	for n := 0; n < expireLimit && !s.story.long(); n++ {
		next, ok := s.leaseDue.keys.Min()
		if !ok || next.ms > s.clock.LeaseMs() {
			break
		}
		s.endLeased(next, done)
	}
	due, ok := s.nextDue()
	done.More = ok && due <= s.clock.WallMs
	return &fsmpb.Outcome_Expired{Expired: done}, nil
}

// endDated applies one wall clock deadline.
func (s *State) endDated(next deadline, done *fsmpb.Expired) {
	switch next.kind {
	case contractRenews:
		old, _ := s.contracts.get(next.name)
		s.replaceContract(old, edit(old.Next))
		done.Renewed = append(done.Renewed, next.name)
	case contractEnds:
		old, _ := s.contracts.get(next.name)
		c := edit(old)
		c.Ended = true
		s.setContract(c)
		for _, p := range s.contractPools(next.name) {
			s.markEnding(s.restock(p))
		}
		done.Contracts++
	case lineChanges:
		old, _ := s.contracts.get(next.name)
		c := edit(old)
		c.applyExtras(next.ms)
		s.setContract(c)
		s.revisePools(c)
		done.Lines = append(done.Lines, next.name)
	case stockChanges:
		p, _ := s.pools.get(next.name)
		s.settleStock(p, done)
	case poolEnds:
		old, _ := s.pools.get(next.name)
		p := edit(old)
		p.Ended = true
		s.setPool(p)
		s.markEnding(p)
		done.Pools++
	case ticketWakes:
		t, _ := s.tickets.get(next.id)
		s.spread(t)
		s.wakeStirred()
	case borrowEnds:
		l, _ := s.leases.get(next.id)
		s.endLease(l, causeRanOut)
		done.Leases = append(done.Leases, next.id)
	}
}

// endLeased applies one lease clock deadline. It reclaims a lease that was not renewed (rule K2),
// passes an offer on to the next ticket (rule Q2), or drops an abandoned ticket (rule Q3).
func (s *State) endLeased(next leaseDeadline, done *fsmpb.Expired) {
	if !next.ticket() {
		l, _ := s.leases.get(next.id())
		switch {
		case l.withdrawn():
			s.endWithdrawn(l)
		case l.Lingering:
			s.endLease(l, causeLingered)
		case l.idleness().warned:
			s.takeIdle(l)
		default:
			s.endLease(l, causeRanOut)
		}
		done.Leases = append(done.Leases, next.id())
		return
	}
	t, _ := s.tickets.get(next.id())
	p := s.poolNumbered(t.pool)
	s.dropTicket(p, t, causeRanOut)
	if t.Offered {
		done.Offers = append(done.Offers, next.id())
	} else {
		done.Tickets = append(done.Tickets, next.id())
	}
}

// markEnding keeps a pool in the ending set while it is being deleted, or has ended and still has
// leases or tickets (rules C5, P3). While only withdrawn leases are left, there is nothing to do.
func (t *tables) markEnding(p *Pool) {
	over := p.Ended || t.lastContract(p).Ended
	keepIf(p.Deleting && !t.hasLeases(p) || (p.Deleting || over) && t.undrained(p), t.ending, p.Name, struct{}{})
}

// unmarkEnding updates the ending set after a pool has lost a lease or ticket.
func (t *tables) unmarkEnding(p *Pool) {
	// A deleted pool comes back into the set when its last withdrawn lease goes.
	if t.ending.Len() > 0 || p.Deleting && t.follows(endingFollowsWithdrawals) {
		t.markEnding(p)
	}
}

// nextDue returns the wall time at which an Expire command next has work to do.
func (t *tables) nextDue() (ms int64, ok bool) {
	if t.ending.Len() > 0 || t.orphans.Len() > 0 || t.meta.Erasure.GetRunning() {
		return t.clock.WallMs, true
	}
	next, ok := t.due.keys.Min()
	ms = next.ms
	for _, due := range []func() (int64, bool){t.stagingsDue, t.restorationDue, t.retentionDue, t.nextDormancy} {
		if at, some := due(); some && (!ok || at < ms) {
			ms, ok = at, true
		}
	}
	for _, due := range []index[leaseDeadline]{t.leaseDue, t.staleDue} {
		if lease, some := due.keys.Min(); some && (!ok || lease.ms+t.clock.PauseMs < ms) {
			// This is the earliest possible wall time. An outage would stop the lease clock and make it
			// later.
			ms, ok = lease.ms+t.clock.PauseMs, true
		}
	}
	return ms, ok
}

// NextDue returns when the next Expire command is due, in Unix milliseconds on the wall clock. It
// returns false if nothing is pending.
func (v *View) NextDue() (ms int64, ok bool) { return v.nextDue() }
