package seats

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
)

// A contract's terms say which sessions may share a seat, and how soon an idle seat may be reclaimed. A pool has
// settings for both, which may be stricter than the terms, but not more generous.

// The shortest and the longest time after which a pool takes an idle seat back, in seconds.
const (
	MinIdle = base.MinTTL
	MaxIdle = signed.MaxIdleMinutes * 60
)

// eachSession is the pool setting that gives each session (a running program) its own seat. A pool can't use
// signed.SeatSession for this, because that value is empty, and an empty setting leaves the choice to the contract.
const eachSession = "session"

// sharing says which sessions share a seat (rule H1). The zero value gives each its own.
type sharing struct {
	kind            signed.SeatKind
	sessionsPerSeat uint32 // 0 for any number
}

func (x sharing) stricter(y sharing) sharing {
	if x.kind == signed.SeatSession || y.kind == signed.SeatSession {
		return sharing{}
	}
	kind := x.kind
	if x.kind != y.kind {
		// Sharing by person and sharing by machine both allow one person on one machine to share a seat.
		kind = signed.SeatPersonMachine
	}
	// 0 is unlimited, so each limit stands in for the other.
	sessions := min(cmp.Or(x.sessionsPerSeat, y.sessionsPerSeat), cmp.Or(y.sessionsPerSeat, x.sessionsPerSeat))
	return sharing{kind, sessions}
}

func (x sharing) String() string {
	units := map[signed.SeatKind]string{
		signed.SeatSession:       "session",
		signed.SeatPersonMachine: "person on a machine",
		signed.SeatPerson:        "person",
		signed.SeatMachine:       "machine",
	}
	text := "a seat for each " + units[x.kind]
	if x.sessionsPerSeat > 0 {
		text += fmt.Sprintf(" with up to %d sessions", x.sessionsPerSeat)
	}
	return text
}

func (t *Tables) terms(p *Pool, product string) signed.Terms {
	terms := t.definingContract(p, product).Doc.Terms[product]
	if len(p.MoreContracts) > 0 {
		// Seats move between contracts, so the longest of their idle times holds for all (rule U1).
		for _, c := range t.ContractsOfPool(p) {
			if !c.HasEnded(t.Now) {
				terms.IdleMinutes = max(terms.IdleMinutes, c.Doc.Terms[product].IdleMinutes)
			}
		}
	}
	return terms
}

func configuredSharing(terms signed.Terms, product *fsmpb.PoolProduct) sharing {
	if product.GetSeat() == eachSession {
		return sharing{}
	}
	kind := cmp.Or(signed.SeatKind(product.GetSeat()), terms.Seat)
	return sharing{kind, cmp.Or(product.GetSessions(), terms.Sessions)}
}

// sharingOf returns the stricter of the pool's setting and the terms, which a revision may have changed (rule H2).
func (t *Tables) sharingOf(p *Pool, product string) sharing {
	terms := t.definingContract(p, product).Doc.Terms[product]
	allowed := sharing{terms.Seat, terms.Sessions}
	return allowed.stricter(configuredSharing(terms, p.Product(product)))
}

// idleAfter returns the seconds after which a seat counts as idle, or 0 if the pool takes none back (rule L1). It is
// never below the vendor's minimum.
func (t *Tables) idleAfter(p *Pool, product string) uint32 {
	configured := p.configuredIdle(product)
	if configured == 0 {
		return 0
	}
	return max(configured, t.terms(p, product).IdleMinutes*60)
}

func (p *Pool) configuredIdle(product string) uint32 {
	return cmp.Or(p.Product(product).GetIdleAfter(), p.IdleAfter)
}

// termsRefusal refuses a pool that is more generous than its contract (rules H2, L1). It checks only the settings that
// differ from old, which is nil for a new pool. So a pool can still be edited after the vendor has tightened the terms.
func (t *Tables) termsRefusal(old, next *Pool) *fsmpb.Refusal {
	for _, product := range next.Products {
		idle := next.configuredIdle(product.Name)
		var oldProduct *fsmpb.PoolProduct
		var oldIdle uint32
		if old != nil {
			oldProduct = old.Product(product.Name)
			oldIdle = old.configuredIdle(product.Name)
		}
		sharingChanged := product.Seat != oldProduct.GetSeat() || product.Sessions != oldProduct.GetSessions()
		if !sharingChanged && idle == oldIdle {
			continue
		}

		terms := t.terms(next, product.Name)
		refusal := func(field, asked, allowed string) *fsmpb.Refusal {
			return refusals.New(refusals.TermsExceeded,
				"contract", next.Contract, "product", product.Name, "field", field, "asked", asked, "allowed", allowed)
		}
		configured := configuredSharing(terms, product)
		allowed := sharing{terms.Seat, terms.Sessions}
		if sharingChanged && allowed.stricter(configured) != configured {
			return refusal("seat and sessions", configured.String(), allowed.String())
		}
		if minimum := terms.IdleMinutes * 60; idle != oldIdle && idle != 0 && idle < minimum {
			asked := fmt.Sprintf("an idle time of %d s", idle)
			return refusal("idle_after", asked, fmt.Sprintf("no less than %d s", minimum))
		}
	}
	return nil
}

