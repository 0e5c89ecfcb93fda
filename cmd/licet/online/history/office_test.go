package history

import (
	"bytes"
	"container/heap"
	"crypto/ed25519"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit/auditfile"
)

// officeTrail is ten weeks of an office that grows, as `licet audit export` would write them: the state machine decides what the people
// of the office do, from a fixed seed on.
var officeTrail = sync.OnceValues(func() ([]byte, error) {
	o := &office{state: fsm.New(), now: time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC), random: rand.New(rand.NewPCG(1, 2))}
	o.found()
	for week := range 10 {
		for weekday := range 5 {
			o.workday(week, o.now.AddDate(0, 0, 7*week+weekday))
		}
	}
	// On the last day it is noon.
	o.run(time.Date(2026, 8, 7, 12, 0, 0, 0, time.UTC))
	return o.rows.Bytes(), o.err
})

// office writes a trail.
type office struct {
	state  *fsm.State
	now    time.Time
	random *rand.Rand
	index  uint64
	plans  plans
	rows   bytes.Buffer
	lines  auditfile.ExportEncoder
	read   uint64
	err    error
}

// plan is something that somebody will do.
type plan struct {
	at    time.Time
	order int
	do    func()
}

type plans []plan

func (p plans) Len() int { return len(p) }

func (p plans) Less(i, j int) bool {
	return p[i].at.Before(p[j].at) || p[i].at.Equal(p[j].at) && p[i].order < p[j].order
}

func (p plans) Swap(i, j int) { p[i], p[j] = p[j], p[i] }

func (p *plans) Push(x any) { *p = append(*p, x.(plan)) }

func (p *plans) Pop() any {
	last := (*p)[len(*p)-1]
	*p = (*p)[:len(*p)-1]
	return last
}

func (o *office) plan(at time.Time, do func()) {
	heap.Push(&o.plans, plan{at, int(o.index)*1000 + len(o.plans), do})
}

func (o *office) run(until time.Time) {
	for len(o.plans) > 0 && !o.plans[0].at.After(until) && o.err == nil {
		next := heap.Pop(&o.plans).(plan)
		for {
			due, ok := o.state.View().NextDue()
			if !ok || due > next.at.UnixMilli() {
				break
			}
			o.now = time.UnixMilli(max(due, o.now.UnixMilli())).UTC()
			o.do(&fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}})
		}
		o.now = next.at
		next.do()
	}
}

func (o *office) do(body *fsmpb.Body) *fsmpb.Outcome {
	o.index++
	command, err := fsm.NewCommand("token-2", fmt.Sprint("r", o.index), body)
	if err == nil {
		var data []byte
		if data, err = fsm.EncodeEntry(&fsmpb.Entry{Term: 1, WallMs: o.now.UnixMilli(), Commands: []*fsmpb.Command{command}}); err == nil {
			var outcomes []*fsmpb.Outcome
			if outcomes, err = o.state.Apply(o.index, 1, data); err == nil {
				o.write()
				return outcomes[0]
			}
		}
	}
	o.err = err
	return new(fsmpb.Outcome)
}

func (o *office) write() {
	for _, w := range o.state.View().WritesAfter(o.read, 10) {
		line, err := o.lines.AppendEntry(nil, w, nil)
		if err != nil {
			o.err = err
		}
		o.rows.Write(line)
		o.read = w.Seq
	}
}

