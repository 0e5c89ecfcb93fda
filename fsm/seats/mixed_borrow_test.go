package seats_test

import (
	"cmp"
	"crypto/ed25519"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
	"github.com/licet/licet/internal/testsupport/seatmix"
)

// laptop is a machine with the signed borrows that it got, each in the place of the one before. It may have kept
// them all, whatever the cluster knows of them.
type laptop struct {
	name string
	// lock is the fingerprint to which its tokens are locked, or "".
	lock   string
	tokens []*signed.Borrow
	// text is the newest token, as it was signed.
	text string
	// seats is what the newest token was last charged to.
	seats []seatsOfRow
	// reduced has the contracts and lines that a revision has reduced since the newest token was signed.
	reduced map[[2]string]bool
}

func (l *laptop) lease() uint64 { return l.tokens[len(l.tokens)-1].Lease }

// worksAt returns how many seats a laptop can use offline at a time.
func (l *laptop) worksAt(at time.Time) (count uint64) {
	for _, b := range l.tokens {
		if at.Before(b.Expiry) {
			count = max(count, b.Count)
		}
	}
	return count
}

// followTokens notes the token that a command has signed, and drops the laptops whose borrows were returned, moved or
// revoked. It goes by commands and their results, and never by what the cluster still counts.
func (x *mixedStep) followTokens() (signedFor *laptop) {
	x.laptops = slices.DeleteFunc(x.laptops, func(l *laptop) bool {
		ended := x.outcome.GetLeaseEnded()
		deleted := x.outcome.GetPool().GetDeleted() && x.body.GetDeletePool().Pool == l.seats[0].pool
		moved := x.outcome.GetLease().GetMoved() && x.outcome.GetLease().Replaced == l.lease()
		x.reached("moved", moved)
		early := ended.GetLease() == l.lease() && !ended.Already || deleted || moved
		expired := l.worksAt(x.now.Now.Wall()) == 0
		if early && !expired {
			for _, row := range slices.DeleteFunc(slices.Clone(l.seats), x.wasUnpaid) {
				x.givenUp = append(x.givenUp, returnedSeats{row, l.lock})
			}
		}
		return early || expired
	})
	if status := x.outcome.GetLease(); status.GetLease().GetBorrow() {
		signedFor = x.laptopFor(status.Lease)
		if lock := x.now.BorrowLock(status.Lease); lock != nil {
			signedFor.lock = lock.Fingerprint
		}
		x.forgiveReturn(signedFor, status.Lease.Product)
		text, err := leases.BorrowToken(ClusterID, status).Sign(ClusterKey)
		if err != nil {
			x.T.Fatal(err)
		}
		token, err := signed.VerifyBorrow(text, []ed25519.PublicKey{PublicKey(ClusterKey)})
		if err != nil {
			x.T.Fatal(err)
		}
		signedFor.tokens, signedFor.text = append(signedFor.tokens, token), text
		signedFor.reduced = map[[2]string]bool{}
	}
	for _, l := range x.laptops {
		other := func(row seatsOfRow) bool { return row.leases == nil || row.leases[0].ID != l.lease() }
		if rows := slices.DeleteFunc(slices.Clone(x.after), other); len(rows) > 0 {
			l.seats = rows
		}
	}
	return signedFor
}

// returnedSeats are the seats of a borrow that has ended early, and the fingerprint to which it was locked.
type returnedSeats struct {
	seatsOfRow
	lock string
}

// wasUnpaid reports whether a row's contract had ended before the command, or granted less than was in use (C8).
func (x *mixedStep) wasUnpaid(row seatsOfRow) bool {
	c := x.contract(row.contract)
	if c == nil || !c.RequiresMachineLock(row.product) {
		return false
	}
	return c.HasEnded(x.now.Now) || !c.Grants(row.product) ||
		sumOf(x.before, "", row.contract, row.line) > soldAt(c, row.line, x.now.Now.Wall())
}

// forgiveReturn forgets the early ends that a laptop's new borrow may have made free (C8): the laptop's own, or the
// latest one if the laptop had unpaid seats. TestNoSeatIsPassedAroundWithoutLimit has the exact bound.
func (x *mixedStep) forgiveReturn(l *laptop, product string) {
	hadUnpaid := slices.ContainsFunc(l.seats, x.wasUnpaid)
	if hadUnpaid && x.givenUp != nil {
		x.givenUp = nil
		return
	}
	for _, last := range slices.Backward(x.returned) {
		if last.product == product && (hadUnpaid || last.lock == l.lock) {
			x.returned = slices.DeleteFunc(x.returned, func(y returnedSeats) bool { return y.row == last.row })
			return
		}
	}
}