func checkSeatTerms(p *fsmpb.Pool) error {
	err := checkIdleSetting("idle_after", p.IdleAfter)
	hasIdleTime := p.IdleAfter != 0
	kinds := []signed.SeatKind{"", eachSession, signed.SeatPersonMachine, signed.SeatPerson, signed.SeatMachine}
	for _, product := range p.Products {
		field, kind := "products."+product.GetName(), signed.SeatKind(product.GetSeat())
		err = cmp.Or(err,
			checkIdleSetting(field+".idle_after", product.GetIdleAfter()),
			plain.CheckRange(field+".sessions", uint64(product.GetSessions()), 0, signed.MaxSessions),
			plain.ErrorIf(kind == eachSession && product.Sessions != 0,
				"%s.sessions: each session has its own seat; leave sessions out", field),
			plain.ErrorIf(!slices.Contains(kinds, kind),
				"%s.seat: %.40q is not one of session, person_machine, person, machine", field, kind))
		hasIdleTime = hasIdleTime || product.GetIdleAfter() != 0
	}
	return cmp.Or(err, plain.ErrorIf(p.IdleAlways && !hasIdleTime,
		"idle_always: it requires idle_after, the time that a seat may be idle"))
}

func checkIdleSetting(field string, seconds uint32) error {
	if seconds == 0 {
		return nil
	}
	return plain.CheckRange(field, uint64(seconds), MinIdle, MaxIdle)
}

// Grant returns the contract terms that a program gets with its lease. SHA256, the tie to a borrow token, stays empty.
func (t *Tables) Grant(l *fsmpb.LeaseRecord) *signed.Grant {
	list := t.findContractsOfCharge(l.GetPool(), l.GetCharge())
	return contracts.CommonGrant(l.GetProduct(), list, l.GetCharge().GetSuccessors())
}

// Validity tells a program when the license for its lease ends, and whether it is a trial until then (rule C10). The
// end stays unset if there is none. Validity returns nil if the pool or a contract no longer exists. As in Grant,
// SHA256 stays empty.
func (t *Tables) Validity(l *fsmpb.LeaseRecord) *signed.Validity {
	pool, product, charge := l.GetPool(), l.GetProduct(), l.GetCharge()
	stored, isStored := t.LeaseTable.Get(l.GetId())
	if isStored && pool == "" { // the outcome of a renewal omits these
		pool, product, charge = stored.Pool, stored.Product, t.chargeOf(t.PoolByID(stored.PoolID), stored)
	}
	charged := t.findContractsOfCharge(pool, charge)
	if charged == nil {
		return nil
	}
	p := t.PoolDefinition(pool)
	validity := new(signed.Validity)
	endsMs := cmp.Or(p.ValidUntilMs, signed.Never.UnixMilli())
	firstSuccessor := len(charged) - len(charge.GetSuccessors())
	for _, c := range charged[:firstSuccessor] {
		term := c.TermWhile(func(revision *contracts.Contract) bool { return revision.Grants(product) })
		if len(p.MoreContracts) > 0 {
			term = contracts.SeatTimeline(product, charged[firstSuccessor:]...).Extend(term, 1)
			term = t.extendInPool(p, term, occupant{product: product, lease: stored})
		}
		validity.Trial = validity.Trial || term.IsTrial()
		endsMs = min(endsMs, term.UntilMs)
	}
	if endsMs < signed.Never.UnixMilli() {
		validity.Ends = new(time.Unix(endsMs/1000, 0).UTC()) // in whole seconds
	}
	return validity
}

// extendInPool extends a lease's term for as long as the contracts that would grant it have room for all present use.
func (t *Tables) extendInPool(p *Pool, term contracts.Period, occ occupant) contracts.Period {
	lastMs := t.LastContract(p).EndsMs()
	if term.UntilMs >= lastMs {
		return term
	}

	ask, line, all := t.requestOf(occ), t.lineOf(p, occ.product), t.ContractsOfPool(p)
	denies := func(x contracts.Period) bool { return !t.WillGrant(x.Revision, term.Revision, ask) }
	// Other pools may count on the same seats.
	usedByAll := lists.Sum(all, func(c *contracts.Contract) uint64 { return t.UseOfLine(c.Key(), line).inUse() })
	extendWith := func(list []*contracts.Contract) contracts.Period {
		timeline := slices.DeleteFunc(contracts.SeatTimeline(occ.product, list...), denies)
		inAll := timeline.Extend(term, max(usedByAll, 1))
		timeline, used := t.partOfTimeline(p, occ.product, timeline)
		if inPool := timeline.Extend(term, max(used, 1)); inPool.UntilMs <= inAll.UntilMs {
			return inPool
		}
		return inAll
	}

	// If the contracts that end last have room on their own, the others can't change the result.
	endsEarlier := func(c *contracts.Contract) bool { return c.Next == nil && c.EndsMs() < lastMs }
	if extended := extendWith(slices.DeleteFunc(slices.Clone(all), endsEarlier)); extended.UntilMs >= lastMs {
		return extended
	}
	return extendWith(all)
}

// moveChangesCustomValues reports whether moving a pool to another contract would change the vendor's values for a
// product that is in use. The leases must then be marked as moved, so that their next renewal delivers the new values.
func (t *Tables) moveChangesCustomValues(p *Pool, to *contracts.Contract) bool {
	from := t.ContractNamed(p.Contract)
	differs := func(counts *ProductUse) bool {
		product := counts.Product
		return counts.Used > 0 && !maps.Equal(from.Doc.Terms[product].Values, to.Doc.Terms[product].Values)
	}
	return t.HasRule(rules.SeatsMoveAsRequests) && slices.ContainsFunc(t.UseOf(p).Products(), differs)
}
