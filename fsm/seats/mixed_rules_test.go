package seats_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// mixedRules tells the rules of seats a second time, for pools with any settings. Each counts from the rows and
// the contracts' documents. Which contract bears a seat is the state machine's choice; the rules say whether that
// choice is allowed, and whether a seat must be given.
var mixedRules = []struct {
	promise string
	fault   func(*mixedStep) string
}{
	{"U1, H1: seats are charged to contracts that would grant their requests", (*mixedStep).charges},
	{"P1, P2, W3: nothing grows beyond its contract, pool or limit", (*mixedStep).growth},
	{"K10: no grant exceeds what was sold, counting the tokens that work offline", (*mixedStep).offline},
	{"C8, K13: no more borrows end early than the vendor allows", (*mixedStep).moves},
	{"U1: overdraft comes last", (*mixedStep).overdraft},
	{"U1: a program ends with its contract only if no other has room", (*mixedStep).losses},
	{"P1, U1: a request is refused only for want of seats", (*mixedStep).refusal},
	{"Q1: nobody takes a seat that an earlier ticket could use", (*mixedStep).passing},
	{"Q2, K3: no ticket waits for what its request would get", (*mixedStep).waiting},
	{"Q11: a ticket moves to the front, and takes no seat that is in use or offered", (*mixedStep).front},
	{"U2: a ticket says how many units it waits for", (*mixedStep).ticketUnits},
	{"K9: a checkout ends the lease that it replaces, unless it is refused", (*mixedStep).replaced},
	{"H4: a borrow ends no other program, and every program has a seat", (*mixedStep).sharers},
	{"P9: the free seats can be had, and no more", (*mixedStep).free},
	{"K7: the explanation and the dry run agree with the checkout", (*mixedStep).predictions},
	{"W1: a login and its address share a seat", (*mixedStep).people},
	{"D4: an expiry comes to an end", (*mixedStep).rests},
	{"C4: the page of usage has what is in use", (*mixedStep).usage},
	{"S3, S4: only its holder ends a lease that an anchor may still extend", (*mixedStep).anchors},
	{"U1: no more sessions run than the contracts in force have seats for", (*mixedStep).lapses},
	{"V5, V6, V7: an own seat has one holder, who can use it", (*mixedStep).numbers},
	{"V8: an own seat is kept while its job may run", (*mixedStep).stopping},
	{"Q1, V6, V7: a ticket holds back exactly the own seats that it could use", (*mixedStep).ownQueue},
	{"O2, O3, O5: a watched pool counts what its server has in use, once", (*mixedStep).mirrors},
	{"M8: a suspended customer gets no seat, renewal or ticket", (*mixedStep).suspension},
	{"R7: a blocked person has no lease or ticket", (*mixedStep).blocked},
	{"R8: nothing that is granted outlasts its person's access", (*mixedStep).accessEnds},
	{"P11: a following pool is as large as its contracts", (*mixedStep).following},
}

var mixedMilestones = []string{
	"borne by two", "borne by two, in units", "moved at an end", "moved by a renewal", "moved by a change of the pool", "cost changed",
	"ended with its contract", "contract_in_use", "passed a ticket", "seat for a new release", "replaced",
	"served among later jobs", "shared a borrow", "ended with the access", "a scheduled block ended a lease",
}

// mixedStep is one command, with the state before and after it.
type mixedStep struct {
	*mixedRun
	was, now *fsm.View
	command  *fsmpb.Command
	body     *fsmpb.Body
	outcome  *fsmpb.Outcome
	// ask is the request of a checkout or a claim, in the pool that answered.
	ask *fsmpb.Checkout
	// before and after are what is out. settled is false while Expire has work.
	before, after []seatsOfRow
	settled       bool
	// givenUp holds the seats of the borrows that the command has ended early.
	givenUp []returnedSeats
}

