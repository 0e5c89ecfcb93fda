package api

import (
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/names"
)

// Events that are not called after the kind of their write. Names are stable.
const (
	eventGranted = "checkout_granted"
	eventQueued  = "checkout_queued"
	eventDenied  = "checkout_denied"
	eventReturn  = "seat_returned"
	eventRevoked = "seat_revoked"
	eventExpired = "expired"
	eventLimit   = "limit_reached"
	eventRefused = "refused"
	eventLoaded  = "contract_replaced"
)

// eventNames are those of writes that were done, by their kind.
var eventNames = map[string]string{
	"checkout": eventGranted, "claim_offer": eventGranted, "check_in": eventReturn, "return_borrow": eventReturn, "revoke": eventRevoked,
	"expire": eventExpired, "put_contract": eventLoaded,
}

// limitCodes are the refusals that say that something is used up.
var limitCodes = []apiv1.Code{apiv1.CodeSeatLimitReached, apiv1.CodeAreaOverAllocation, apiv1.CodeContractExhausted}

// eventName is what a row is called as an event; kind is its own.
func eventName(kind string, o *fsmpb.Outcome) string {
	denied := o.GetRefusal() != nil
	switch name := eventNames[kind]; {
	case denied && name == eventGranted:
		return eventDenied
	case denied && slices.Contains(limitCodes, apiv1.Code(o.Refusal.Code)):
		return eventLimit
	case denied:
		return eventRefused
	case name == eventGranted && o.GetTicket() != nil:
		return eventQueued
	case name != "":
		return name
	}
	return kind
}

// eventOf is a row as an event has it.
func eventOf(w *fsm.Write, v *fsm.View) (row apiv1.AuditRow, err error) {
	if row, err = auditRowOf(w, v); err != nil {
		return row, err
	}
	o, err := w.Decided()
	if err != nil {
		return row, err
	}
	row.Event = eventName(row.Kind, o)
	row.Result, err = subject.Result(w)
	return row, err
}

// matter is one thing that a row is about, as far as the row says.
type matter struct {
	pool, user    string
	lease, ticket uint64
	// done: it changed something.
	done bool
}

// mattersOf takes a row apart: a bulk is about many things, and so is what ended by itself.
func mattersOf(w *fsm.Write) ([]matter, error) {
	o, err := w.Decided()
	if err != nil {
		return nil, err
	}
	// Of a kind that this build does not know, the outcome tells what can be told.
	body, err := fsm.DecodeBody(w.Body())
	if err != nil {
		body = nil
	}
	var list []matter
	if done := o.GetBulk(); done != nil {
		items := body.GetBulk().GetItems()
		for i, x := range done.Outcomes {
			var item *fsmpb.Body
			if i < len(items) {
				item = items[i]
			}
			list = append(list, matterOf(item, x))
		}
		return list, nil
	}
	if done := o.GetExpired(); done != nil {
		for _, id := range done.Leases {
			list = append(list, matter{lease: id, done: true})
		}
		for _, id := range slices.Concat(done.Offers, done.Tickets) {
			list = append(list, matter{ticket: id, done: true})
		}
		return list, nil
	}
	return []matter{matterOf(body, o)}, nil
}

// named is what a command names.
func named(body *fsmpb.Body) (m matter) {
	switch k := body.GetKind().(type) {
	case *fsmpb.Body_Checkout:
		m.pool, m.user = k.Checkout.Pool, k.Checkout.User
	case *fsmpb.Body_Renew:
		m.lease = k.Renew.Lease
	case *fsmpb.Body_CheckIn:
		m.lease = k.CheckIn.Lease
	case *fsmpb.Body_Revoke:
		m.lease = k.Revoke.Lease
	case *fsmpb.Body_KeepTicket:
		m.ticket = k.KeepTicket.Ticket
	case *fsmpb.Body_ClaimOffer:
		m.ticket = k.ClaimOffer.Ticket
	case *fsmpb.Body_LeaveQueue:
		m.ticket = k.LeaveQueue.Ticket
	case *fsmpb.Body_ConvertProject:
		m.pool = k.ConvertProject.Pool
	case *fsmpb.Body_PutPool:
		m.pool = k.PutPool.GetPool().GetName()
	case *fsmpb.Body_ActivatePool:
		m.pool = k.ActivatePool.Pool
	case *fsmpb.Body_DeletePool:
		m.pool = k.DeletePool.Pool
	}
	return m
}