// laptopFor returns the laptop of a new borrow. That is a further one, unless the borrow has replaced one of the
// same machine.
func (x *mixedStep) laptopFor(l *fsmpb.LeaseRecord) *laptop {
	name := fmt.Sprint(person.Login(l.User), " ", l.Client)
	for _, c := range x.outcome.SeatChanges {
		i := slices.IndexFunc(x.laptops, func(old *laptop) bool { return old.lease() == c.Lease })
		if i >= 0 && x.laptops[i].lock != "" && x.now.LoginsShare(l.Pool, l.Product) {
			_, host, _ := strings.Cut(x.laptops[i].name, " ")
			x.laptops[i].name = person.Login(l.User) + " " + host
		}
		if i >= 0 && c.Cause == leases.CauseReplaced && x.laptops[i].name == name &&
			(x.laptops[i].lock == "" || l.Locked && l.Fingerprint == x.laptops[i].lock) {
			x.reached("borrowed again without the handle", x.body.GetCheckout().Replaces == nil)
			return x.laptops[i]
		}
	}
	x.laptops = append(x.laptops, &laptop{name: name})
	return x.laptops[len(x.laptops)-1]
}

// soldAt returns what the documents of a contract sell of a line at a time.
func soldAt(c *contracts.Contract, line string, at time.Time) uint64 {
	doc := c.Doc
	for _, next := range c.PendingRevisions() {
		if !at.Before(next.Doc.Start) {
			doc = next.Doc
		}
	}
	return doc.Products[line].Quantity + doc.Products[line].Overdraft + doc.ExtraAt(at)[line]
}

// seatsAt returns what a laptop's seats are charged to at a time, when a successor may have taken them over (C5).
func (x *mixedStep) seatsAt(l *laptop, at time.Time) []seatsOfRow {
	row := l.seats[0]
	for _, key := range slices.Backward(row.leases[0].Held.Charge.GetSuccessors()) {
		if c := x.contract(key); !at.Before(c.Doc.Start) && at.UnixMilli() < c.EndsMs() {
			row.contract, row.n = key, row.all
			return []seatsOfRow{row}
		}
	}
	return l.seats
}

func (x *mixedStep) offlineAt(contract, line string, at time.Time) (n uint64) {
	for _, l := range x.laptops {
		if l.worksAt(at) > 0 {
			n += sumOf(x.seatsAt(l, at), "", contract, line)
		}
	}
	return n
}

// noteReductions tells the laptops which lines the command has reduced by a revision.
func (x *mixedStep) noteReductions() {
	for _, old := range x.was.ContractTable.Values() {
		next := x.contract(old.Key())
		if next == nil || next.Document == old.Document {
			continue
		}
		// A late command can begin several revisions, one after the other.
		begun := slices.DeleteFunc(old.PendingRevisions(),
			func(c *contracts.Contract) bool { return c.StartMs() > x.now.Now.WallMs })
		for line := range old.Doc.Products {
			had, _ := old.ProductLine(line)
			before := had.Quantity + had.Overdraft
			for _, c := range append(begun, next) {
				after := soldAt(&contracts.Contract{Doc: c.Doc}, line, x.now.Now.Wall())
				for _, l := range x.laptops {
					if after < before {
						l.reduced[[2]string{old.Key(), line}] = true
					}
				}
				before = after
			}
		}
	}
}

// runningOutAt returns how much of a row's line works offline with tokens from before the last reduction. Those are
// left to expire, and keep nobody from extending a borrow (C4).
func (x *mixedStep) runningOutAt(row seatsOfRow, at time.Time) (n uint64) {
	for _, l := range x.laptops {
		isOld := l.reduced[[2]string{row.contract, row.line}] || l.reduced[[2]string{row.contract, row.product}]
		if isOld && l.worksAt(at) > 0 {
			n += sumOf(x.seatsAt(l, at), "", row.contract, row.line)
		}
	}
	return n
}

func withoutBorrows(rows []seatsOfRow) []seatsOfRow {
	borrowed := func(x seatsOfRow) bool { return len(x.leases) > 0 && x.leases[0].Borrow }
	return slices.DeleteFunc(slices.Clone(rows), borrowed)
}

