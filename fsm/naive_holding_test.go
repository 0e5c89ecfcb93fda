package fsm_test

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// seatOf returns what counts as one seat of a product, and its most sessions (H1, H2). A seat is bound
// to the person if the contract or the pool says so, and likewise to the machine.
func (n *naive) seatOf(p *naivePool, product string) (kind string, sessions uint32) {
	terms, x := n.contract(p.Contract).doc.Terms[product], p.product(product)
	if terms.Seat == signed.SeatSession || x.GetSeat() == "session" {
		return "", 0
	}
	var bound []string
	for _, to := range []string{"person", "machine"} {
		if strings.Contains(string(terms.Seat)+x.GetSeat(), to) {
			bound = append(bound, to)
		}
	}
	return strings.Join(bound, "_"), min(cmp.Or(terms.Sessions, x.GetSessions()), cmp.Or(x.GetSessions(), terms.Sessions))
}

// termsRefusal refuses a new setting that the contract doesn't allow (H2, L1).
func (n *naive) termsRefusal(next *fsmpb.Pool, old *naivePool) *fsmpb.Refusal {
	for _, x := range next.Products {
		terms, was, idleWas := n.contract(next.Contract).doc.Terms[x.Name], new(fsmpb.PoolProduct), uint32(0)
		if old != nil {
			was, idleWas = old.product(x.Name), cmp.Or(old.product(x.Name).GetIdleAfter(), old.IdleAfter)
		}
		kind, sessions := n.seatOf(&naivePool{Pool: next}, x.Name)
		lax := x.Seat != "" && x.Seat != "session" && x.Seat != kind || x.Sessions != 0 && x.Sessions != sessions
		idle := cmp.Or(x.IdleAfter, next.IdleAfter)
		if lax && (x.Seat != was.GetSeat() || x.Sessions != was.GetSessions()) ||
			idle != idleWas && idle != 0 && idle < terms.IdleMinutes*60 {
			return refusals.New(refusals.TermsExceeded)
		}
	}
	return nil
}

// markShared says in a lease with whom it shares its seats, if with anybody (H1).
func (n *naive) markShared(l *fsmpb.LeaseRecord, ask *fsmpb.Checkout) {
	kind, sessions := n.seatOf(n.pool(ask.Pool), ask.Product)
	machine := ""
	if strings.Contains(kind, "machine") {
		machine = cmp.Or(ask.Machine, strings.ToLower(ask.Client))
	}
	if kind != "" && ask.Project == "" && ask.BorrowDays == 0 && machine != "localhost" {
		l.Seat, l.Sessions, l.Machine, l.Count = kind, sessions, machine, ask.Count
		l.ByLogin = strings.Contains(kind, "person") && strings.HasSuffix(ask.User, "@"+n.pool(ask.Pool).LoginDomain)
	}
}

// leaseFor returns as much of the lease for a request as says to which holding it belongs.
func (n *naive) leaseFor(ask *fsmpb.Checkout) *fsmpb.LeaseRecord {
	l := &fsmpb.LeaseRecord{Pool: ask.Pool, Product: ask.Product, User: ask.User, Project: ask.Project}
	n.markShared(l, ask)
	return l
}

func holdingFor(l *fsmpb.LeaseRecord) *fsmpb.ProjectRecord {
	x := &fsmpb.ProjectRecord{Pool: l.Pool, Product: l.Product, Project: l.Project, Machine: l.Machine, Count: l.Count}
	if strings.Contains(l.Seat, "person") {
		x.User = l.User
		if l.ByLogin {
			x.User, _, _ = strings.Cut(l.User, "@")
		}
	}
	return x
}

func belongs(l *fsmpb.LeaseRecord, x *fsmpb.ProjectRecord) bool {
	y := holdingFor(l)
	return (l.Seat != "" || l.Project != "") && x.Pool == y.Pool && x.Product == y.Product && x.Project == y.Project &&
		x.User == y.User && x.Machine == y.Machine && x.Count == y.Count
}

func (n *naive) lastHolding(l *fsmpb.LeaseRecord) (last *fsmpb.ProjectRecord) {
	for _, x := range n.projects {
		if belongs(l, x) && (last == nil || x.Number > last.Number) {
			last = x
		}
	}
	return last
}

// sessionsOf returns the leases that share seats with l, and l itself.
func (n *naive) sessionsOf(l *fsmpb.LeaseRecord) []*fsmpb.LeaseRecord {
	return slices.DeleteFunc(slices.Clone(n.leases), func(other *fsmpb.LeaseRecord) bool {
		return other != l && (l.Seat == "" && l.Project == "" || !belongs(other, holdingFor(l)))
	})
}

