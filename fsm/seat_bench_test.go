package fsm_test

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// Every benchmark state has this many pools, waiting tickets and remembered requests. Only the
// number of leases varies.
const (
	benchPools    = 10_000
	benchTickets  = 100_000
	benchRequests = 250_000
)

// seatShape says how n leases are spread. The fields give the number of busy pools, and the leases
// and waiting tickets for product a in each of them. Every pool also has one free seat of product
// b.
type seatShape struct{ n, pools, leases, tickets int }

func shapeOf(n int) seatShape {
	leases := max(1, n/benchPools)
	return seatShape{n, n / leases, leases, benchTickets / (n / leases)}
}

func (x seatShape) pool(i int) string { return benchPool(i % x.n / x.leases) }

var seatViews = map[int]*fsm.View{}

func benchPool(n int) string { return fmt.Sprintf("pool-%05d", n) }

func benchHolder(n int) []byte {
	h := make([]byte, leases.HandleHashSize)
	binary.BigEndian.PutUint64(h, uint64(n)+1)
	return h
}

// seatView returns a cached state with n live leases, built with real commands. Leases and tickets
// are numbered from 1 in pool order.
func seatView(b *testing.B, n int) *fsm.View {
	b.Helper()
	if v := seatViews[n]; v != nil {
		return v
	}
	r := &Replica{T: b, State: fsm.New(), Now: Epoch}
	r.Must(InitialiseBody())
	c := NewContract("acme", 1, nil)
	c.Products = map[string]signed.Product{
		"a": {Model: signed.Floating, Quantity: signed.MaxQuantity},
		"b": {Model: signed.Floating, Quantity: signed.MaxQuantity},
	}
	r.Must(ContractBody(MustSign(b, c, VendorKey)))
	s, shape := r.State, shapeOf(n)
	step := func(body *fsmpb.Body) {
		s.LastIndex++
		o := s.Step(MustCommand(b, fmt.Sprint("x", s.LastIndex), body), body)
		if o.Refusal != nil {
			b.Fatal(refusals.Detail(o.Refusal))
		}
	}
	for p := range benchPools {
		step(PoolBody(&fsmpb.Pool{
			Name: benchPool(p), Contract: "acme", Size: uint64(shape.leases + 1), QueueLimit: 1000,
			TtlMax: 30 * 24 * 3600, TicketTtl: 30 * 24 * 3600,
			Products: []*fsmpb.PoolProduct{{Name: "a", Cap: uint64(shape.leases)}, {Name: "b"}},
		}, true))
		step(ActivatePoolBody(benchPool(p), true))
	}
	for i := range n {
		step(CheckoutBody(&fsmpb.Checkout{
			Pool: shape.pool(i), Product: "a", User: fmt.Sprintf("user-%07d@example.org", i), Client: fmt.Sprintf("host-%07d", i),
			Ttl: benchTTL(i), Holder: benchHolder(i),
		}))
	}
	for i := range benchTickets {
		step(CheckoutBody(&fsmpb.Checkout{
			Pool: benchPool(i / shape.tickets), Product: "a", User: fmt.Sprintf("waiter-%07d@example.org", i),
			Client: "host", Queue: true, Ttl: benchTTL(i), Holder: benchHolder(i),
		}))
	}
	for i := 0; s.RequestIndex.Len() < benchRequests; i++ {
		step(renewBody(i % n))
	}
	seatViews[n] = s.View()
	return seatViews[n]
}

// benchTTL returns a TTL between one and two hours, so that a pool's leases end in mixed order.
func benchTTL(i int) uint32 { return uint32(3600 + i*7919%3600) }

func renewBody(lease int) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: uint64(lease + 1), Holder: benchHolder(lease)}}}
}

// seatSteps lists pairs of commands that leave the state's size unchanged.
var seatSteps = []struct {
	kind string
	// pair builds pair number k. i selects the lease or pool.
	pair func(s *fsm.State, x seatShape, i, k int) [2]*fsmpb.Body
}{
	{"checkout+check-in", func(s *fsm.State, _ seatShape, i, k int) [2]*fsmpb.Body {
		next := s.Counters.LastLease + 1 + uint64(k)
		return [2]*fsmpb.Body{
			CheckoutBody(&fsmpb.Checkout{
				Pool: benchPool(i % benchPools), Product: "b", User: newUser(i), Client: "host", Holder: benchHolder(i),
			}),
			{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: next, Holder: benchHolder(i)}}},
		}
	}},
	{"renew+renew", func(_ *fsm.State, x seatShape, i, _ int) [2]*fsmpb.Body {
		return [2]*fsmpb.Body{renewBody(i % x.n), renewBody((i + x.n/2) % x.n)}
	}},
	{"enqueue+leave", func(s *fsm.State, x seatShape, i, k int) [2]*fsmpb.Body {
		next := s.Counters.LastTicket + 1 + uint64(k)
		return [2]*fsmpb.Body{
			CheckoutBody(&fsmpb.Checkout{
				Pool: x.pool(i), Product: "a", User: newUser(i), Client: "host", Queue: true, Holder: benchHolder(i),
			}),
			{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: &fsmpb.LeaveQueue{Ticket: next, Holder: benchHolder(i)}}},
		}
	}},
	{"denied+denied", func(_ *fsm.State, x seatShape, i, _ int) [2]*fsmpb.Body {
		denied := CheckoutBody(&fsmpb.Checkout{
			Pool: x.pool(i), Product: "a", User: newUser(i), Client: "host", Holder: benchHolder(i),
		})
		return [2]*fsmpb.Body{denied, denied}
	}},
}