func (m *mixedRun) checkRules(was *fsm.View, c *fsmpb.Command, o *fsmpb.Outcome) {
	if m.asks == nil {
		return
	}
	body, _ := fsm.DecodeBody(c.Body)
	x := &mixedStep{mixedRun: m, was: was, now: m.State.View(), command: c, body: body, outcome: o}
	if ask := seats.AskOf(body, o); body.GetCheckout() != nil {
		x.ask = store.Clone(ask)
		x.ask.Proof, x.ask.Ip, x.ask.Logins, x.ask.Count = c.Proof, c.Ip, true, max(ask.Count, 1)
	} else if t, ok := was.TicketTable().Get(body.GetClaimOffer().GetTicket()); ok {
		x.ask = t.Ask
	}
	if l := o.GetLease().GetLease(); x.ask != nil && l != nil {
		m.asks[l.Id] = store.Clone(x.ask)
		if l.Locked {
			m.asks[l.Id].Fingerprint = l.Fingerprint // it may have inherited the lock
		}
	}
	due, pending := x.now.NextDue()
	x.before, x.after, x.settled = rowsOut(was), rowsOut(x.now), !pending || due > x.now.Now.WallMs
	for _, rule := range mixedRules {
		if fault := rule.fault(x); fault != "" {
			m.T.Fatalf("%s: %s\nafter %v\nwhich came to %v\nin %v", rule.promise, fault, body, o, x.describe())
		}
	}
	if fault := SeatChangesFault(was, x.now, []*fsmpb.Outcome{o}); fault != "" {
		m.T.Fatalf("R2: outcomes tell all that happened to seats: %s\nafter %v\nwhich came to %v\nin %v",
			fault, body, o, x.describe())
	}
	x.reached("contract_in_use", o.Refusal.GetCode() == string(refusals.ContractInUse))
}

func (x *mixedStep) describe() (text string) {
	for _, c := range x.now.ContractTable.Values() {
		text += fmt.Sprintln(c.Key(), c.Doc.Start, c.Doc.Expiry, c.Doc.Products, c.Doc.Terms, c.Doc.Updates)
	}
	for _, p := range x.now.PoolTable().Values() {
		text += fmt.Sprintln(p.Proto())
	}
	for _, l := range x.now.LeaseTable().Values() {
		text += fmt.Sprintln(x.now.StatusOfLease(l).Lease)
	}
	for _, t := range x.now.TicketTable().Values() {
		text += fmt.Sprintln(t.Proto())
	}
	return text
}

func (x *mixedStep) reached(milestone string, is bool) {
	if is {
		x.met[[2]string{milestone, ""}] = true
	}
}

func (x *mixedStep) contract(id string) *contracts.Contract {
	c := x.now.ContractNamed(id)
	return c
}

// grant returns a line of a contract, with its extra seats.
func (x *mixedStep) grant(id, line string) signed.Product {
	grant, _ := x.contract(id).ProductLine(line)
	return grant
}

// covers reports whether a contract is in force, and its document grants a request.
func (x *mixedStep) covers(id string, ask *fsmpb.Checkout) bool {
	c := x.contract(id)
	if _, sold := c.ProductLine(ask.Product); !sold {
		return false
	}
	until, limited := c.Doc.Updates[ask.Product]
	borrow := c.Doc.Terms[ask.Product].Borrow
	return !c.HasEnded(x.now.Now) && c.StartMs() <= x.now.Now.WallMs && (!limited || ask.ReleasedMs < until.UnixMilli()) &&
		(borrow == nil || ask.BorrowDays <= borrow.Days) &&
		(borrow == nil || borrow.Moves == nil || ask.BorrowDays == 0 || ask.Fingerprint != "")
}

// serving returns the contracts of a pool that would grant a request. The first one in force says what a seat is.
func (x *mixedStep) serving(p *pools.Pool, ask *fsmpb.Checkout) []string {
	first := slices.IndexFunc(p.Contracts(), func(id string) bool { return x.covers(id, &fsmpb.Checkout{Product: ask.Product}) })
	list := slices.DeleteFunc(p.Contracts(), func(id string) bool {
		return !x.covers(id, ask) ||
			!contracts.SameSeatDefinition(x.contract(id), x.contract(p.Contracts()[first]), ask.Product)
	})
	bound := slices.DeleteFunc(slices.Clone(list), func(id string) bool {
		return x.contract(id).Binding == ""
	})
	if ask.Proof && len(bound) > 0 {
		return bound
	}
	return list
}