// breaksLowWater reports whether a request to borrow would leave too little for online use at a weight (K4).
func (x *mixedStep) breaksLowWater(p *pools.Pool, weight uint64) bool {
	for _, l := range x.was.LeaseTable().Values() {
		if l.Borrow && l.Pool == p.Name && l.Product == x.ask.Product {
			weight += l.Held.Count
		}
	}
	return x.ask.BorrowDays > 0 && weight+p.Product(x.ask.Product).GetLowWater() > p.Size
}

func (x *mixedStep) offline() string {
	x.noteReductions()
	now, signedFor := x.now.Now.Wall(), x.followTokens()
	for _, row := range x.after {
		same := func(was seatsOfRow) bool { return was.row == row.row && was.contract == row.contract }
		x.reached("withdrawn borrow", len(row.leases) > 0 && row.leases[0].Borrow && row.leases[0].Withdrawn())
		if slices.ContainsFunc(x.before, same) || x.body.GetObserve() != nil ||
			sumOf(x.after, "", row.contract, row.line) <= sumOf(x.before, "", row.contract, row.line) {
			continue
		}
		used := x.offlineAt(row.contract, row.line, now) + sumOf(withoutBorrows(x.after), "", row.contract, row.line)
		if sold, _ := x.contract(row.contract).ProductLine(row.line); used > sold.Quantity+sold.Overdraft {
			return fmt.Sprintf("with %s, %d of %s are in use or work offline, of %v", row.row, used, row.line, sold)
		}
	}
	if signedFor == nil {
		return ""
	}
	return x.outlasts(signedFor)
}

// outlasts checks a new token against what is known to be sold until it expires.
func (x *mixedStep) outlasts(l *laptop) string {
	now, earlier := x.now.Now.Wall(), &laptop{tokens: l.tokens[:len(l.tokens)-1]}
	lastMoment := l.tokens[len(l.tokens)-1].Expiry.Add(-time.Second)
	for _, row := range slices.Concat(l.seats, x.seatsAt(l, lastMoment)) {
		c := x.contract(row.contract)
		times := []time.Time{now}
		for _, b := range earlier.tokens {
			times = append(times, b.Expiry) // an extension takes effect then
		}
		for _, revision := range append(c.PendingRevisions(), c) {
			times = append(times, revision.Doc.Start)
			for _, extra := range revision.Doc.Extra {
				times = append(times, extra.Expiry)
			}
		}
		for _, at := range times {
			x.reached("borrow ends with extra seats", at.After(now) && at.Equal(l.tokens[len(l.tokens)-1].Expiry))
			used, sold := x.offlineAt(row.contract, row.line, at), soldAt(c, row.line, at)
			// A borrow that could be extended can also move (C4).
			if l.worksAt(now) == earlier.worksAt(now) || x.outcome.GetLease().GetMoved() {
				x.reached("extended after a reduction", used > sold)
				used -= x.runningOutAt(row, at)
			}
			charged := sumOf(x.seatsAt(l, at), "", row.contract, row.line) > 0
			if charged && !at.Before(now) && l.worksAt(at) > earlier.worksAt(at) && used > sold {
				return fmt.Sprintf("at %v, %d of %s work offline; %s sells %d", at, used, row.line, row.contract, sold)
			}
		}
	}
	return ""
}

// moves needs offline to have run. No history lasts for twelve months.
func (x *mixedStep) moves() string {
	x.returned = append(x.returned, x.givenUp...)
	for _, row := range x.givenUp {
		if contracts.IsResourceContract(row.contract) {
			continue // it has no terms, and goes with its pool
		}
		var n uint64
		for _, y := range x.returned {
			if y.contract == row.contract && y.product == row.product {
				n += (y.n + max(y.cost, 1) - 1) / max(y.cost, 1)
			}
		}
		terms := x.contract(row.contract).Doc.Terms[row.product].Borrow
		if terms != nil && (terms.Moves == nil && !terms.EarlyReturn ||
			terms.Moves != nil && n > uint64(*terms.Moves)) {
			return fmt.Sprintf("with %s, %d have ended early", row.row, n)
		}
	}
	x.reached("out of moves", refusals.Fact(x.outcome.Refusal, "moves") != nil)
	return ""
}