func newUser(i int) string { return fmt.Sprintf("new-%07d@example.org", i) }

// BenchmarkSeats applies pairs of commands to states of several sizes. A pair counts as two
// operations. Leases and pools are shuffled, so that no cache helps.
func BenchmarkSeats(b *testing.B) {
	for _, step := range seatSteps {
		for _, size := range sizes {
			b.Run(step.kind+"/"+size.name, func(b *testing.B) {
				s := seatView(b, size.n).Fork()
				order := rand.New(rand.NewPCG(1, 2)).Perm(max(size.n, benchPools))
				s.Now.WallMs++
				commands, bodies := make([]*fsmpb.Command, 0, b.N+1), make([]*fsmpb.Body, 0, b.N+1)
				for k := 0; len(bodies) < b.N; k++ {
					for _, body := range step.pair(s, shapeOf(size.n), order[k%len(order)], k) {
						bodies = append(bodies, body)
						commands = append(commands, MustCommand(b, fmt.Sprint("b", len(bodies)), body))
					}
				}
				runtime.GC()
				b.ReportAllocs()
				b.ResetTimer()
				for i := range b.N {
					s.LastIndex++
					s.Step(commands[i], bodies[i])
				}
			})
		}
	}
}

// BenchmarkSeatsExpire expires a thousand leases with each command, and every freed seat is offered
// to a waiting ticket. One operation is one lease. Between commands, the offers are claimed and the
// queues refilled.
func BenchmarkSeatsExpire(b *testing.B) {
	for _, size := range sizes {
		b.Run(size.name, func(b *testing.B) {
			s := seatView(b, size.n).Fork()
			expire := ExpireBody()
			command := MustCommand(b, "", expire)
			b.ReportAllocs()
			for i := 0; i < b.N; i += base.ExpireLimit {
				b.StopTimer()
				s.Now.WallMs = s.Now.PauseMs + nthDue(s, base.ExpireLimit)
				b.StartTimer()
				s.LastIndex++
				o := s.Step(command, expire)
				b.StopTimer()
				if n := len(o.GetExpired().Leases); n != base.ExpireLimit {
					b.Fatalf("%d leases ended", n)
				}
				claimOffers(b, s)
				b.StartTimer()
			}
		})
	}
}

// nthDue returns the n-th next deadline on the lease clock.
func nthDue(s *fsm.State, n int) int64 {
	var ends []int64
	for _, l := range s.LeaseTable().Scan {
		ends = append(ends, l.EndsMs)
	}
	for _, ticket := range s.TicketTable().Scan {
		ends = append(ends, ticket.EndsMs)
	}
	slices.Sort(ends)
	return ends[min(n, len(ends))-1]
}

// claimOffers claims every offer and queues a new ticket in its place.
func claimOffers(b *testing.B, s *fsm.State) {
	b.Helper()
	isOffered := func(t *queue.Ticket) bool { return t.Offered }
	for _, t := range slices.Collect(store.RowsWhere(s.TicketTable(), isOffered)) {
		again := store.Clone(t.Ask)
		for _, body := range []*fsmpb.Body{
			{
				Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: t.ID, Holder: t.Ask.Holder}},
			}, CheckoutBody(again),
		} {
			s.LastIndex++
			if o := s.Step(MustCommand(b, fmt.Sprint("c", s.LastIndex), body), body); o.Refusal != nil {
				b.Fatal(refusals.Detail(o.Refusal))
			}
		}
	}
}

// BenchmarkSeatsMemory measures the heap used for each live lease, including remembered requests.
func BenchmarkSeatsMemory(b *testing.B) {
	for b.Loop() {
		seatViews = map[int]*fsm.View{}
		benchViews = map[int]*fsm.View{}
		runtime.GC()
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		v := seatView(b, 1_000_000)
		runtime.GC()
		runtime.ReadMemStats(&after)
		b.ReportMetric(float64(after.HeapAlloc-before.HeapAlloc)/1_000_000, "B/lease")
		b.ReportMetric(float64(v.WriteCount()), "writes")
	}
}
