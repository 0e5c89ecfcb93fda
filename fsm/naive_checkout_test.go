package fsm_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// naiveRequest holds a checkout while the conditions of K1 are checked.
type naiveRequest struct {
	n    *naive
	ask  *fsmpb.Checkout
	pool *naivePool
	lane string
	// open is the project to connect to, and own is the user's lingering lease.
	open *fsmpb.ProjectRecord
	own  *fsmpb.LeaseRecord
	// claims is the ticket whose offer is claimed.
	claims uint64
}

func (n *naive) newRequest(ask *fsmpb.Checkout) *naiveRequest {
	r := &naiveRequest{n: n, ask: ask, pool: n.pool(ask.Pool)}
	for _, l := range n.leases {
		isBetter := r.own == nil || r.own.Count < min(ask.Count, l.Count)
		if isBetter && r.mayReuse(l) {
			r.own = l
		}
	}
	return r
}

func (r *naiveRequest) mayReuse(l *fsmpb.LeaseRecord) bool {
	return l.Lingering && r.pool != nil && r.model() == signed.Floating && l.Pool == r.ask.Pool &&
		l.Product == r.ask.Product && r.pool.same(l.User, r.ask.User) && l.EndsMs > r.n.now()
}

// reused returns own, and as many other lingering leases as it takes to have enough seats (K3).
func (r *naiveRequest) reused() (list []*fsmpb.LeaseRecord, count uint64) {
	if r.own == nil {
		return nil, 0
	}
	list, count = append(list, r.own), r.own.Count
	for _, l := range r.n.leases {
		if r.own.Lingering && count < r.ask.Count && l != r.own && r.mayReuse(l) {
			list, count = append(list, l), count+l.Count
		}
	}
	return list, count
}

// withoutReused hides the leases that the request takes over, until the result is called.
func (r *naiveRequest) withoutReused() (restore func()) {
	n := r.n
	leases, projects := n.leases, n.projects
	reused, _ := r.reused()
	for _, own := range reused {
		n.leases = slices.DeleteFunc(slices.Clone(n.leases), func(l *fsmpb.LeaseRecord) bool { return l == own })
		isOwn := func(x *fsmpb.ProjectRecord) bool { return belongs(own, x) }
		n.projects = slices.DeleteFunc(slices.Clone(n.projects), isOwn)
	}
	return func() { n.leases, n.projects = leases, projects }
}

func (r *naiveRequest) endReused() {
	reused, _ := r.reused()
	for _, l := range reused {
		r.n.endLease(l)
	}
}

func (r *naiveRequest) model() signed.Model {
	return r.n.contract(r.pool.Contract).doc.Products[r.ask.Product].Model
}

// decide checks the conditions of a checkout. For a claim, it checks only those that apply again.
func (r *naiveRequest) decide(claim bool) *fsmpb.Refusal {
	if l := r.ownBorrow(); l != nil {
		beside := *r
		r.own, r.ask = l, store.Clone(r.ask)
		r.ask.Count = max(r.ask.Count, l.Count)
		if refusal := r.conditions(claim); refusal.GetCode() != string(refusals.LeaseNotReplaced) {
			return refusal
		}
		*r = beside
	}
	return r.conditions(claim)
}

func (r *naiveRequest) conditions(claim bool) *fsmpb.Refusal {
	refusal := r.standing(false)
	for _, c := range []struct {
		check func() *fsmpb.Refusal
		again bool
	}{
		{r.checkProject, true},
		{r.checkCount, false},
		{r.checkLimit, true},
		{r.checkLimits, true},
		{r.checkSeats, false},
		{r.checkQueue, false},
	} {
		if refusal == nil && (c.again || !claim) {
			refusal = c.check()
		}
	}
	return refusal
}

