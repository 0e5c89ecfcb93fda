package rules_test

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/e2e/rules"
	"github.com/licet/licet/fsm/signed"
)

// seat is what a script calls by a name: what the checkout of that name came to.
type seat struct {
	name          string
	lease, ticket uint64
	// handle is the secret one, token that of a borrow.
	handle, token string
	ask           rules.CheckoutArgs
}

// strangersHandle fits nothing.
const strangersHandle = "c29tZWJvZHkgZWxzZSdzIGhhbmRsZSEh"

// seat takes the name of a seat, or id:7 for the lease or ticket of that number.
func (p *player) seat(ts *testscript.TestScript, name string) *seat {
	if n, ok := strings.CutPrefix(name, "id:"); ok {
		id := rules.Number(ts, n)
		return &seat{name: name, lease: id, ticket: id, handle: strangersHandle}
	}
	x, ok := p.seats[name]
	if !ok {
		ts.Fatalf("no checkout %q so far", name)
	}
	return x
}

// noteSeat keeps what a checkout or claim came to under the name that the script gave it.
func (p *player) noteSeat(value any) {
	x := p.asked
	p.asked = nil
	if x == nil {
		return
	}
	if before := p.seats[x.name]; before != nil && x.ticket == 0 {
		x.ticket = before.ticket
	}
	p.seats[x.name] = x
	done, ok := value.(apiv1.CheckoutDone)
	if !ok {
		return
	}
	if t := done.Ticket; t != nil {
		// Another client's ticket comes without its handle.
		x.ticket, x.handle = t.ID, cmp.Or(t.Handle, x.handle, strangersHandle)
	}
	if l := done.Lease; l != nil {
		x.lease, x.handle, x.token = l.ID, cmp.Or(l.Handle, x.handle), l.Token
	}
}

func (p *player) ask(x rules.CheckoutArgs) apiv1.Checkout {
	p.asked = &seat{name: x.Label, ask: x}
	return apiv1.Checkout{
		Pool: x.Pool, Product: x.Product, User: x.User, Client: x.Client, Project: x.Project, Groups: x.Groups,
		Count: x.Count, TTL: x.TTL, BorrowDays: x.Days, Released: x.Released, Queue: x.Queue, Seat: x.Seat,
		HeadStart:   x.Priority,
		Fingerprint: x.Fingerprint, Move: x.Move, MoveFrom: x.MoveFrom,
	}
}

func (p *player) checkout(ts *testscript.TestScript, args []string) send {
	x := rules.ParseCheckout(ts, args)
	ask := p.ask(x)
	if x.Replaces != "" {
		old, handle, _ := p.who(ts, strings.Split(x.Replaces, ","))
		ask.Replaces = &apiv1.Replaced{Lease: old.lease, Handle: handle}
	}
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.Checkout(ctx, ask))
	}
}

// who reads WHO [as=NAME] [more...]: whose seat, the handle that is shown, and what else there is.
func (p *player) who(ts *testscript.TestScript, args []string) (*seat, string, map[string]string) {
	x, more := p.seat(ts, args[0]), rules.Pairs(ts, args[1:])
	as, ok := more["as"]
	if !ok {
		return x, x.handle, more
	}
	if other, known := p.seats[as]; known {
		return x, other.handle, more
	}
	return x, strangersHandle, more
}

func (p *player) renew(ts *testscript.TestScript, args []string) send {
	x, handle, more := p.who(ts, args)
	var ttl, idle uint32
	if text, ok := more["idle"]; ok {
		idle = rules.Seconds(ts, text)
	}
	if text, ok := more["ttl"]; ok {
		ttl = rules.Seconds(ts, text)
	}
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.RenewWith(ctx, x.lease, apiv1.Renewal{Handle: handle, TTL: ttl, Idle: idle}))
	}
}

func (p *player) cmdWarned(ts *testscript.TestScript, args []string) {
	x, ok := p.last.value.(apiv1.Renewed)
	if !ok {
		ts.Fatalf("the last answer renewed no lease: %+v", p.last)
	}
	rules.Expect(ts, "warned", rules.YesNo(x.Warned), args[0])
}

func (p *player) checkIn(ts *testscript.TestScript, args []string) send {
	x, handle, _ := p.who(ts, args)
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.Return(ctx, x.lease, handle))
	}
}

