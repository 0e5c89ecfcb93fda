package seats_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
	"github.com/licet/licet/internal/testsupport/seatmix"
)

// busyPools is a short random history of two pools with long queues.
type busyPools struct {
	*Replica
	world     seatmix.World
	seat      signed.Terms
	resources bool
	revision  uint64
}

func (b *busyPools) revise(id string) {
	doc := b.world.Contract(id, b.seat)
	b.revision++
	doc.Revision = b.revision
	b.Do(ContractBody(MustSign(b.T, doc, VendorKey)))
}

func (b *busyPools) open(name string) {
	for b.State.PoolDefinition(name) == nil {
		p := b.world.Pool(name, seatmix.Without("end", "queue limits", "restriction"))
		if b.resources {
			p = b.world.ResourcePool(name)
		}
		p.QueueLimit = 30
		b.Do(PoolBody(p, true))
	}
	b.Do(ActivatePoolBody(name, true))
}

func (b *busyPools) request(p *fsmpb.Pool) {
	draw := b.world.Checkout
	if b.resources {
		draw = b.world.SelectingCheckout
	}
	x := draw(p)
	x.Holder = Holder(1)
	if b.world.OneIn(3, "") {
		x.User = fmt.Sprint("u", b.world.Dice("", 8), "@x.org")
	}
	if b.world.OneIn(5, "") {
		x.Pool, x.Choice = "", new(fsmpb.Choice)
	}
	b.Do(CheckoutBody(x))
}

func (b *busyPools) step() {
	dice := b.world.Dice
	p := store.Clone(b.State.PoolDefinition(seatmix.Pick(dice, "", "p0", "p0", "p1")).Pool)
	leases, tickets := b.State.LeaseTable().Rows.Keys(), b.State.TicketTable().Values()
	switch n := dice("", 24); {
	case n < 6 && len(leases) > 0:
		b.Do(CheckInBody(seatmix.Pick(dice, "", leases...), Holder(1)))
	case n < 10 && len(tickets) > 0:
		for _, x := range tickets {
			if x.Offered {
				b.Do(ClaimBody(x.ID, Holder(1)))
			}
		}
	case n == 10 && len(tickets) > 0:
		leave := &fsmpb.LeaveQueue{Ticket: seatmix.Pick(dice, "", tickets...).ID, Holder: Holder(1)}
		b.Do(&fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: leave}})
	case n == 11:
		b.world.Change(p, seatmix.Without("end", "follow"))
		b.Do(PoolBody(p, false))
	case n == 12:
		setGroup(b.Replica, "eng", seatmix.Pick(dice, "", seatmix.Members...))
	case n == 13 && dice.OneIn(2, ""):
		b.revise(seatmix.Pick(dice, "", b.world.Contracts...))
	case n == 13:
		b.Now = b.Now.Add(25 * time.Second)
		b.Must(ExpireBody())
	default:
		b.request(p)
	}
}

// Q2, Q10, D6: a command serves the queues by shortcuts, which must miss no ticket. The replica compares the queues
// with fresh decisions after each command, and the indexes with the rows.
func TestBusyQueuesMissNoTicket(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it needs 40 histories")
	}
	t.Parallel()
	var leases, tickets uint64
	for seed := range uint64(40) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			dice := func(_ string, n int) int { return random.IntN(n) }
			b := &busyPools{
				Replica: NewReplica(t), world: seatmix.World{Dice: dice, Now: Epoch, Contracts: []string{"a", "b"}},
				seat: seatmix.Pick(dice, "", seatmix.Seats...), resources: seed%5 == 0,
			}
			b.revise("a")
			b.revise("b")
			b.open("p0")
			b.open("p1")
			for range 80 {
				b.step()
			}
			leases += b.State.Counters.LastLease
			tickets += b.State.Counters.LastTicket
		})
	}
	if leases < 200 || tickets < 200 {
		t.Errorf("the histories had %d leases and %d tickets, want at least 200 of each", leases, tickets)
	}
}
