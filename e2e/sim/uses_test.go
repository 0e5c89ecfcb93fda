package sim

import (
	"fmt"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
)

// Each counted product has a contract and a pool of its name. "runs" has two packs, of which the first is refunded
// during the run. "credits" has a monthly allowance, whose month ends 20 seconds after the run begins.
const (
	firstPack, secondPack   = 60, 70
	allowance, itsOverdraft = 50, 15
)

var usesStart = time.Date(1999, 12, 1, 0, 0, 20, 0, time.UTC)

func packs(first signed.OrderState) []signed.Order {
	pack := func(reference string, uses uint64, state signed.OrderState) signed.Order {
		return signed.Order{
			Reference: reference, AddedUses: uses, State: state, Placed: usesStart, Start: usesStart, End: signed.Never,
		}
	}
	return []signed.Order{pack("1", firstPack, first), pack("2", secondPack, signed.Paid)}
}

func countedBody(product string, revision uint64, a signed.Allowance, orders []signed.Order) *fsmpb.Body {
	c := &signed.Contract{
		ID: product, Revision: revision, Customer: "ACME", Email: "licenses@acme.example",
		Start: usesStart, Expiry: time.Date(2090, 1, 1, 0, 0, 0, 0, time.UTC),
		Products: map[string]signed.Product{product: {Model: signed.Counted}},
		Uses:     map[string]signed.Allowance{product: a},
	}
	if orders != nil {
		c.Sale = &signed.Sale{Product: product, Orders: orders}
	}
	document, err := c.Sign(vendor)
	if err != nil {
		panic(err)
	}
	return fsm.BodyOf(&fsmpb.PutContract{Document: document, Rules: contracts.RulesForContract(document)})
}

func useBodies() []*fsmpb.Body {
	monthly := signed.Allowance{Quantity: allowance, Overdraft: itsOverdraft, Every: signed.EveryMonth}
	bodies := []*fsmpb.Body{
		countedBody("runs", 1, signed.Allowance{}, packs(signed.Paid)), countedBody("credits", 1, monthly, nil),
	}
	for _, name := range []string{"runs", "credits"} {
		p := &fsmpb.Pool{Name: name, Contract: name, Size: 1, Products: []*fsmpb.PoolProduct{{Name: name}}}
		bodies = append(bodies, fsm.BodyOf(&fsmpb.PutPool{Pool: p, Create: true}),
			fsm.BodyOf(&fsmpb.ActivatePool{Pool: name, Active: true}))
	}
	return bodies
}

func isAboutAge(o *fsmpb.Outcome) bool {
	code := refusals.Code(o.Refusal.GetCode())
	return code == refusals.RequestTooOld || code == refusals.RequestTooNew
}

// spender is the only user of a counted product. It keeps its own ledger of what it was told (rules X1 to X5).
type spender struct {
	*client
	// spent is certain. doubtful is what it has asked for without ever learning the outcome.
	spent, doubtful uint64
	// answered has its requests, which it repeats much later, also after a restore.
	answered []*fsmpb.Command
}

func newSpender(w *world, product string) *spender { return &spender{client: newClient(w, product)} }

func (s *spender) run() {
	w := s.world
	for step := 0; !w.quiet() && !w.over(); step++ {
		w.wait(time.Duration(w.load.pause*(50+s.rng.IntN(400))) * time.Millisecond)
		ask := &fsmpb.Checkout{
			Pool: s.name, Product: s.name, User: "ann", Client: "ws", Count: 1 + s.rng.Uint64N(3),
			Holder: fmt.Appendf(nil, "%-7s%09d", s.name, step)[:len(s.holder())],
		}

		switch x := s.rng.IntN(10); {
		case step == 15 && s.name == "runs":
			_, _ = s.write(countedBody("runs", 2, signed.Allowance{}, packs(signed.Refunded)))
		case x < 2 && len(s.answered) > 0:
			s.repeat(s.answered[s.rng.IntN(len(s.answered))])
		case x < 5:
			if s.insist(fsm.BodyOf(&fsmpb.Use{Ask: ask, Reserve: true}), 0) {
				cost := s.rng.Uint64N(ask.Count + 1)
				s.insist(fsm.BodyOf(&fsmpb.SettleUses{Holder: ask.Holder, Count: cost}), cost)
			}
		default:
			s.insist(fsm.BodyOf(&fsmpb.Use{Ask: ask}), ask.Count)
		}
	}
}