// found makes the pool: 12 seats, at most 4 of them for simulations.
func (o *office) found() {
	vendor := ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, ed25519.SeedSize))
	public := vendor.Public().(ed25519.PublicKey)
	document, err := (&signed.Contract{
		ID: "acme", Revision: 1, Customer: "Acme", Email: "it@acme.example", Start: o.now.AddDate(0, -1, 0), Expiry: o.now.AddDate(2, 0, 0),
		Products: map[string]signed.Product{
			"cad": {Model: signed.Floating, Quantity: 50}, "simulation": {Model: signed.Floating, Quantity: 50},
		},
	}).Sign(vendor)
	if err != nil {
		o.err = err
	}
	o.do(&fsmpb.Body{
		Kind: &fsmpb.Body_Initialise{
			Initialise: &fsmpb.Initialise{ClusterId: "acme", VendorKeys: [][]byte{public}, SigningKey: public},
		},
	})
	o.do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
	o.do(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Create: true, Pool: &fsmpb.Pool{
		Name: "design", Contract: "acme", Size: 12, Site: "lyon", QueueLimit: 10, TtlDefault: 7200, TicketTtl: 3600, OfferTtl: 600,
		Products: []*fsmpb.PoolProduct{{Name: "cad", MaxCheckoutDays: 14}, {Name: "simulation", Cap: 4}},
	}}}})
	o.do(&fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: "design", Active: true}}})
}

// workday has those who are there work in the morning and in the afternoon. Each week there is one more of them.
func (o *office) workday(week int, day time.Time) {
	for person := range 6 + week {
		name := fmt.Sprintf("%s@acme.example",
			[]string{
				"ann", "bob", "cho", "dan", "eve", "fay", "gus", "hal", "ida", "joe", "kim", "lea", "max", "noa", "ole",
			}[person])
		if o.random.IntN(10) == 0 {
			continue // on leave
		}
		for _, begin := range []int{8 * 60, 13 * 60} {
			start := day.Add(time.Duration(begin+o.random.IntN(60)) * time.Minute)
			product := "cad"
			if person%4 == 3 {
				product = "simulation"
			}
			o.plan(start, func() { o.work(name, product, start.Add(time.Duration(120+o.random.IntN(120))*time.Minute), 0) })
		}
	}
	// One night somebody forgets to go home.
	if week == 9 && day.Weekday() == time.Thursday {
		o.plan(day.Add(17*time.Hour+30*time.Minute), func() { o.work("ann@acme.example", "cad", day.AddDate(0, 0, 5), 0) })
	}
}

// work takes a seat until a time. Who gets none tries again some times; fay waits in the queue.
func (o *office) work(name, product string, until time.Time, attempt int) {
	out := o.do(&fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: &fsmpb.Checkout{
		Pool: "design", Product: product, User: name, Client: "ws-" + name[:3],
		Holder: make([]byte, leases.HandleHashSize),
		Queue:  name[0] == 'f',
	}}})
	switch {
	case out.GetLease() != nil:
		o.hold(out.GetLease().Lease.Id, until)
	case out.GetTicket() != nil:
		o.wait(out.GetTicket().Ticket.Id, until)
	// Some give up, and some try until they have a seat.
	case attempt < 3 || name < "e" && o.now.Before(until):
		o.plan(o.now.Add(time.Duration(3+o.random.IntN(5))*time.Minute), func() { o.work(name, product, until, attempt+1) })
	}
}

// wait looks each minute whether there is a seat.
func (o *office) wait(ticket uint64, until time.Time) {
	o.plan(o.now.Add(time.Minute), func() {
		x, refusal := o.state.View().Ticket(ticket)
		switch {
		case refusal != nil:
		case x.Ticket.Offered:
			out := o.do(&fsmpb.Body{
				Kind: &fsmpb.Body_ClaimOffer{
					ClaimOffer: &fsmpb.ClaimOffer{Ticket: ticket, Holder: make([]byte, leases.HandleHashSize)},
				},
			})
			o.hold(out.GetLease().GetLease().GetId(), until)
		default:
			o.wait(ticket, until)
		}
	})
}

// hold renews a lease each hour, and returns it.
func (o *office) hold(lease uint64, until time.Time) {
	o.plan(slices.MinFunc([]time.Time{o.now.Add(time.Hour), until}, time.Time.Compare), func() {
		if holder := make([]byte, leases.HandleHashSize); o.now.Before(until) {
			o.do(&fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: lease, Holder: holder}}})
			o.hold(lease, until)
		} else {
			o.do(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: lease, Holder: holder}}})
		}
	})
}

// officeFile is a file with the trail of the office.
func officeFile(t *testing.T) string {
	t.Helper()
	text, err := officeTrail()
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "trail.jsonl")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
