package fsm

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// MaxLimits is the maximum number of limits in a pool.
const MaxLimits = 1000

// What a limit can count apart (rule W3). Without one of these, it counts all whom it names
// together.
const (
	EachPerson  = "person"
	EachMachine = "machine"
	EachGroup   = "group"
)

func normalLimits(p *fsmpb.Pool) error {
	if err := between("number of limits", uint64(len(p.Limits)), 0, MaxLimits); err != nil {
		return err
	}
	for i, x := range p.Limits {
		if err := signed.CheckName("limits.name", x.GetName()); err != nil {
			return err
		}
		if slices.ContainsFunc(p.Limits[:i], func(y *fsmpb.Limit) bool { return y.Name == x.Name }) {
			return fmt.Errorf("limits: %s appears twice", x.Name)
		}
		if err := normalLimit("limits."+x.Name, x, &Pool{Pool: p}); err != nil {
			return err
		}
	}
	return nil
}

func normalLimit(field string, x *fsmpb.Limit, p *Pool) error {
	w, err := whoOf(x).normal(field + ".")
	w.groups = slices.Compact(w.groups)
	x.Users, x.Domains, x.Groups, x.Machines, x.Networks = w.users, w.domains, w.groups, w.machines, w.networks
	switch {
	case err != nil:
		return err
	case x.Product != "" && p.product(x.Product) == nil:
		return fmt.Errorf("%s.product: the pool has no product %.80q", field, x.Product)
	case !slices.Contains([]string{"", EachPerson, EachMachine, EachGroup}, x.Each):
		return fmt.Errorf("%s.each: %.80q is not person, machine or group", field, x.Each)
	case x.Each == EachGroup && (len(w.groups) == 0 || len(w.groups) < w.len()):
		return fmt.Errorf("%s: a limit with each: group must name groups, and nothing else", field)
	case x.Each == "" && w.len() == 0:
		return fmt.Errorf("%s: it applies to nobody; name the users who share the limit, or add each: person", field)
	}
	return between(field+".seats", x.Seats, 1, signed.MaxQuantity)
}

// quota is one count of a limit: that of a person, a machine or a group, or the only one.
type quota struct {
	*fsmpb.Limit
	of string
}

// key is where the count stands in the tallies.
func (q quota) key(p *Pool) string { return p.Name + "\x00" + q.Name + "\x00" + q.of }

// quotas returns the counts that the asker's seats of a product go into. Of the limits for each
// person, machine or group on the same product, the first that matches applies. So an earlier limit
// can make an exception.
func (a *asker) quotas(product string) (list []quota) {
	add := func(x *fsmpb.Limit, of string) {
		same := func(q quota) bool { return q.counts(x, of) }
		if x.Each == "" || !slices.ContainsFunc(list, same) {
			list = append(list, quota{x, of})
		}
	}
	for _, x := range a.p.Limits {
		switch w := whoOf(x); {
		case x.Product != "" && x.Product != product:
		case x.Each == EachGroup:
			for _, name := range w.groups {
				if a.inGroup(name) {
					add(x, name)
				}
			}
		case w.len() > 0 && !a.matches(w):
		case x.Each == EachPerson:
			add(x, a.person())
		case x.Each == EachMachine:
			add(x, host(a.machine))
		default:
			add(x, "")
		}
	}
	return list
}

// sharedKey is where the tallies have the number of leases by which a holding is in a count.
func (q quota) sharedKey(p *Pool, of share) string {
	return q.key(p) + "\x00" + of.key + strconv.FormatUint(uint64(of.sessions), 10)
}

// begins reports whether a session takes seats of a count that has so many of its holding already.
func (of share) begins(others uint64) bool {
	return others == 0 || of.sessions != 0 && others%uint64(of.sessions) == 0
}

// tally counts seats for or against the asker's limits. Seats that several leases share count once
// for each limit that has any of these leases.
func (a *asker) tally(d direction, product string, count uint64, of share) {
	for _, q := range a.quotas(product) {
		if of.key != "" {
			others := tally(a.t.tallies, d, q.sharedKey(a.p, of), 1)
			if d == comes {
				others--
			}
			if !of.begins(others) {
				continue
			}
		}
		tally(a.t.tallies, d, q.key(a.p), count)
	}
}

// tallyLease counts a lease for or against the limits of its pool. Its holding must be there.
func (t *tables) tallyLease(d direction, l *Lease) {
	p := t.poolNumbered(l.pool)
	if len(p.Limits) == 0 {
		return
	}
	count, of := l.held.count, share{key: l.holdingKey()}
	if of.key != "" {
		// The first holding of a key stays as long as any of its leases. While a snapshot is loaded
		// there is none yet, and recount follows.
		row := of.key
		if l.Project == "" {
			row, of.sharing = fmt.Sprintf("%s%016x", of.key, uint64(math.MaxUint64)), l.session.sharing
		}
		if first, ok := t.holdings.get(row); ok {
			count = first.held.count
		}
	}
	t.holderOf(p, l).tally(d, l.Product, count, of)
}

// tallyOffer counts a ticket's offer, if it has one, for or against the limits of its pool.
func (t *tables) tallyOffer(d direction, x *Ticket) {
	if x == nil || !x.Offered {
		return
	}
	if p := t.poolNumbered(x.pool); len(p.Limits) > 0 {
		t.asker(p, x.Ask).tally(d, x.Ask.Product, x.held.count, share{})
	}
}