func (p *player) giveBack(ts *testscript.TestScript, args []string) send {
	x, _, more := p.who(ts, args)
	token := x.token
	if more["token"] == "forged" {
		b, err := p.borrow(ts, x)
		ts.Check(err)
		token, err = b.Sign(strangerKey)
		ts.Check(err)
	}
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.ReturnBorrow(ctx, token))
	}
}

// borrow verifies a token offline, with the public keys alone.
func (p *player) borrow(ts *testscript.TestScript, x *seat) (*signed.Borrow, error) {
	keys, err := client.ParsePublicKeys(p.publicKeys(ts))
	ts.Check(err)
	b, err := signed.VerifyBorrow(x.token, keys)
	if err == nil && !p.now().Before(b.Expiry) {
		err = client.ErrBorrowEnded
	}
	return b, err
}

func (p *player) revoke(ts *testscript.TestScript, args []string) send {
	x, _, more := p.who(ts, args)
	return func(ctx context.Context, c *client.Client) (reply, error) {
		if more["force"] == "yes" {
			return replied(c.RevokeByForce(ctx, x.lease, more["reason"]))
		}
		return replied(c.Revoke(ctx, x.lease, more["reason"]))
	}
}

func (p *player) convert(ts *testscript.TestScript, args []string) send {
	x, handle, more := p.who(ts, append([]string{args[0]}, args[2:]...))
	to := apiv1.Conversion{Handle: handle, Lease: x.lease, Product: args[1], Project: cmp.Or(more["project"], x.ask.Project)}
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.ConvertProject(ctx, cmp.Or(more["pool"], x.ask.Pool), to))
	}
}

func (p *player) claim(ts *testscript.TestScript, args []string) send {
	x, handle, _ := p.who(ts, args)
	p.asked = x
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.ClaimOffer(ctx, x.ticket, handle))
	}
}

func (p *player) keep(ts *testscript.TestScript, args []string) send {
	x, handle, _ := p.who(ts, args)
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.KeepTicket(ctx, x.ticket, handle))
	}
}

func (p *player) leave(ts *testscript.TestScript, args []string) send {
	x, handle, _ := p.who(ts, args)
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.LeaveQueue(ctx, x.ticket, handle))
	}
}

func (p *player) revokeTicket(ts *testscript.TestScript, args []string) send {
	x, _, _ := p.who(ts, args)
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.RevokeTicket(ctx, x.ticket, "on holiday"))
	}
}

func (p *player) front(ts *testscript.TestScript, args []string) send {
	x, _, _ := p.who(ts, args)
	return func(ctx context.Context, c *client.Client) (reply, error) {
		return replied(c.MoveToFront(ctx, x.ticket))
	}
}

// cmdCrowd sends all checkouts in one request.
func (p *player) cmdCrowd(ts *testscript.TestScript, args []string) {
	seats, items := []*seat{}, []apiv1.BulkItem{}
	for i := range rules.Number(ts, args[1]) {
		ask := p.ask(rules.ParseCheckout(ts, append([]string{fmt.Sprint(args[0], i+1)}, args[2:]...)))
		items, seats = append(items, apiv1.BulkItem{Checkout: &ask}), append(seats, p.asked)
	}
	p.asked = nil
	a, err := p.reader(ts).Bulk(p.ctx, items)
	ts.Check(err)
	for i, each := range a.Value.Results {
		if each.Problem != nil {
			ts.Fatalf("%s is refused: %s", seats[i].name, each.Problem.Detail)
		}
		p.asked = seats[i]
		p.noteSeat(apiv1.CheckoutDone{Lease: each.Lease, Ticket: each.Ticket})
	}
}

func (p *player) cmdLease(ts *testscript.TestScript, args []string) {
	x, got := p.seat(ts, args[0]), "works"
	_, err := p.reader(ts).Lease(p.ctx, x.lease)
	if code := client.CodeOf(err); code == apiv1.CodeLeaseEnded || code == apiv1.CodeLeaseNotFound {
		got = p.whetherLingering(ts, x)
	} else {
		ts.Check(err)
	}
	rules.Expect(ts, "lease of "+args[0], got, args[1])
}