// activate borrows as a laptop does. If the response to its last request was lost, it lacks that handle.
func (m *mixedRun) activate(t *rapid.T) {
	p := m.drawPool(t)
	if p == nil {
		return
	}
	ask := WorldOf(t, m.Now).Borrow(p.Pool)
	ask.Holder = Holder(1)
	if len(m.laptops) > 0 && OneIn(t, 2, "again") {
		b := Pick(t, "token", Pick(t, "laptop", m.laptops...).tokens...)
		ask.Pool, ask.Product, ask.User, ask.Client = Pick(t, "pool", b.Pool, p.Name), b.Product, b.User, b.Client
		ask.Replaces = Pick(t, "handle", nil, &fsmpb.Replaced{Lease: b.Lease, Holder: Holder(1)})
	}
	if OneIn(t, 4, "any pool") {
		ask.Pool, ask.Choice = "", new(fsmpb.Choice)
	}
	m.step(CheckoutBody(ask))
}

// reduce has more laptops borrow, cuts a contract down to one seat, and has each laptop try to extend its borrow.
func (m *mixedRun) reduce(t *rapid.T) {
	sell := func(n uint64) {
		doc := *m.docs["a"]
		doc.Revision++
		doc.Start, doc.Expiry = Epoch, Epoch.AddDate(50, 0, 0)
		doc.Products = maps.Clone(doc.Products)
		doc.Products["cad"] = signed.Product{Model: signed.Floating, Quantity: n}
		doc.Products["units"] = signed.Product{Model: signed.Floating, Quantity: 4 * n}
		m.docs[doc.ID] = &doc
		m.step(ContractBody(MustSign(t, &doc, VendorKey)))
	}
	sell(10)
	for range 6 {
		m.activate(t)
	}
	sell(1)
	m.Now = m.Now.Add(time.Hour)
	for _, l := range slices.Clone(m.laptops) {
		b := l.tokens[len(l.tokens)-1]
		m.step(CheckoutBody(&fsmpb.Checkout{
			Pool: b.Pool, Product: b.Product, User: b.User, Client: b.Client, Count: b.Count, Fingerprint: l.lock,
			BorrowDays: pools.MaxCheckoutDays, Holder: Holder(1),
			Replaces: &fsmpb.Replaced{Lease: b.Lease, Holder: Holder(1)},
		}))
	}
}

func (m *mixedRun) giveBack(t *rapid.T) {
	if len(m.laptops) == 0 {
		m.activate(t)
		return
	}
	token := Pick(t, "laptop", m.laptops...).text
	m.step(&fsmpb.Body{Kind: &fsmpb.Body_ReturnBorrow{ReturnBorrow: &fsmpb.ReturnBorrow{Token: token}}})
}

// amend ends, restores, shrinks or enlarges a contract.
func (m *mixedRun) amend(t *rapid.T) {
	id := Pick(t, "contract", "a", "a", "b")
	m.docs[id] = WorldOf(t, m.Now).Amend(m.docs[id])
	doc := *m.docs[id]
	if m.State.HasRule(rules.Revision11) && OneIn(t, 3, "with later periods") {
		doc.Sale = m.randomSale(t, &doc)
	}
	waits := &fsmpb.PutContract{Document: MustSign(t, &doc, VendorKey), Waits: true}
	m.step(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: waits}})
	if !OneIn(t, 4, "the leader is late") {
		m.step(ExpireBody())
	}
}

// randomSale returns periods of cad with other seats and values, which follow the contract's first, or leave a gap.
func (m *mixedRun) randomSale(t *rapid.T, doc *signed.Contract) *signed.Sale {
	sale, p := &signed.Sale{Product: "cad"}, doc.FirstPeriod("cad")
	end := slices.MaxFunc([]time.Time{doc.Start, m.Now.Truncate(time.Second)}, time.Time.Compare)
	for range Pick(t, "periods", 1, 3) {
		p.Start = end.Add(Pick(t, "starts in", 10*time.Second, 8*time.Hour))
		p.Expiry = p.Start.Add(Pick(t, "lasts", 9000*time.Hour, 20*time.Second, 30*time.Hour))
		p.Seats = Pick[uint64](t, "seats", 1, 4)
		p.Values = Pick(t, "values", nil, map[string]string{"edition": "pro"})
		sale.Later, end = append(sale.Later, p), p.Start.Add(Pick(t, "next", 10*time.Second, 30*time.Hour))
	}
	return sale
}

// changeExpiry ends a contract soon, or prolongs it.
func (m *mixedRun) changeExpiry(t *rapid.T) {
	doc := *m.docs[Pick(t, "contract", "a", "a", "b")]
	doc.Revision++
	doc.Start = Epoch.AddDate(0, 0, -1)
	doc.Expiry = m.Now.Add(Pick(t, "lasts", 9000*time.Hour, 20*time.Second, 9000*time.Hour, 8*time.Hour))
	m.docs[doc.ID] = &doc
	m.step(ContractBody(MustSign(t, &doc, VendorKey)))
}