// matterOf is what one command is about: what it names, and what its outcome does.
func matterOf(body *fsmpb.Body, o *fsmpb.Outcome) matter {
	m := named(body)
	m.done = o.GetRefusal() == nil && !o.GetLeaseEnded().GetAlready()
	if x := o.GetLease().GetLease(); x != nil {
		m.lease = x.Id
		m.place(x.Pool, x.User)
	}
	if x := o.GetTicket().GetTicket(); x != nil {
		m.ticket = x.Id
		m.place(x.Ask.GetPool(), x.Ask.GetUser())
	}
	if x := o.GetLeaseEnded(); x != nil {
		m.lease = x.Lease
	}
	for _, f := range o.GetRefusal().GetFacts() {
		if f.Name == "pool" {
			m.place(f.GetText(), m.user)
		}
	}
	return m
}

// place notes pool and user, if they are said.
func (m *matter) place(pool, user string) {
	if pool != "" {
		m.pool, m.user = pool, user
	}
}

// eventFilter says which rows are sent; empty fields fit all.
type eventFilter struct {
	auditFilter
	pool, user string
	ticket     uint64
}

// placed: it depends on the pool or user of leases and tickets.
func (f *eventFilter) placed() bool { return f.pool != "" || f.user != "" }

func (f *eventFilter) fits(w *fsm.Write, seen *whereabouts) (bool, error) {
	if !f.auditFilter.fits(w) {
		return false, nil
	}
	if !f.placed() && f.ticket == 0 {
		return true, nil
	}
	list, err := mattersOf(w)
	fits := false
	for _, m := range list {
		seen.note(m)
		fits = fits || f.takes(seen.complete(m))
	}
	return fits, err
}

// takes lets pass what was done to a lease or ticket of which nobody knows any more where it was: a reader who counts seats must not miss one that came free.
func (f *eventFilter) takes(m matter) bool {
	if f.ticket != 0 && m.ticket != f.ticket {
		return false
	}
	if m.pool == "" && m.done && (m.lease != 0 || m.ticket != 0) {
		return true
	}
	return (f.pool == "" || m.pool == f.pool) && (f.user == "" || names.Key(m.user) == f.user)
}

// maxNoted is how many leases and tickets a stream remembers between two looks at the state.
const maxNoted = 10_000

// whereabouts tell of which pool and user a lease or ticket is of which a row has the number alone: by the rows that are looked at, and by
// the state before and after them. There is none before where a stream goes on that broke off.
type whereabouts struct {
	before, after *fsm.View
	noted         map[[2]uint64]matter
}

func (x *whereabouts) note(m matter) {
	if m.user == "" || m.lease == 0 && m.ticket == 0 {
		return
	}
	if x.noted == nil || len(x.noted) >= maxNoted {
		x.noted = make(map[[2]uint64]matter)
	}
	if m.lease != 0 {
		x.noted[[2]uint64{m.lease, 0}] = m
	}
	if m.ticket != 0 {
		x.noted[[2]uint64{0, m.ticket}] = m
	}
}

func (x *whereabouts) complete(m matter) matter {
	if m.user != "" || m.lease == 0 && m.ticket == 0 {
		return m
	}
	id := [2]uint64{m.lease, m.ticket}
	if m.lease != 0 {
		id[1] = 0
	}
	if known, ok := x.noted[id]; ok {
		m.pool, m.user = known.pool, known.user
		return m
	}
	for _, v := range []*fsm.View{x.before, x.after} {
		if v == nil {
			continue
		}
		if pool, user, ok := v.Whose(id[0], id[1]); ok {
			m.pool, m.user = pool, user
			break
		}
	}
	return m
}
