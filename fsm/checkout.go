package fsm

import (
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// HolderSize is the length of what the state keeps of a lease's or ticket's secret handle, in
// bytes: the beginning of its SHA-256 (rule K6).
const HolderSize = 16

// MaxLine bounds users, clients and projects, in bytes.
const MaxLine = 254

// normalAsk checks the form of a checkout.
func normalAsk(ask *fsmpb.Checkout) (*fsmpb.Checkout, error) {
	if ask == nil {
		return nil, fmt.Errorf("checkout: it is missing")
	}
	next := &fsmpb.Checkout{
		Pool: ask.Pool, Product: ask.Product, User: lower(ask.User), Client: ask.Client, Count: max(ask.Count, 1), Ttl: ask.Ttl,
		Project: ask.Project, Groups: ask.Groups, BorrowDays: ask.BorrowDays, Queue: ask.Queue, Holder: ask.Holder, ReleasedMs: ask.ReleasedMs,
	}
	errs := []error{
		signed.CheckName("pool", next.Pool), signed.CheckName("product", next.Product),
		CheckLine("user", next.User), CheckLine("client", next.Client),
		between("count", next.Count, 1, signed.MaxQuantity),
		between("number of groups", uint64(len(next.Groups)), 0, 64), checkHolder(next.Holder),
	}
	if next.Project != "" {
		errs = append(errs, CheckLine("project", next.Project))
	}
	for _, g := range next.Groups {
		errs = append(errs, signed.CheckName("groups", g))
	}
	if next.ReleasedMs < 0 || next.ReleasedMs > maxDateMs {
		errs = append(errs, fmt.Errorf("released: it is not in 1970 to 9900"))
	}
	for _, err := range errs {
		if err != nil {
			return nil, err
		}
	}
	return next, nil
}

func checkHolder(holder []byte) error {
	if len(holder) != HolderSize {
		return fmt.Errorf("holder: %d bytes are not %d", len(holder), HolderSize)
	}
	return nil
}

// CheckLine takes 1 to MaxLine bytes of text on one line. What it takes, a borrow token can hold.
func CheckLine(field, text string) error {
	if len(text) > MaxLine {
		return fmt.Errorf("%s: %d bytes are more than %d", field, len(text), MaxLine)
	}
	return signed.CheckText(field, text, MaxLine)
}

// checkout decides a request for seats: a lease, a ticket if it may wait, or a denial.
func (s *State) checkout(o *fsmpb.Outcome, cmd *fsmpb.Checkout) {
	ask, err := normalAsk(cmd)
	if err != nil {
		o.Refusal = invalid(err)
		return
	}
	r := &request{t: &s.tables, ask: ask, by: s.limited(s.actor)}
	refusal := r.decide(asking)
	t := s.waitingFor(ask)
	waits := ask.Queue && s.inForce(t)
	switch {
	case refusal == nil && (r.project != nil || !waits):
		s.leaseResult(o, r.pool, s.grant(r))
		if r.project != nil && t != nil && t.Ask.Project == ask.Project {
			// Somebody has opened the project: who waited for a token for it needs none any more.
			s.dropTicket(r.pool, t)
		}
		return
	case waits:
		s.askAgain(o, t, ask)
		return
	case wantOfSeats(refusal) && ask.Queue && ask.BorrowDays == 0:
		r.stale = t
		if refusal = s.enqueue(o, r); refusal == nil {
			return
		}
	}
	if o.Refusal = refusal; r.pool != nil {
		s.noteDenial(r.pool, ask.Product, refusal.Code)
	}
}

// waitingFor is the ticket that stands for a request by the first rules, nil if there is none or if it makes no difference. By later ones each request
// waits for itself (rule Q5).
func (s *State) waitingFor(ask *fsmpb.Checkout) *Ticket {
	if s.meta.Rules > 0 || !ask.Queue && ask.Project == "" {
		return nil
	}
	return s.ticketOf(ask)
}

// grant takes the seats that the conditions found and makes the lease.
func (s *State) grant(r *request) *Lease {
	if r.ask.Project != "" {
		return s.connect(r, r.seats)
	}
	if r.own == nil {
		return s.addLease(r, r.seats)
	}
	s.removeLease(r.pool, r.own)
	// Which seats are free has changed with it.
	r.seats, _ = s.fit(r.pool, r.claimant())
	l := s.addLease(r, r.seats)
	// It may have had more than are asked for now.
	s.schedule(r.pool)
	return l
}

// Condition is one condition of a checkout and what came of it (rule K7).
type Condition struct {
	Name string
	// Checked is false if an earlier failure leaves it without meaning.
	Checked bool
	// Refusal is nil if the condition holds.
	Refusal *fsmpb.Refusal
}

// Explain walks all conditions of a checkout that an actor asks for at a wall time of nowMs, not only the first that
// fails (rule K7). The error says what is wrong with the request's form.
func (v *View) Explain(cmd *fsmpb.Checkout, actor string, nowMs int64) ([]Condition, error) {
	ask, err := normalAsk(cmd)
	if err != nil {
		return nil, err
	}
	s := v.Fork()
	s.clock = s.clock.tick(nowMs, 0)
	r, list, open := &request{t: &s.tables, ask: ask, by: s.limited(actor)}, make([]Condition, len(conditions)), true
	for i, c := range conditions {
		if list[i] = (Condition{Name: c.name, Checked: open}); !open {
			continue
		}
		list[i].Refusal = c.check(r)
		open = list[i].Refusal == nil || !c.last
	}
	return list, nil
}
