package seats_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
	"github.com/licet/licet/internal/testsupport/seatmix"
)

// farmRun is a history with long queues, in which several products, pools and kinds of limit meet. The other histories
// seldom have more than a few tickets.
type farmRun struct {
	*mixedRun
	dice         *rand.Rand
	users, hosts int
	cost         uint64 // roughly what a seat weighs
}

var farmProducts = []string{"x", "y", "z"}

func roll[T any](f *farmRun, values ...T) T { return values[f.dice.IntN(len(values))] }

func (f *farmRun) chance(n int) bool { return f.dice.IntN(n) == 0 }

func (m *mixedRun) playFarm(t *rapid.T) {
	source := rand.NewPCG(rapid.Uint64().Draw(t, "seed"), rapid.Uint64().Draw(t, "stream"))
	f := &farmRun{mixedRun: m, dice: rand.New(source)}
	f.users, f.hosts, f.cost = roll(f, 2, 4, 12), roll(f, 2, 5, 20), roll[uint64](f, 1, 1, 1, 3)
	seat := roll(f, signed.Terms{}, signed.Terms{}, roll(f, seatmix.Seats...))
	for _, id := range []string{"a", "b", "c"} {
		f.sell(id, seat)
	}
	for _, name := range []string{"g0", "g1"} {
		members := &fsmpb.Members{Users: []string{f.user(), f.user(), f.user()}}
		f.step(ChangeGroupBody(&fsmpb.ChangeGroup{Group: name, Replace: true, Add: members}))
	}
	for _, name := range []string{"p0", "p1", "p2"} {
		f.definePool(name)
	}

	for range 300 {
		switch n := f.dice.IntN(100); {
		case n < 45:
			f.submit()
		case n < 70:
			f.finish()
		case n < 94:
			f.answerOffer()
		case n < 96:
			f.Now = f.Now.Add(roll(f, time.Second, 20*time.Second))
			f.step(ExpireBody())
		case n < 98:
			add, remove := &fsmpb.Members{Users: []string{f.user()}}, &fsmpb.Members{Users: []string{f.user()}}
			f.step(ChangeGroupBody(&fsmpb.ChangeGroup{Group: roll(f, "g0", "g1"), Add: add, Remove: remove}))
		case n < 99:
			f.definePool(roll(f, "p0", "p1", "p2"))
		default:
			f.sell(roll(f, "a", "b", "c"), seat)
		}
	}
}

func (f *farmRun) user() string { return fmt.Sprint("u", f.dice.IntN(f.users)) }

func (f *farmRun) sell(id string, seat signed.Terms) {
	doc := SeatContract(id, map[string]signed.Product{})
	doc.Terms, doc.Updates = map[string]signed.Terms{}, map[string]time.Time{}
	for _, product := range farmProducts {
		doc.Products[product] = signed.Product{Model: signed.Floating, Quantity: roll[uint64](f, 2, 4, 8, 20)}
		if f.cost > 1 {
			doc.Products["units"] = signed.Product{Model: signed.Floating, Quantity: roll[uint64](f, 10, 30, 60)}
			seat.Uses, seat.Cost = "units", roll[uint64](f, 2, 3, 5)
		}
		if seat.Uses != "" || seat.Seat != "" {
			doc.Terms[product] = seat
		}
		if f.chance(4) {
			doc.Updates[product] = seatmix.Releases[1]
		}
	}
	if old := f.docs[id]; old != nil {
		doc.Revision = old.Revision + 1
	}
	f.docs[id] = doc
	f.step(ContractBody(MustSign(f.T, doc, VendorKey)))
}

func (f *farmRun) definePool(name string) {
	bought := roll(f, []string{"a"}, []string{"a", "b"}, []string{"b", "c"}, []string{"c", "a", "b"})
	p := &fsmpb.Pool{
		Name: name, Contract: bought[0], MoreContracts: bought[1:], Shared: !f.chance(3),
		Size: f.cost * roll[uint64](f, 6, 12, 20, 60), QueueLimit: 200, TicketTtl: roll[uint32](f, 60, 900),
		PassFor: roll[uint32](f, 0, 0, 30), MaxHeadStart: roll[uint32](f, 0, 20),
	}
	if f.users <= 4 && f.chance(3) && !f.plainFarm { // Q10 lets the lingering seats of further users wait
		p.Linger = 30
	}
	for _, product := range farmProducts {
		x := &fsmpb.PoolProduct{Name: product, Cap: f.cost * roll[uint64](f, 0, 2, 4, 6)}
		if f.chance(4) && !f.plainFarm {
			x.Reservations = []*fsmpb.Reservation{{Name: "r", Seats: f.cost, Groups: []string{"g1"}}}
		}
		p.Products = append(p.Products, x)
	}
	for i := range f.dice.IntN(5) {
		limit := &fsmpb.Limit{
			Name: fmt.Sprint("l", i), Each: roll(f, pools.EachPerson, pools.EachMachine, pools.EachGroup, ""),
			Product: roll(f, "", "", "", "x", "y"), Seats: f.cost * roll[uint64](f, 2, 3, 4, 7, 14),
		}
		if limit.Each == pools.EachGroup || limit.Each == "" {
			limit.Groups = roll(f, []string{"g0"}, []string{"g0", "g1"})
		}
		p.Limits = append(p.Limits, limit)
	}

	create := f.State.PoolDefinition(name) == nil
	if f.step(PoolBody(p, create)).Refusal != nil {
		p.Shared = true
		f.step(PoolBody(p, create))
	}
	f.step(ActivatePoolBody(name, true))
}