// weight returns the line from which a contract grants a request, and how much of it.
func (x *mixedStep) weight(id string, ask *fsmpb.Checkout) (line string, n uint64) {
	terms := x.contract(id).Doc.Terms[ask.Product]
	return cmp.Or(terms.Uses, ask.Product), ask.Count * max(terms.Cost, 1)
}

// hasRoom reports whether one contract alone, and the pool's size, surely have the seats for a request.
func (x *mixedStep) hasRoom(out []seatsOfRow, p *pools.Pool, id string, ask *fsmpb.Checkout, overdraft bool) bool {
	line, need := x.weight(id, ask)
	grant, taken := x.grant(id, line), uint64(0)
	if overdraft {
		grant.Quantity += grant.Overdraft
	}
	for _, other := range x.now.PoolTable().Values() {
		if used := sumOf(out, other.Name, id, line); other.Name == p.Name {
			taken += used
		} else {
			taken += max(used, other.PromiseIn(id, line))
		}
	}
	product := p.Product(ask.Product)
	plain := product != nil && product.Cap == 0 && len(p.Limits) == 0 &&
		(line == ask.Product || x.contract(id).Doc.Products[ask.Product].Quantity == 0) &&
		!slices.ContainsFunc(p.Products, func(y *fsmpb.PoolProduct) bool { return len(y.Reservations) > 0 })
	// ownQueue knows the seats that differ.
	return plain && !x.now.PoolIsStale(p) && p.Monitoring.GetReserved() == 0 && len(p.Seats) == 0 &&
		!pools.Selects(ask) &&
		taken+need <= grant.Quantity && sumOf(out, p.Name, "", "")+need <= p.Size
}

func (x *mixedStep) charges() string {
	for _, now := range x.after {
		p := x.now.PoolDefinition(now.pool)
		// A borrow's row changes its name when sessions cease to share it.
		known := func(was seatsOfRow) bool {
			return was.row == now.row || was.leases != nil && now.leases != nil && was.leases[0].ID == now.leases[0].ID
		}
		same := func(was seatsOfRow) bool { return known(was) && was.contract == now.contract }
		claimed := x.body.GetClaimOffer() != nil
		fresh, moved := !slices.ContainsFunc(x.before, same), slices.ContainsFunc(x.before, known) && x.ask == nil &&
			x.body.GetConvertProject() == nil
		x.reached("borne by two"+map[bool]string{true: ", in units"}[now.cost > 0], now.n < now.all)
		x.reached(map[string]string{
			"expire": "moved at an end", "renew": "moved by a renewal", "put_pool": "moved by a change of the pool",
		}[trail.CommandName(x.command)], fresh && moved)
		x.reached("seat for a new release", fresh && x.ask != nil && slices.ContainsFunc(x.before, known))
		switch {
		case !p.DrawsOn(now.contract):
			return fmt.Sprintf("%+v is of a contract that has left the pool", now)
		case fresh && !claimed && now.cost != x.contract(now.contract).Doc.Terms[now.product].Cost:
			return fmt.Sprintf("%+v has another cost than its contract", now)
		case now.offer != nil && fresh && p.Stock != nil && !slices.Contains(x.serving(p, now.offer.Ask), now.contract):
			return fmt.Sprintf("%+v would not be granted", now)
		}
		for _, l := range now.leases {
			if fault := x.chargeOfLease(p, now, l, fresh); fault != "" {
				return fault
			}
		}
	}
	x.reached("cost changed", slices.ContainsFunc(x.outcome.SeatChanges, func(c *fsmpb.SeatChange) bool {
		return c.Event == leases.CostChanged
	}))
	return ""
}