// recount counts a pool's leases and offers afresh, after its limits or their groups have changed.
func (t *tables) recount(p *Pool) {
	own := func(yield func(string) bool) {
		t.tallies.Ascend(p.Name+"\x00", func(key string, _ uint64) bool { return strings.HasPrefix(key, p.Name+"\x00") && yield(key) })
	}
	for _, key := range slices.Collect(own) {
		t.tallies.Delete(key)
	}
	if len(p.Limits) == 0 {
		return
	}
	for _, l := range t.poolLeases(p, math.MaxInt) {
		t.tallyLease(comes, l)
	}
	for _, x := range t.poolTickets(p, math.MaxInt) {
		t.tallyOffer(comes, x)
	}
}

// countsAlike reports whether two definitions of a pool put every seat into the same counts.
func countsAlike(old, next *Pool) bool {
	return len(old.Limits)+len(next.Limits) == 0 || old.LoginDomain == next.LoginDomain && old.TrustsCaller() == next.TrustsCaller() &&
		slices.EqualFunc(old.Limits, next.Limits, func(a, b *fsmpb.Limit) bool { return proto.Equal(a, b) })
}

// checkLimits refuses a request that would take a person, a machine or a group beyond a limit (rule
// W3). While a ticket waits, it only checks that the request could ever fit.
func (r *request) checkLimits() *fsmpb.Refusal {
	if len(r.pool.Limits) == 0 || r.regains {
		return nil
	}
	who, quotas := r.claimant(), r.t.asker(r.pool, r.ask).quotas(r.ask.Product)
	for _, q := range quotas {
		if who.count > q.Seats {
			return r.refuseLimit(LimitTooSmall, q, 0, who.count)
		}
	}
	if r.at == waiting {
		return nil
	}
	// The seats that make way for the new lease don't count.
	r.lingering()
	r.setAside(goes)
	defer r.setAside(comes)
	offer, ok := r.t.tickets.get(r.claims)
	if ok {
		r.t.tallyOffer(goes, offer)
		defer r.t.tallyOffer(comes, offer)
	}
	var joins share
	if r.holding != nil {
		joins = r.share
	}
	count := r.t.weightOf(r.pool, who, joins, offer)
	if q, used, full := r.t.fullQuota(r.pool, quotas, count, joins); full {
		return r.refuseLimit(LimitReached, q, used, count)
	}
	return nil
}

// weightOf returns what a claimant's seats count in limits. That follows the contract that bears them: those of
// the holding that it joins, those of its offer, or else those that are free for it. x may be nil.
func (t *tables) weightOf(p *Pool, who claimant, joins share, x *Ticket) uint64 {
	switch {
	case !t.follows(allCostsAreWeighed):
	case joins.key != "":
		return t.holding(joins.key).held.count
	case x != nil && x.held.count > 0:
		return x.held.count
	case t.costsMayDiffer(p):
		if _, short := t.fit(p, who); short != nil {
			return cmp.Or(short.dear, who.count)
		}
	}
	return who.count
}

// lacksRoom reports whether further seats would exceed one of the asker's limits.
func (a *asker) lacksRoom(product string, count uint64) bool {
	_, _, full := a.t.fullQuota(a.p, a.quotas(product), count, share{})
	return full
}

// fullQuota returns the first count that has no room for some seats, and how many it has. A holding
// that is in a count already needs no room there.
func (t *tables) fullQuota(p *Pool, quotas []quota, count uint64, joins share) (_ quota, used uint64, full bool) {
	for _, q := range quotas {
		if joins.key != "" {
			if others, _ := t.tallies.Get(q.sharedKey(p, joins)); !joins.begins(others) {
				continue
			}
		}
		if used, _ = t.tallies.Get(q.key(p)); used+count > q.Seats {
			return q, used, true
		}
	}
	return quota{}, 0, false
}

// atLimit reports whether a ticket waits for one of its own limits. It then gets no offer, and holds back only
// requests that count towards those limits (rule W3). Joins is the holding that it would join, if any.
func (t *tables) atLimit(p *Pool, x *Ticket, joins share) bool {
	if len(p.Limits) == 0 {
		return false
	}
	_, _, full := t.fullQuota(p, t.asker(p, x.Ask).quotas(x.Ask.Product), t.weightIn(p, x.Ask, joins), joins)
	return full
}

// weightIn is weightOf for a request without an offer.
func (t *tables) weightIn(p *Pool, ask *fsmpb.Checkout, joins share) uint64 {
	who := t.claimantOf(p, ask, t.lane(p, p.product(ask.Product), ask))
	return t.weightOf(p, who, joins, nil)
}

func (r *request) refuseLimit(code Code, q quota, used, count uint64) *fsmpb.Refusal {
	// If the checks go on for an explanation, they need not say this again.
	r.unlimited = true
	if r.pool.Stock.GetUnits() != "" && r.t.follows(allCostsAreWeighed) {
		r.cost = count / r.ask.Count
	}
	// The person and the machine are the request's own, so the facts need not name them.
	whose := "all whom it names"
	switch q.Each {
	case EachPerson, EachMachine:
		whose = "this " + q.Each
	case EachGroup:
		whose = "group " + q.of
	}
	return refuse(code, "pool", r.pool.Name, "product", r.product.Name, "name", q.Name, "whose", whose,
		"asked", r.ask.Count, "used", used, "max", q.Seats)
}

// counts reports whether the quota counts the same seats as the limit x would for of.
func (q quota) counts(x *fsmpb.Limit, of string) bool {
	return q.Each == x.Each && q.Product == x.Product && q.of == of
}