// standing checks the conditions that don't depend on other people's seats. For a ticket, the pool
// may be inactive.
func (r *naiveRequest) standing(ticket bool) *fsmpb.Refusal {
	if r.pool == nil {
		return refusals.New(refusals.PoolNotFound, "pool", r.ask.Pool)
	}
	p, wall, doc := r.pool, r.n.wall, r.n.contract(r.pool.Contract).doc
	x, model := p.product(r.ask.Product), r.model()
	_, granted := doc.Products[r.ask.Product]
	r.lane = r.n.asker(p, r.ask).lane(x)
	switch token := model == signed.Mono || model == signed.Team; {
	case r.n.ended(doc):
		return endedRefusal(doc)
	case wall < doc.Start.UnixMilli():
		return pendingRefusal(doc)
	case p.ValidUntilMs != 0 && wall >= p.ValidUntilMs:
		return refusals.New(refusals.PoolEnded, "pool", p.Name, "end", time.UnixMilli(p.ValidUntilMs).UTC().Format(time.RFC3339))
	case !p.active && !ticket:
		return refusals.New(refusals.PoolInactive, "pool", p.Name)
	case x == nil:
		return refusals.New(refusals.ProductNotInPool, "pool", p.Name, "product", r.ask.Product)
	case !granted:
		return refusals.New(refusals.ProductNotGranted, "contract", doc.ID, "product", r.ask.Product)
	case r.n.barred(p, x, r.ask) != nil:
		return r.n.barred(p, x, r.ask)
	case token && r.ask.Project == "":
		return refusals.New(refusals.ProjectRequired, "product", x.Name, "model", string(model))
	case !token && r.ask.Project != "":
		return refusals.New(refusals.ProjectNotAllowed, "product", x.Name, "model", string(model))
	case token && (r.ask.Count > 1 || r.ask.BorrowDays > 0):
		return refusals.New(refusals.TokenIsOne, "product", x.Name, "model", string(model))
	case r.ask.Ttl != 0 && (r.ask.Ttl < p.TtlMin || r.ask.Ttl > p.TtlMax):
		return refusals.New(refusals.TTLOutOfBounds, "pool", p.Name, "ttl", uint64(r.ask.Ttl), "min", uint64(p.TtlMin),
			"max", uint64(p.TtlMax))
	case !ticket && r.claims == 0 && r.ask.HeadStart > p.MaxHeadStart:
		return refusals.New(refusals.HeadStartTooLong, "pool", p.Name, "asked", uint64(r.ask.HeadStart), "max", uint64(p.MaxHeadStart))
	case beyondTerms(doc, r.ask) != nil:
		return beyondTerms(doc, r.ask)
	case r.ask.BorrowDays > x.MaxCheckoutDays:
		code := refusals.BorrowTooLong
		if x.MaxCheckoutDays == 0 {
			code = refusals.BorrowNotAllowed
		}
		return refusals.New(code, "pool", p.Name, "product", x.Name, "days", uint64(r.ask.BorrowDays), "max", uint64(x.MaxCheckoutDays))
	case r.ask.BorrowDays > 0:
		return r.n.asker(p, r.ask).denial(x.BorrowRestriction, false, refusals.BorrowBarred,
			"pool", p.Name, "product", x.Name)
	}
	return nil
}

// inDomains matches whole labels, and subdomains only with "*." (P5).
func inDomains(list []string, user string) bool {
	parts := strings.Split(user, "@")
	domain, ok := strings.TrimSuffix(parts[len(parts)-1], "."), len(parts) > 1
	for _, d := range list {
		if ok && (d == domain || strings.HasPrefix(d, "*.") && strings.HasSuffix(domain, d[1:])) {
			return true
		}
	}
	return false
}