func (n *naive) seatStays(l *fsmpb.LeaseRecord) bool {
	return l.Seat != "" && n.lastHolding(l).Connections > 1
}

func (n *naive) openProjects() []*fsmpb.ProjectRecord {
	return slices.DeleteFunc(slices.Clone(n.projects), func(x *fsmpb.ProjectRecord) bool { return x.Project == "" })
}

// hasRoom reports whether a request can join its holding, after the invited tickets before the given
// one (H1, H3). With 0, all of them come first.
func (n *naive) hasRoom(ask *fsmpb.Checkout, ticket uint64) bool {
	l := n.leaseFor(ask)
	x := n.lastHolding(l)
	if x == nil || x.Project != "" {
		return x != nil && n.openAs(x) == refusals.ProjectOpenAsTeam
	}
	taken := x.Connections
	if n.sessionsOf(l)[0].Lingering {
		taken = 0
	}
	for _, t := range n.tickets {
		if t.Joins && belongs(n.leaseFor(t.Ask), x) && (ticket == 0 || byTurn(t, n.ticketWith(ticket)) < 0) {
			taken++
		}
	}
	return l.Sessions == 0 || taken < uint64(l.Sessions)
}

func (r *naiveRequest) findHolding() {
	n, behind := r.n, uint64(0)
	if t := n.ticketWith(r.claims); t != nil && (t.Joins || !t.Offered) {
		behind = r.claims
	}
	l := n.leaseFor(r.ask)
	if !n.hasRoom(r.ask, behind) {
		if slices.Contains(n.sessionsOf(l), r.own) {
			r.own = nil
		}
		return
	}
	r.open, r.own = n.lastHolding(l), nil
	if first := n.sessionsOf(l)[0]; first.Lingering && !n.ticketWith(r.claims).GetOffered() {
		r.own = first
	}
}

func (n *naive) join(l *fsmpb.LeaseRecord, r *naiveRequest) {
	// H3: no further seat is taken while the last one has room, even if tickets are invited to it.
	if last := n.lastHolding(l); last != nil && (last.Connections < uint64(l.Sessions) || n.sessionsOf(l)[0].Lingering) {
		r.open = last
	}
	if r.open == nil {
		r.open = holdingFor(l)
		r.open.Reservation = r.lane
		if last := n.lastHolding(l); last != nil {
			r.open.Number = last.Number + 1
		}
		n.projects = append(n.projects, r.open)
	}
	r.open.Connections++
}

// makesWay returns the lingering lease in the open holding of a request, or nil.
func (n *naive) makesWay(ask *fsmpb.Checkout) *fsmpb.LeaseRecord {
	if first := n.sessionsOf(n.leaseFor(ask))[0]; first.Lingering {
		return first
	}
	return nil
}

// endLingering ends the lingering lease whose place a new session takes (K3).
func (n *naive) endLingering(l *fsmpb.LeaseRecord) {
	if first := n.sessionsOf(l)[0]; first.Lingering {
		n.endLease(first)
	}
}

// inviteAll gives an offer without seats to exactly those tickets that can join a holding (H3).
func (n *naive) inviteAll() {
	for _, t := range n.line() {
		if to := n.invitedTo(t); to != nil && !t.Offered && t.EndsMs > n.now() {
			t.Ask.Pool, t.OtherPools, t.WakeMs = to.Name, nil, 0
		}
		p := n.pool(t.Ask.Pool)
		if t.Offered && !t.Joins || t.EndsMs <= n.now() || !p.active || n.over(p) {
			continue
		}
		switch joins := n.hasRoom(t.Ask, t.Id) && (t.Joins || n.limitRefusal(p, t.Ask, true, n.makesWay(t.Ask), 0) == nil); {
		case joins && !t.Joins:
			t.Offered, t.Joins, t.EndsMs = true, true, n.now()+int64(p.OfferTtl)*1000
		case !joins && t.Joins:
			n.withdraw(t, p)
			if t.Choice != nil {
				n.spread(t, nil)
				n.inviteAll()
			}
		}
	}
}

// wouldJoin counts the tickets that wait for the team token that a conversion asks for (H3).
func (n *naive) wouldJoin(r *naiveRequest) (count uint64) {
	for _, t := range n.waiting(r.ask.Pool, r.ask.Product) {
		if t.Ask.Project == r.ask.Project && t.EndsMs > n.now() && r.model() == signed.Team {
			count++
		}
	}
	return count
}

// idleAfter implements L1.
func (n *naive) idleAfter(l *fsmpb.LeaseRecord) uint32 {
	p := n.pool(l.Pool)
	seconds := cmp.Or(p.product(l.Product).GetIdleAfter(), p.IdleAfter)
	if seconds == 0 || l.Borrow {
		return 0
	}
	return max(seconds, n.contract(p.Contract).doc.Terms[l.Product].IdleMinutes*60)
}