// whetherLingering tells a seat that lingers from one that is free.
func (p *player) whetherLingering(ts *testscript.TestScript, x *seat) string {
	list, err := p.reader(ts).Leases(p.ctx, client.LeasePage{Pool: x.ask.Pool, After: x.lease - 1, Limit: 1})
	if client.CodeOf(err) == apiv1.CodePoolNotFound {
		return "ended"
	}
	ts.Check(err)
	if len(list.Value.Leases) == 1 && list.Value.Leases[0].ID == x.lease && list.Value.Leases[0].Lingering {
		return "lingers"
	}
	return "ended"
}

// ticketOf is nil if the ticket is gone.
func (p *player) ticketOf(ts *testscript.TestScript, who string) *apiv1.Ticket {
	a, err := p.reader(ts).Ticket(p.ctx, p.seat(ts, who).ticket)
	if code := client.CodeOf(err); code == apiv1.CodeTicketGone || code == apiv1.CodeTicketNotFound {
		return nil
	}
	ts.Check(err)
	return &a.Value
}

func (p *player) cmdTicket(ts *testscript.TestScript, args []string) {
	got := "gone"
	if t := p.ticketOf(ts, args[0]); t != nil {
		got = map[apiv1.TicketState]string{apiv1.TicketStateWaiting: "waits", apiv1.TicketStateOffered: "offered"}[t.State]
	}
	rules.Expect(ts, "ticket of "+args[0], got, args[1])
}

// cmdPosition: the head of the queue is at 1.
func (p *player) cmdPosition(ts *testscript.TestScript, args []string) {
	t := p.ticketOf(ts, args[0])
	if t == nil || t.State != apiv1.TicketStateWaiting {
		ts.Fatalf("%s does not wait: %+v", args[0], t)
	}
	rules.Expect(ts, "those ahead of "+args[0], t.Ahead+1, rules.Number(ts, args[1]))
	rules.Expect(ts, "position of "+args[0], t.Position, rules.Number(ts, args[1]))
}

// cmdEstimate is in whole seconds, as the API tells them.
func (p *player) cmdEstimate(ts *testscript.TestScript, args []string) {
	want := uint64(0)
	if args[1] != "none" {
		d, err := time.ParseDuration(args[1])
		ts.Check(err)
		want = uint64((d + time.Second - 1) / time.Second)
	}
	t := p.ticketOf(ts, args[0])
	if t == nil {
		ts.Fatalf("%s has no ticket", args[0])
	}
	rules.Expect(ts, "estimated wait of "+args[0]+" in seconds", t.EstimatedWait, want)
}

// cmdOfferedTo names all who have offers of a pool.
func (p *player) cmdOfferedTo(ts *testscript.TestScript, args []string) {
	list, err := p.reader(ts).Tickets(p.ctx, args[0], 0, 1000)
	ts.Check(err)
	got := []uint64{}
	for _, t := range list.Value.Tickets {
		if t.State == apiv1.TicketStateOffered {
			got = append(got, t.ID)
		}
	}
	p.expectIDs(ts, "offers", got, args[1:], func(x *seat) uint64 { return x.ticket })
}

func (p *player) expectIDs(ts *testscript.TestScript, what string, got []uint64, names []string, id func(*seat) uint64) {
	want := []uint64{}
	for _, name := range names {
		if name != "nobody" && name != "" {
			want = append(want, id(p.seat(ts, name)))
		}
	}
	slices.Sort(want)
	rules.Expect(ts, what, fmt.Sprint(slices.Sorted(slices.Values(got))), fmt.Sprint(want))
}

// cmdEnds says when a lease ends unless it is renewed, a ticket unless it is kept, an offer unless it is claimed.
func (p *player) cmdEnds(ts *testscript.TestScript, args []string) {
	if x := p.seat(ts, args[0]); x.lease != 0 {
		a, err := p.reader(ts).Lease(p.ctx, x.lease)
		if err == nil {
			rules.Expect(ts, "end of "+args[0], a.Value.Ends, rules.Time(ts, args[1]))
			return
		}
	}
	t := p.ticketOf(ts, args[0])
	if t == nil {
		ts.Fatalf("%s has neither a lease nor a ticket", args[0])
	}
	rules.Expect(ts, "end of "+args[0], t.Ends, rules.Time(ts, args[1]))
}