// checkProject implements T2 to T4.
func (r *naiveRequest) checkProject() *fsmpb.Refusal {
	if r.ask.Project == "" {
		r.findHolding()
		return nil
	}
	x := r.n.project(r.pool.Name, r.ask.Project)
	for _, other := range r.n.elsewhere(r.ask) {
		// K8: only a team project gets tokens in several pools.
		chosen := r.n.choosing || r.n.ticketWith(r.claims).GetChoice() != nil
		if chosen && x == nil && (r.model() == signed.Mono || r.n.openAs(other) == refusals.ProjectOpenAsMono) {
			x = other
		}
	}
	if x == nil {
		return nil
	}
	facts := []any{"project", x.Project, "pool", x.Pool, "product", x.Product, "connections", r.n.connections(x.Pool, x.Project)}
	switch {
	case x.Pool == r.pool.Name && x.Product != r.ask.Product,
		(r.n.openAs(x) == refusals.ProjectOpenAsMono) != (r.model() == signed.Mono):
		return refusals.New(r.n.openAs(x), facts...)
	case r.model() == signed.Mono:
		return refusals.New(refusals.ProjectBusy, facts...)
	}
	r.open = x
	return nil
}

// elsewhere returns the tokens of a request's project in other pools.
func (n *naive) elsewhere(ask *fsmpb.Checkout) []*fsmpb.ProjectRecord {
	list := slices.DeleteFunc(slices.Clone(n.projects), func(x *fsmpb.ProjectRecord) bool {
		return x.Project != ask.Project || x.Pool == ask.Pool
	})
	slices.SortFunc(list, func(a, b *fsmpb.ProjectRecord) int { return strings.Compare(a.Pool, b.Pool) })
	return list
}

func (n *naive) openAs(x *fsmpb.ProjectRecord) refusals.Code {
	if n.contract(n.pool(x.Pool).Contract).doc.Products[x.Product].Model == signed.Mono {
		return refusals.ProjectOpenAsMono
	}
	return refusals.ProjectOpenAsTeam
}

func (r *naiveRequest) checkCount() *fsmpb.Refusal {
	if ever := r.n.ever(r.pool, r.ask.Product, r.lane); r.open == nil && ever == 0 {
		line, why := r.n.contract(r.pool.Contract).line(r.ask.Product), "reserved"
		if all := line.Quantity + line.Overdraft; all == 0 {
			why = "not_granted"
		} else if r.pool.Shared && r.n.promised(r.pool.Contract, r.ask.Product) >= all {
			why = "promised"
		}
		return refusals.New(refusals.CountAboveLimit, "pool", r.pool.Name, "product", r.ask.Product, "asked",
			r.ask.Count, "max", ever, "why", why)
	} else if r.open == nil && r.ask.Count > ever {
		return refusals.New(refusals.CountAboveLimit, "pool", r.pool.Name, "product", r.ask.Product, "asked", r.ask.Count, "max", ever)
	}
	return nil
}

type naiveLimit struct{ token, leases, tickets uint64 }

// beyond refuses a caller whose token is at its limit of leases or tickets. 0 means no limit.
func (n *naive) beyond(what string, held, gone, most uint64) *fsmpb.Refusal {
	if most == 0 || held-gone < most {
		return nil
	}
	token := n.limits[n.actor].token
	return refusals.New(refusals.ClientLimitReached, "token", token, "name", fmt.Sprint("limited", token), "what", what,
		"held", held, "max", most)
}

// leasesOf counts the leases of the caller's token.
func (n *naive) leasesOf() (count uint64) {
	for _, l := range n.leases {
		if l.ApiToken == n.limits[n.actor].token {
			count++
		}
	}
	return count
}

func (r *naiveRequest) checkLimit() *fsmpb.Refusal {
	gone := uint64(0)
	reused, _ := r.reused()
	for _, l := range reused {
		if l.ApiToken == r.n.limits[r.n.actor].token {
			gone = 1
		}
	}
	return r.n.beyond("leases", r.n.leasesOf(), gone, r.n.limits[r.n.actor].leases)
}

func (n *naive) ticketLimit() *fsmpb.Refusal {
	held := uint64(0)
	for _, t := range n.tickets {
		if t.ApiToken == n.limits[n.actor].token {
			held++
		}
	}
	return n.beyond("tickets", held, 0, n.limits[n.actor].tickets)
}