// chargeOfLease checks a lease that has just come to some seats, or whose seats have just come to a contract.
func (x *mixedStep) chargeOfLease(p *pools.Pool, now seatsOfRow, l *leases.Lease, fresh bool) string {
	before, old := x.was.LeaseTable().Get(l.ID)
	if x.asks[l.ID] == nil || old && !fresh || !x.settled && x.contract(now.contract).HasEnded(x.now.Now) {
		return ""
	}
	if old && slices.Contains(before.Held.Charge.GetSuccessors(), now.contract) {
		return "" // the borrow's token works even if the vendor has revised its successor meanwhile (rule C5)
	}
	ask := store.Clone(x.asks[l.ID])
	ask.Product = l.Product
	if !old && x.ask != nil {
		ask.Fingerprint = x.ask.Fingerprint // an inherited lock counts only when the seats move
	}
	if l.Borrow && old {
		ask.BorrowDays = uint32((l.EndsMs - x.now.Now.WallMs + base.DayMs - 1) / base.DayMs)
	}
	if ask.BorrowDays == pools.MaxCheckoutDays {
		ask.BorrowDays = 1 // as many as are allowed
	}
	if x.body.GetClaimOffer() != nil && !x.settled {
		// A contract with proofs may have begun since the offer was made. The offer stands until Expire withdraws it.
		ask.Proof = false
	}
	c := x.contract(now.contract)
	granted := x.covers(now.contract, ask) && (!ask.Proof || c.Binding != "" || slices.Contains(x.serving(p, ask), now.contract))
	if l.Project() != "" && !fresh {
		// A project has only one token, so its users join it whatever else has changed (rule T4).
		granted = c.Doc.Updates[l.Product].IsZero() || ask.ReleasedMs < c.Doc.Updates[l.Product].UnixMilli()
	}
	// A borrow that continues another counts for as long as that one (rule K11).
	endsMs := c.EndsMs()
	for _, successor := range l.Held.Charge.GetSuccessors() { // rule C5
		endsMs = max(endsMs, x.contract(successor).EndsMs())
	}
	if !granted || l.Borrow && l.EndsMs > endsMs && !x.resumed() {
		return fmt.Sprintf("contract %s bears lease %d, and would not grant %v", now.contract, l.ID, ask)
	}
	return ""
}

// resumed reports whether a checkout has replaced a lease.
func (x *mixedStep) resumed() bool {
	replaced := func(c *fsmpb.SeatChange) bool { return c.Cause == leases.CauseReplaced }
	return slices.ContainsFunc(x.outcome.SeatChanges, replaced)
}

// limitsOf adds up what is out for each count of each limit, and returns the limits beside it. Sessions that share
// seats count with one of them.
func limitsOf(v *fsm.View, out []seatsOfRow) (used, most map[string]uint64) {
	used, most = map[string]uint64{}, map[string]uint64{}
	for _, x := range withoutStandby(out) {
		p := v.PoolDefinition(x.pool)
		var quotas []pools.LimitCounter
		if x.offer != nil {
			quotas = v.RequesterOf(p, x.offer.Ask).LimitCounters(x.product)
		}
		if x.leases != nil && x.leases[0].Borrow {
			x.leases = x.leases[:1] // H4: limits count a borrowed seat for its borrower
		}
		for _, l := range x.leases {
			quotas = append(quotas, v.HolderOf(p, l).LimitCounters(x.product)...)
		}
		counts := map[string]int{}
		for _, q := range quotas {
			counts[q.Key(p)], most[q.Key(p)] = counts[q.Key(p)]+1, q.Seats
		}
		for key, n := range counts {
			// It is open which of a key's seats a part of its sessions uses.
			if h := v.Holding(x.row); h == nil || h.Number == 0 || n == len(x.leases) {
				used[key] += x.n
			} else {
				used[key] += 1 << 32
			}
		}
	}
	return used, most
}