// cmdTold says which end the last answer told its caller.
func (p *player) cmdTold(ts *testscript.TestScript, args []string) {
	want := rules.Time(ts, args[0])
	switch x := p.last.value.(type) {
	case apiv1.CheckoutDone:
		if x.Lease != nil {
			rules.Expect(ts, "the end that was told", x.Lease.Ends, want)
		} else {
			rules.Expect(ts, "the end that was told", x.Ticket.Ends, want)
		}
	case apiv1.Renewed:
		rules.Expect(ts, "the end that was told", x.Ends, want)
	case apiv1.Ticket:
		rules.Expect(ts, "the end that was told", x.Ends, want)
	default:
		ts.Fatalf("the last answer tells no end: %+v", p.last)
	}
}

func (p *player) cmdAlready(ts *testscript.TestScript, args []string) {
	x, ok := p.last.value.(apiv1.LeaseEnded)
	if !ok {
		ts.Fatalf("the last answer ended no lease: %+v", p.last)
	}
	rules.Expect(ts, "already ended", rules.YesNo(x.Already), args[0])
}

// cmdFences: each lease's number is above that of the one before it.
func (p *player) cmdFences(ts *testscript.TestScript, args []string) {
	for i := 1; i < len(args); i++ {
		if a, b := p.seat(ts, args[i-1]).lease, p.seat(ts, args[i]).lease; a >= b {
			ts.Fatalf("the fence of %s, %d, is not below that of %s, %d", args[i-1], a, args[i], b)
		}
	}
}

// cmdToken looks into the token of a borrow (K4).
func (p *player) cmdToken(ts *testscript.TestScript, args []string) {
	b, err := p.borrow(ts, p.seat(ts, args[0]))
	ts.Check(err)
	for name, value := range rules.Pairs(ts, args[1:]) {
		got := map[string]string{
			"user": b.User, "client": b.Client, "pool": b.Pool, "product": b.Product, "count": fmt.Sprint(b.Count),
			"issued": b.Issued.Format(rfc3339), "expiry": b.Expiry.Format(rfc3339),
		}[name]
		rules.Expect(ts, name+" in the token", got, value)
	}
}

// cmdExplain walks the conditions of K1: those named fail or are unchecked, all others hold.
func (p *player) cmdExplain(ts *testscript.TestScript, args []string) {
	at := slices.Index(args, ":")
	if at < 0 || at+1 == len(args) {
		ts.Fatalf("a colon stands between the checkout and its conditions")
	}
	got, want := map[string]string{}, map[string]string{}
	for _, c := range p.conditions(ts, rules.ParseCheckout(ts, args[:at])) {
		switch {
		case c.Outcome == apiv1.ConditionOutcomeNotChecked:
			got["rest"] = "unchecked"
		case got["rest"] != "":
			ts.Fatalf("%s was checked after a condition that was not", c.Name)
		case c.Outcome == apiv1.ConditionOutcomeFails:
			got[c.Name] = string(c.Code)
		}
	}
	if args[at+1] != "nothing" {
		want = rules.Pairs(ts, args[at+1:])
	}
	rules.Expect(ts, "explain", fmt.Sprint(got), fmt.Sprint(want))
}

func (p *player) conditions(ts *testscript.TestScript, x rules.CheckoutArgs) []apiv1.Condition {
	ask := p.ask(x)
	p.asked = nil
	a, err := p.reader(ts).Explain(p.ctx, ask)
	ts.Check(err)
	return a.Value.Conditions
}

// cmdConditions holds the order of the conditions against the manual.
func (p *player) cmdConditions(ts *testscript.TestScript, _ []string) {
	manual, err := os.ReadFile("../../docs/internals/rules.md")
	ts.Check(err)
	_, documented, _ := strings.Cut(string(manual), "Conditions, in order: ")
	documented, _, _ = strings.Cut(documented, ".")
	names := []string{}
	for _, c := range p.conditions(ts, rules.ParseCheckout(ts, []string{"anybody", "any-pool", "any-product"})) {
		names = append(names, c.Name)
	}
	rules.Expect(ts, "conditions", strings.Join(names, ", "), documented)
}