// checkSeats checks the low-water mark (K4) and then the free seats. The user's own lingering seats
// count as free.
func (r *naiveRequest) checkSeats() *fsmpb.Refusal {
	n, p, x := r.n, r.pool, r.pool.product(r.ask.Product)
	if r.open != nil {
		return nil
	}
	if r.ask.BorrowDays > 0 {
		lendable := most(p, x) - min(most(p, x), x.LowWater)
		borrowed := n.borrowed(p.Name, x.Name)
		if r.own.GetBorrow() {
			borrowed -= r.own.Count
		}
		if borrowed+r.ask.Count > lendable {
			return refusals.New(refusals.BorrowLowWater, "pool", p.Name, "product", x.Name, "asked", r.ask.Count,
				"borrowed", borrowed, "limit", lendable, "low_water", x.LowWater)
		}
	}
	restore := r.withoutReused()
	defer restore()
	short := n.room(p, x.Name, r.ask.Count, r.lane)
	shorter := r.own.GetBorrow() && r.borrowEnd() < r.own.EndsMs
	if short != nil {
		return r.shortageRefusal(short)
	}
	if shorter {
		return refusals.New(refusals.LeaseNotReplaced)
	}
	return nil
}

func (r *naiveRequest) shortageRefusal(s *shortage) *fsmpb.Refusal {
	p := r.pool
	facts := []any{
		"pool", p.Name, "product", r.ask.Product, "asked", r.ask.Count, "used", s.used, "limit", s.limit,
		"offered", r.n.offered(p.Name, ""), "ahead", r.n.waits(p.Name, ""),
	}
	lingering := uint64(0)
	for _, l := range r.n.leases {
		if l.Lingering && l.Pool == p.Name && (s.whole || l.Product == r.ask.Product) {
			lingering += l.Count
		}
	}
	if lingering > 0 {
		facts = append(facts, "lingering", lingering)
	}
	return refusals.New(s.code, facts...)
}

// checkQueue keeps a new request from taking seats that an earlier ticket waits for (Q1).
func (r *naiveRequest) checkQueue() *fsmpb.Refusal {
	n, p := r.n, r.pool
	waitsBefore := func(t *fsmpb.TicketRecord) bool {
		return byTurn(t, r.turn()) < 0 && p.same(t.Ask.User, r.ask.User) && t.EndsMs > n.now() && !n.passable(t, p) &&
			r.withinLimits(t.Ask)
	}
	if _, reused := r.reused(); r.open != nil || reused >= r.ask.Count &&
		(r.own.Borrow || !slices.ContainsFunc(n.waiting(p.Name, r.ask.Product), waitsBefore)) {
		return nil
	}
	first, line := n.queue(p.Contract, r.turn())
	held := line.rivals(p, r.ask.Product, 0) > 0 || r.isHeldInPool(line) || n.behindInLimit(p, r.ask, r.turn())
	if !held && (first == nil || r.claims == 0) {
		return nil
	}
	return refusals.New(refusals.QueueAhead, "pool", p.Name, "product", r.ask.Product, "asked", r.ask.Count, "used",
		n.used(p.Name, ""), "limit", p.Size,
		"offered", n.offered(p.Name, ""), "ahead", n.waits(p.Name, "")+line.rivals(p, r.ask.Product, 0))
}

func (r *naiveRequest) isHeldInPool(line *naiveQueue) bool {
	if r.own.GetLingering() {
		restore := r.withoutReused()
		defer restore()
	}
	return line.holdsInPool(r.pool, r.ask.Product, r.lane, r.ask.Count)
}

func (r *naiveRequest) withinLimits(ask *fsmpb.Checkout) bool {
	restore := r.withoutReused()
	defer restore()
	return r.n.limitRefusal(r.pool, ask, false, nil, 0) == nil
}