// insist sends a request until a node answers, books its cost, and reports whether it was granted.
func (s *spender) insist(body *fsmpb.Body, cost uint64) bool {
	ms := time.Now().UnixMilli()
	for !s.world.over() {
		s.asked++
		id := fmt.Sprintf("%08x-%04x-7000-8000-%012x", ms>>16, ms&0xffff, s.asked)
		command, err := fsm.NewCommand(s.name, id, body)
		if err != nil {
			s.world.violate("%s: %v", s.name, err)
			return false
		}

		o, wasRetried := s.send(command), false
		for ; o == nil && !s.world.over(); wasRetried = true {
			s.world.wait(30 * time.Millisecond)
			o = s.send(command)
		}
		switch {
		case o == nil, isAboutAge(o) && wasRetried:
			s.world.count("uses in doubt")
			s.doubtful += cost
			return false
		case isAboutAge(o):
			ms = refusals.Fact(o.Refusal, "usable_ms").GetNumber()
			s.world.wait(30 * time.Millisecond)
			continue
		case o.Refusal == nil:
			s.spent += cost
		}

		s.world.note("%s: %s costs %d: index %d %s", s.name, id, cost, o.Index, o.Refusal.GetCode())
		s.world.count("uses answered " + o.Refusal.GetCode())
		s.answered = append(s.answered, command)
		return o.Refusal == nil
	}
	return false
}

func (s *spender) send(c *fsmpb.Command) *fsmpb.Outcome {
	o, _ := s.attempt(&fsmpb.Command{Actor: c.Actor, RequestId: c.RequestId, Body: c.Body})
	return o
}

func (s *spender) repeat(c *fsmpb.Command) {
	if o := s.send(c); o != nil && !o.Repeated && !isAboutAge(o) {
		s.world.violate("X3: request %s of %s was carried out again at index %d", c.RequestId, s.name, o.Index)
	}
}

// compare holds the ledger against the state on which all nodes have agreed.
func (s *spender) compare() {
	w := s.world
	w.witness.mu.Lock()
	defer w.witness.mu.Unlock()
	if w.over() {
		return
	}

	v, billed := w.witness.view, uint64(0)
	c, nowMs := v.ContractNamed(s.name), v.Clock().WallMs
	for month := range int64(2) {
		bill, _ := v.Uses.Bill(c, base.MonthOf(usesStart)+month, nowMs)
		billed += bill[s.name].Used
	}
	if billed < s.spent || billed > s.spent+s.doubtful {
		w.violate("X3: %d %s are billed, and the ledger has %d with %d in doubt", billed, s.name, s.spent, s.doubtful)
	}

	b := v.Uses.Balance([]*contracts.Contract{c}, s.name, nowMs)
	if s.name == "credits" {
		const month = allowance + itsOverdraft
		if b.Used > month || billed-b.Used > month || b.Left+b.OverdraftLeft+b.Reserved+b.Used != month {
			w.violate("X1: after %d credits in two months of %d, the balance is %v", billed, month, b)
		}
		return
	}

	first, _ := v.Uses.SpentOfOrder(c.Key(), s.name, c.Doc.Sale.Orders[0])
	sold := uint64(firstPack + secondPack)
	if c.Doc.Sale.Orders[0].State == signed.Refunded {
		sold = first + secondPack
	}
	if first > firstPack || b.Left+b.Reserved+billed != sold {
		w.violate("X1: after %d of %d runs, with %d from the first pack, the balance is %v", billed, sold, first, b)
	}
}