func (x *mixedStep) growth() string {
	if x.body.GetObserve() != nil {
		return "" // the other server asks nobody
	}
	for _, now := range x.after {
		p := x.now.PoolDefinition(now.pool)
		grant := x.grant(now.contract, now.line)
		for what, of := range map[[3]string]uint64{
			{"", now.contract, now.line}: grant.Quantity + grant.Overdraft, {now.pool, "", ""}: p.Size,
		} {
			if used := sumOf(x.after, what[0], what[1], what[2]); used > max(of, sumOf(x.before, what[0], what[1], what[2])) {
				return fmt.Sprintf("%v has %d out of %d", what, used, of)
			}
		}
	}
	onStandby := func(c *fsmpb.SeatChange) bool { return c.Event == leases.StandbyGranted }
	if slices.ContainsFunc(x.outcome.SeatChanges, onStandby) {
		return "" // an isolated node may have exceeded a limit (S10)
	}
	unshared := func(c *fsmpb.SeatChange) bool { return c.Event == fsmpb.SeatEvent_SEAT_EVENT_BORROW_UNSHARED }
	if slices.ContainsFunc(x.outcome.SeatChanges, unshared) && (x.ask == nil || x.ask.BorrowDays > 0) {
		return "" // sessions keep the seat of an ended borrow, even beyond a limit (H4)
	}
	// The limits and the groups are today's, for both counts.
	before, _ := limitsOf(x.now, slices.DeleteFunc(slices.Clone(x.before), func(y seatsOfRow) bool { return !x.hasPool(y.pool) }))
	after, most := limitsOf(x.now, x.after)
	for _, key := range slices.Sorted(maps.Keys(after)) {
		if after[key] > max(most[key], before[key]) && after[key] < 1<<32 {
			return fmt.Sprintf("limit %q has %d out of %d", key, after[key], most[key])
		}
	}
	return ""
}

func (x *mixedStep) hasPool(name string) bool {
	_, ok := x.now.PoolTable().Get(name)
	return ok
}

// newcomer returns the pool of a checkout that met no seats of its own and no work for Expire, or nil.
func (x *mixedStep) newcomer() *pools.Pool {
	p := x.now.PoolDefinition(x.ask.GetPool())
	due, pending := x.was.NextDue()
	if x.body.GetCheckout() == nil || x.body.GetCheckout().Replaces != nil || pending && due <= x.now.Now.WallMs ||
		x.was.AnyLeaseLingers() {
		return nil
	}
	isBorrow := func(l *leases.Lease) bool { return l.Borrow }
	if x.ask.BorrowDays > 0 && slices.ContainsFunc(x.was.LeaseTable().Values(), isBorrow) &&
		(x.ask.Fingerprint != "" || x.resumed()) {
		return nil
	}
	return p
}

func (x *mixedStep) overdraft() string {
	p := x.newcomer()
	if p == nil || x.was.TicketTable().Len() > 0 || x.ask.BorrowDays > 0 {
		return ""
	}
	for _, id := range p.Contracts() {
		line, _ := x.weight(id, x.ask)
		used := sumOf(x.after, "", id, line)
		if used > max(x.grant(id, line).Quantity, sumOf(x.before, "", id, line)) &&
			slices.ContainsFunc(x.serving(p, x.ask), func(other string) bool { return x.hasRoom(x.before, p, other, x.ask, false) }) {
			return "it took overdraft of " + id
		}
	}
	return ""
}