func (f *farmRun) submit() {
	ask := &fsmpb.Checkout{
		Pool: roll(f, "p0", "p0", "p0", "p1", "p2", ""), Product: roll(f, "x", "x", "x", "y", "y", "z"),
		User: f.user(), Client: fmt.Sprint("h", f.dice.IntN(f.hosts)), Count: roll[uint64](f, 1, 1, 1, 2, 3),
		Holder: Holder(1), Queue: !f.chance(8), HeadStart: roll[uint32](f, 0, 0, 0, 0, 0, 15),
		ReleasedMs: roll(f, 0, 0, seatmix.Releases[2].UnixMilli()),
	}
	if ask.Pool == "" {
		ask.Choice = new(fsmpb.Choice)
	}
	f.step(CheckoutBody(ask))
}

func (f *farmRun) finish() {
	if leases := f.State.LeaseTable().Rows.Keys(); len(leases) > 0 {
		f.step(CheckInBody(roll(f, leases...), Holder(1)))
	}
}

func (f *farmRun) answerOffer() {
	for _, ticket := range f.State.TicketTable().Values() {
		switch {
		case f.chance(100):
			leave := &fsmpb.LeaveQueue{Ticket: ticket.ID, Holder: Holder(1)}
			f.step(&fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: leave}})
			return
		case f.chance(100):
			f.step(FrontBody(roll(f, f.State.TicketTable().Rows.Keys()...)))
			return
		case ticket.Offered:
			f.step(ClaimBody(ticket.ID, Holder(1)))
			return
		}
	}
}

// whoHasSeats lists the leases, the offers and the queues of each ticket.
func whoHasSeats(s *fsm.State) (list []string) {
	for _, l := range s.LeaseTable().Values() {
		list = append(list, fmt.Sprintln("lease", l.ID, l.Pool, l.User, l.Held.Count, l.Lingering))
	}
	for _, x := range s.TicketTable().Values() {
		list = append(list, fmt.Sprintln("ticket", x.ID, x.PoolIDs(), x.Offered, x.Held.Count))
	}
	return list
}

// serveAllQueues reports whether it has made an offer.
func serveAllQueues(s *fsm.State) bool {
	direct := SeatsOf(s)
	direct.MarkContractsChanged(s.ContractTable.Rows.Keys()...)
	direct.ServeQueues()
	return len(direct.OfferWaits) > 0
}

// applyAfterServing first makes the offers that the mere passing of time has allowed, as when pass_for ends. It also
// returns the state just before the command.
func (m *mixedRun) applyAfterServing(c *fsmpb.Command) (*fsm.View, *fsmpb.Outcome) {
	if m.State.Now.WallMs != m.Now.UnixMilli() {
		m.State.Now = m.State.Now.Tick(m.Now.UnixMilli(), 0)
		serveAllQueues(m.State)
	}
	return m.State.View(), m.applyTo(m.State, c)
}

func (m *mixedRun) applyTo(s *fsm.State, c *fsmpb.Command) *fsmpb.Outcome {
	outcomes, err := s.Apply(s.LastIndex+1, 1, m.entry(c))
	if err != nil {
		m.T.Fatal(err)
	}
	return outcomes[0]
}

// Q2, Q10, D6: although a command looks at few tickets, it leaves none that could get an offer.
func TestCommandsReachAllTicketsThatTheyAffect(t *testing.T) {
	t.Parallel()
	longest := 0
	rapid.Check(t, func(t *rapid.T) {
		m := newMixedRun(t, nil, rules.Newest)
		m.apply = func(c *fsmpb.Command) *fsmpb.Outcome {
			_, o := m.applyAfterServing(c)
			served := m.State.View().Fork()
			if serveAllQueues(served) {
				body, _ := fsm.DecodeBody(c.Body)
				Equal(t, fmt.Sprint("the seats after ", body), whoHasSeats(m.State), whoHasSeats(served))
			}
			if m.State.LastIndex%50 == 0 {
				CheckDerived(t, m.State)
			}
			longest = max(longest, m.State.TicketTable().Len())
			return o
		}
		m.playFarm(t)
	})
	if longest < 50 && !testing.Short() {
		t.Errorf("at most %d tickets waited; want 50", longest)
	}
}