// mayWait checks the queue limits (Q1, Q5).
func (r *naiveRequest) mayWait() *fsmpb.Refusal {
	n := r.n
	ahead := n.waits(r.pool.Name, "")
	if ahead >= uint64(r.pool.QueueLimit) {
		return refusals.New(refusals.QueueFull, "pool", r.pool.Name, "product", r.ask.Product, "ahead", ahead, "limit",
			uint64(r.pool.QueueLimit),
			"asked", r.ask.Count, "used", n.used(r.pool.Name, ""), "offered", n.offered(r.pool.Name, ""))
	}
	own := uint64(0)
	for _, t := range n.tickets {
		if n.stands(t, r.pool.Name) && r.pool.same(t.Ask.User, r.ask.User) && t.EndsMs > n.now() {
			own++
		}
	}
	if most := uint64(r.pool.QueueLimitEach); most > 0 && own >= most {
		return refusals.New(refusals.UserQueueFull, "user", r.ask.User, "pool", r.pool.Name, "tickets", most, "limit", most)
	}
	return n.ticketLimit()
}

// checkout implements K1. The result is a lease, a ticket or a denial.
func (n *naive) checkout(out *fsmpb.Outcome, cmd *fsmpb.Checkout) {
	ask := store.Clone(cmd)
	ask.Count, ask.User = max(ask.Count, 1), strings.ToLower(ask.User)
	ask.Ip, ask.VouchedGroups, ask.Logins, ask.Apart = n.ip, n.vouched, true, ask.Queue
	if ask.Choice != nil {
		n.checkoutAnywhere(out, ask)
		return
	}
	r := n.newRequest(ask)
	refusal := r.decide(false)
	if refusal == nil {
		if r.open == nil {
			r.endReused()
		}
		out.Result = n.leaseResult(n.grant(r))
		if r.own.GetBorrow() {
			out.GetLease().Replaced = r.own.Id
		}
		return
	}
	short := slices.Contains([]string{
		string(refusals.PoolFull), string(refusals.CapReached), string(refusals.SeatsReserved),
		string(refusals.QuantityReached), string(refusals.QueueAhead), string(refusals.LimitReached),
	}, refusal.Code)
	if short && ask.Queue && ask.BorrowDays == 0 {
		if refusal = n.enqueue(out, r); refusal == nil {
			return
		}
	}
	out.Refusal = refusal
	if r.pool != nil {
		n.denied(r.pool, ask.Product, refusal.Code)
	}
}

// grant creates a lease. The first connection to a project takes its token (T1).
func (n *naive) grant(r *naiveRequest) *fsmpb.LeaseRecord {
	n.leasesEver++
	l := &fsmpb.LeaseRecord{
		Id: n.leasesEver, Pool: r.pool.Name, Product: r.ask.Product, User: r.ask.User, Client: r.ask.Client, Project: r.ask.Project,
		Holder: r.ask.Holder, SinceMs: n.wall, Ttl: r.ask.Ttl, ApiToken: n.limits[n.actor].token,
		CostCentre: r.ask.CostCentre, Groups: r.ask.Groups, Ip: keptAddress(r.pool, r.ask.Ip), VouchedGroups: r.ask.VouchedGroups,
	}
	n.markShared(l, r.ask)
	if l.Project == "" && l.Seat == "" {
		l.Count = r.ask.Count
	}
	if l.Ttl == 0 {
		l.Ttl = r.pool.TtlDefault
	}
	l.EndsMs = n.now() + int64(l.Ttl)*1000
	if r.ask.BorrowDays > 0 {
		l.Borrow, l.Ttl, l.EndsMs = true, 0, r.borrowEnd()
	}
	n.change(r.pool, l.Product, func() {
		n.leases = append(n.leases, l)
		if l.Project != "" && r.open == nil {
			n.projects = append(n.projects, &fsmpb.ProjectRecord{
				Pool: l.Pool, Project: l.Project, Product: l.Product, SinceMs: n.wall, Reservation: r.lane,
			})
		}
		if l.Seat != "" {
			n.join(l, r)
		}
	})
	n.endLingering(l)
	return l
}