func (x *mixedStep) losses() string {
	var lost []*fsmpb.SeatChange
	for _, c := range x.outcome.SeatChanges {
		if c.Event == leases.LeaseEnded || c.Event == leases.TicketEnded ||
			c.Event == leases.CostChanged || c.Event == leases.OfferWithdrawn {
			lost = append(lost, c)
		}
	}
	// With several, the room may have come too late for this one.
	if x.body.GetExpire() == nil || len(lost) != 1 || lost[0].Cause != leases.CausePoolEnded ||
		x.asks[lost[0].Lease] == nil || x.outcome.GetExpired().Moved > 0 {
		return ""
	}
	l := x.was.LeaseTable().Row(lost[0].Lease)
	p := x.now.PoolDefinition(l.Pool)
	if p == nil || x.now.PoolHasEnded(p) || l.Borrow || l.Lingering || l.Withdrawn() || l.Held.Count == 0 {
		return ""
	}
	x.reached("ended with its contract", true)
	// A lease can have seats of several contracts, and a revision may have made them differ since.
	charged := x.was.PoolByID(l.PoolID).ChargedTo(l.Held.Charge, l.Held.Count)
	ended := slices.IndexFunc(charged, func(q *fsmpb.Quantity) bool { return x.now.ContractNamed(q.Name).HasEnded(x.now.Now) })
	from := x.contract(charged[max(ended, 0)].Name)
	old := x.was.ContractNamed(from.Key())
	for _, id := range x.serving(p, x.asks[l.ID]) {
		if id == old.Key() && old.EndsMs() < from.StartMs() {
			continue // One late Expire has both ended the contract and, after a gap, begun its renewal.
		}
		if contracts.SameSeatDefinition(x.contract(id), from, l.Product) &&
			x.hasRoom(x.after, p, id, x.asks[l.ID], true) {
			return fmt.Sprintf("lease %d has ended, and %s has room", l.ID, id)
		}
	}
	return ""
}

func (x *mixedStep) replaced() string {
	id := x.body.GetCheckout().GetReplaces().GetLease()
	old, ended := x.was.FindLease(id)
	if ended != nil || x.now.LeaseHasEnded(old) {
		return ""
	}
	_, stays := x.now.LeaseTable().Get(id)
	next := x.outcome.GetLease()
	x.reached("replaced", next != nil)
	switch {
	case !old.Borrow && next.GetMoved(),
		!old.Borrow && x.ask.Fingerprint != "" && x.now.LoginsShare(next.GetLease().GetPool(), x.ask.Product):
		// The request may be for a borrow that exists instead (K11, K13). The program then checks its own lease in,
		// as TestSeatChecksInTheLeaseThatABorrowHasLeft in package client shows.
	case stays != (next == nil):
		return fmt.Sprintf("lease %d is there: %t", id, stays)
	case next != nil && old.Borrow && next.Lease.EndsMs < old.EndsMs:
		return fmt.Sprintf("lease %d would have lasted longer", id)
	}
	return ""
}

func (x *mixedStep) sharers() string {
	for _, c := range x.outcome.SeatChanges {
		x.reached("shared a borrow", c.Event == fsmpb.SeatEvent_SEAT_EVENT_BORROW_SHARED)
		x.reached("outlasted a borrow", c.Event == fsmpb.SeatEvent_SEAT_EVENT_BORROW_UNSHARED)
	}
	ask := x.body.GetCheckout()
	for _, l := range x.was.LeaseTable().Values() {
		_, stays := x.now.LeaseTable().Get(l.ID)
		if ask.GetBorrowDays() > 0 && !stays && !l.Borrow && !l.Lingering && l.ID != ask.Replaces.GetLease() {
			return fmt.Sprintf("lease %d is gone", l.ID)
		}
	}
	for _, l := range x.now.LeaseTable().Values() {
		hasSeats := func(row seatsOfRow) bool { return slices.Contains(row.leases, l) && row.all >= l.Count() }
		if !slices.ContainsFunc(x.after, hasSeats) {
			return fmt.Sprintf("lease %d has no seat", l.ID)
		}
	}
	return ""
}

func (x *mixedStep) free() string {
	tables := x.now.SeatTables()
	for _, p := range x.now.Pools("", "", 10) {
		for i, product := range p.Products {
			// Nothing in the pools names Eve, but limits for each person and host count her too.
			denial := func(count uint64) *fsmpb.Refusal {
				ask := &fsmpb.Checkout{Pool: p.Name, Product: product.Name, Count: count}
				ask.User, ask.Client = "eve@z.example", "h9"
				return tables.Decide(seats.Request{Ask: ask}).Refusal()
			}
			n := p.Free[i].Seats
			if denial(n+1) == nil {
				return fmt.Sprintf("%d of %s are free in %s, and more are granted", n, product.Name, p.Name)
			}
			if refusal := denial(max(n, 1)); n > 0 && len(p.Limits) == 0 && seats.LacksSeats(refusal) {
				return fmt.Sprintf("%d of %s in %s: %v", n, product.Name, p.Name, refusal)
			}
		}
	}
	return ""
}