func (m *mixedRun) travel(t *rapid.T) {
	m.Now = m.Now.Add(Pick(t, "hours", 7*time.Hour, 30*time.Hour))
	m.wait(t)
}

// borrowBesideJob starts a program twice, and borrows the seat of the first.
func (m *mixedRun) borrowBesideJob(t *rapid.T) {
	p := m.drawPool(t)
	if p == nil {
		return
	}
	borrow := WorldOf(t, m.Now).Borrow(p.Pool)
	borrow.Holder = Holder(1)
	for range 2 {
		m.stepFrom(t, CheckoutBody(&fsmpb.Checkout{
			Pool: p.Name, Product: borrow.Product, User: borrow.User, Client: borrow.Client, Holder: Holder(1),
			ReleasedMs: WorldOf(t, m.Now).Release(),
		}))
	}
	borrow.Replaces = &fsmpb.Replaced{Lease: m.State.Counters.LastLease, Holder: Holder(1)}
	m.step(CheckoutBody(borrow))
}

// playBorrows plays a history in which seat says what counts as one seat.
func playBorrows(t *rapid.T, met map[[2]string]bool, seat signed.Terms) {
	newMixedRun(t, met, rules.Newest).playBorrows(t, seat)
}

func (m *mixedRun) playBorrows(t *rapid.T, seat signed.Terms) {
	w := WorldOf(t, m.Now)
	for _, id := range w.Contracts {
		m.docs[id] = m.randomContract(t, id, seat)
		m.step(ContractBody(MustSign(t, m.docs[id], VendorKey)))
	}
	for _, name := range []string{"p0", "p1"} {
		p := w.Pool(name, seatmix.Without("limits", "restriction", "borrowing", "end", "stricter seat"))
		p.Contract, p.MoreContracts = "a", Pick(t, "more contracts", nil, []string{"b"})
		p.Shared = cmp.Or(p.Shared, name == "p0")
		m.step(PoolBody(p, true))
		m.step(ActivatePoolBody(name, true))
	}
	actions := map[string]func(*rapid.T){
		"checkout": m.checkout, "lease": m.touchLease, "pool": m.changePool, "return": m.giveBack, "travel": m.travel,
	}
	for i := range 4 {
		actions[fmt.Sprint("activate ", i)], actions[fmt.Sprint("amend ", i%3)] = m.activate, m.amend
	}
	if seat.Seat != signed.SeatSession {
		actions["wait"], actions["ticket"], actions["return again"] = m.wait, m.touchTicket, m.giveBack
		for i := range 4 {
			actions[fmt.Sprint("beside a job ", i)] = m.borrowBesideJob
			actions[fmt.Sprint("amend ", i%2)] = m.changeExpiry
		}
	}
	for range 2 {
		t.Repeat(actions)
	}
	m.reduce(t)
}

// K10 to K13: laptops borrow, move and lose responses, while contracts end, come back and shrink. What works
// offline never lets a grant exceed what was sold.
func TestMixedBorrows(t *testing.T) {
	t.Parallel()
	met := map[[2]string]bool{}
	rapid.Check(t, func(t *rapid.T) { playBorrows(t, met, signed.Terms{}) })
	if testing.Short() {
		return // a few histories don't reach the rare events
	}

	for _, name := range []string{
		"withdrawn borrow", "borrowed again without the handle", "borrow ends with extra seats",
		"moved", "out of moves", "extended after a reduction",
	} {
		for seed := 0; seed < 300 && !met[[2]string{name, ""}]; seed++ {
			rapid.Custom(func(t *rapid.T) int { playBorrows(t, met, signed.Terms{}); return 0 }).Example(seed)
		}
		if !met[[2]string{name, ""}] {
			t.Errorf("this never happened: %s", name)
		}
	}
}

// H4: the same, while running programs share the borrowed seats.
func TestMixedSharedBorrows(t *testing.T) {
	t.Parallel()
	met := map[[2]string]bool{}
	shared := slices.DeleteFunc(slices.Clone(seatmix.Seats), func(x signed.Terms) bool { return x.Seat == "" })
	rapid.Check(t, func(t *rapid.T) { playBorrows(t, met, Pick(t, "one seat", shared...)) })
	if testing.Short() {
		return // a few histories don't reach the rare events
	}

	if !met[[2]string{"outlasted a borrow", ""}] {
		t.Error("no session outlasted a borrow")
	}
}