// judgeIdleness implements L2, and returns for how many seconds a renewal promises the seat.
func (n *naive) judgeIdleness(l *fsmpb.LeaseRecord, idle, ttl uint32) uint32 {
	limit, was := n.idleAfter(l), l.Warned
	l.Idle = min(idle, uint32((n.wall-l.SinceMs)/1000))
	if limit == 0 {
		l.Idle = 0
	}
	l.Overdue = limit != 0 && l.Idle >= limit
	l.Warned = n.allIdle(l) && (n.pool(l.Pool).IdleAlways || n.wanted(l))
	switch {
	case l.Warned && was:
		return 0
	case l.Warned:
		return min(ttl, 60)
	}
	return ttl
}

func (n *naive) allIdle(l *fsmpb.LeaseRecord) bool {
	return !slices.ContainsFunc(n.sessionsOf(l), func(x *fsmpb.LeaseRecord) bool { return !x.Overdue }) &&
		!slices.ContainsFunc(n.tickets, func(t *fsmpb.TicketRecord) bool { return t.Joins && belongs(n.leaseFor(t.Ask), holdingFor(l)) })
}

// wanted implements L3: after the warned leases and some of the other idle ones, l's seat serves one
// more ticket.
func (n *naive) wanted(l *fsmpb.LeaseRecord) bool {
	own := n.pool(l.Pool)
	var warned, spared []uint64
	for _, p := range slices.SortedFunc(slices.Values(n.pools), func(a, b *naivePool) int { return cmp.Compare(a.Name, b.Name) }) {
		for _, x := range n.leases {
			switch rival := p == own || own.Shared && p.Shared && p.Contract == own.Contract; {
			case !rival || x.Pool != p.Name || !n.allIdle(x) || slices.Contains(n.sessionsOf(l), x):
			case x.Warned:
				warned = append(warned, x.Id)
			default:
				spared = append(spared, x.Id)
			}
		}
	}
	for i := range len(spared) + 1 {
		if n.served(slices.Concat(warned, []uint64{l.Id}, spared[:i])) > n.served(slices.Concat(warned, spared[:i])) {
			return true
		}
	}
	return false
}

// served counts the tickets that would get an offer if the leases ended, with all their sessions.
func (n *naive) served(leases []uint64) (count int) {
	n = n.clone()
	n.actor = ""
	for _, id := range leases {
		l := n.leaseWith(id)
		if l == nil {
			continue
		}
		waited := slices.DeleteFunc(slices.Clone(n.tickets), (*fsmpb.TicketRecord).GetOffered)
		for _, x := range n.sessionsOf(l) {
			n.endLease(x)
			n.offerAll()
		}
		for i := 0; i >= 0; {
			i = slices.IndexFunc(waited, (*fsmpb.TicketRecord).GetOffered)
			if i >= 0 {
				count++
				n.claim(new(fsmpb.Outcome), &fsmpb.ClaimOffer{Ticket: waited[i].Id, Holder: waited[i].Ask.Holder})
				n.offerAll()
				waited = slices.Delete(waited, i, i+1)
			}
		}
	}
	return count
}

func (n *naive) noteEnding(l *fsmpb.LeaseRecord, idle uint32, reason string) {
	if !l.Borrow && !l.Lingering {
		n.endings = append(slices.Clip(n.endings), &fsmpb.EndingRecord{Lease: l.Id, Holder: l.Holder, Idle: idle, Reason: reason})
	}
}

// WhyEnded tells a holder that its lease was revoked or taken back (K6, L2).
func (n *naive) whyEnded(id uint64, holder []byte) *fsmpb.Refusal {
	list := n.endings
	if l := n.leaseWith(id); l != nil && n.over(n.pool(l.Pool)) {
		list = []*fsmpb.EndingRecord{{Lease: id, Holder: l.Holder, LicenseEnded: true}}
	} else if l.GetWarned() {
		list = []*fsmpb.EndingRecord{{Lease: id, Holder: l.Holder, Idle: l.Idle}}
	}
	for _, x := range list {
		switch {
		case x.Lease != id || !bytes.Equal(x.Holder, holder):
		case x.LicenseEnded:
			return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "license_ended")
		case x.Idle != 0:
			return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "idle", "idle", uint64(x.Idle))
		case x.Reason != "":
			return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "revoked", "note", x.Reason)
		default:
			return refusals.New(refusals.LeaseEnded, "lease", id, "cause", "revoked")
		}
	}
	return refusals.New(refusals.LeaseEnded, "lease", id)
}