// predictions compares a checkout with what the state before it would have explained, and with its dry run. Both count
// standby seats as free, so the checkout must have had none in its way.
func (x *mixedStep) predictions() string {
	if x.body.GetCheckout() == nil || len(x.was.At(x.now.Now.WallMs).RecallableStandby()) > 0 ||
		len(x.was.RecallableStandby()) > 0 {
		return ""
	}
	dry, err := x.was.DryRun(x.command, x.Now.UnixMilli())
	if err != nil {
		return err.Error()
	}
	dry.Index, dry.Term = x.outcome.Index, x.outcome.Term
	if !proto.Equal(dry, x.outcome) {
		return fmt.Sprint("the dry run came to ", dry)
	}
	explained := x.explainedDenial()
	actual := x.outcome.Refusal
	switch code := refusals.Code(actual.GetCode()); {
	case x.outcome.GetTicket() != nil, code == refusals.QueueFull, code == refusals.UserQueueFull:
		if seats.LacksSeats(explained) {
			return ""
		}
	case explained.GetCode() == actual.GetCode():
		// A checkout adds hints after the facts.
		facts := actual.GetFacts()[:min(len(actual.GetFacts()), len(explained.GetFacts()))]
		if slices.EqualFunc(facts, explained.GetFacts(), func(a, b *fsmpb.Fact) bool { return proto.Equal(a, b) }) {
			return ""
		}
	}
	return fmt.Sprint("the explanation came to ", explained)
}

// explainedDenial returns the first failed condition in the explanation of the checkout, or nil.
func (x *mixedStep) explainedDenial() *fsmpb.Refusal {
	ask := store.Clone(x.body.GetCheckout())
	ask.Ip, ask.Proof, ask.SignIn = x.command.Ip, x.command.Proof, x.command.ActorName
	var conditions []seats.Condition
	if ask.Choice == nil {
		conditions, _ = x.was.Explain(ask, x.command.Actor, x.Now.UnixMilli())
	} else if answers, refusal := x.was.ExplainChoice(ask, x.command.Actor, x.Now.UnixMilli()); refusal != nil {
		return refusal
	} else {
		conditions = answers[slices.IndexFunc(answers, func(a seats.PoolAnswer) bool { return a.Chosen })].Conditions
	}
	for _, c := range conditions {
		if c.Refusal != nil {
			return c.Refusal
		}
	}
	return nil
}

func (x *mixedStep) people() string {
	l := x.outcome.GetLease().GetLease()
	if p := x.now.PoolDefinition(l.GetPool()); p == nil || p.LoginDomain != "x.org" ||
		l.Seat != "person" || l.User != "ann@x.org" {
		return ""
	}
	login := store.Clone(l)
	login.User, login.ByLogin = "ann", false
	if leases.HoldingKey(l) != leases.HoldingKey(login) {
		return "ann has another holding"
	}
	return ""
}

func (x *mixedStep) rests() string {
	if !x.outcome.GetExpired().GetMore() {
		return ""
	}

	// These histories are so small that a further Expire only has the consequences of the one before.
	const rounds = 5
	s := x.now.Fork()
	for range rounds {
		if !x.applyTo(s, MustCommand(x.T, "", ExpireBody())).GetExpired().GetMore() {
			return ""
		}
	}
	return fmt.Sprintf("it still wants to go on after %d more", rounds)
}

func (x *mixedStep) usage() string {
	now := x.now.Now.Wall()
	for _, c := range x.now.ContractTable.Values() {
		for _, row := range x.now.Metered(c, base.MonthOf(now), now) {
			if used := sumOf(withoutStandby(x.after), "", c.Key(), row.Product); row.Peak < used {
				return fmt.Sprintf("%s has a peak of %d %s, and %d are in use", c.Key(), row.Peak, row.Product, used)
			}
		}
	}
	return ""
}
