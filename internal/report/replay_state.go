package report

import (
	"cmp"
	"crypto/ed25519"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

// replayed is the name of the cluster, the contract and the actor in a replay.
const replayed = "replay"

// renewalMs is how often a replay renews its leases, which have the longest possible lease time.
const renewalMs = 29 * 24 * hourMs

// stateDesk replays requests in a state machine of its own. Its first error ends the replay.
type stateDesk struct {
	r      *replay
	state  *fsm.State
	index  uint64
	holder []byte
	single *singleSeats
	// leases and tickets are the active ones, by id. renewed is when they were last renewed.
	leases, tickets map[uint64]*need
	renewed         int64
	// queueChanged is true if serve has to look for new offers.
	queueChanged bool
}

func newStateDesk(r *replay, p *fsmpb.Pool) *stateDesk {
	x := &stateDesk{
		r:       r,
		state:   fsm.New(),
		holder:  make([]byte, seats.HolderSize),
		single:  r.singleSeats(),
		leases:  map[uint64]*need{},
		tickets: map[uint64]*need{},
		renewed: r.now,
	}
	// Nothing expires in a replay, and restrictions and tokens have already allowed its requests.
	p.Contract = replayed
	p.MoreContracts = nil
	p.ValidUntilMs = 0
	p.Follow = nil
	p.Restriction = nil
	p.TtlMax = base.MaxTTL
	p.TtlDefault = base.MaxTTL
	overrideSettings(p)
	p.TrustCallerGroups = new((&seats.Pool{Pool: p}).TrustsCaller())
	for _, line := range p.Products {
		// The replay's contract has the terms that were in effect, which already include the pool's stricter ones.
		line.Seat = ""
		line.Sessions = 0
		line.Restriction = nil
		line.BorrowRestriction = nil
		line.MaxCheckoutDays = seats.MaxCheckoutDays
	}
	x.single.define(p, r.pool.Pool.Size)
	vendor := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	document, err := r.contract(timeOf(r.now), timeOf(r.until)).Sign(vendor)
	public := vendor.Public().(ed25519.PublicKey)
	r.err = err
	initialise := &fsmpb.Initialise{
		ClusterId:  replayed,
		VendorKeys: [][]byte{public},
		SigningKey: public,
		Rules:      rules.Newest,
	}
	settings := &fsmpb.Settings{RequestLimit: base.MinRequestLimit}
	for _, body := range []*fsmpb.Body{
		{Kind: &fsmpb.Body_Initialise{Initialise: initialise}},
		{Kind: &fsmpb.Body_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: settings}}},
		{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}},
		{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: p, Create: true}}},
		{Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: p.Name, Active: true}}},
	} {
		if refusal := x.do(body).GetRefusal(); refusal != nil {
			r.err = fmt.Errorf("with %+d seats, the pool's definition would be invalid: %s", r.More, refusals.Detail(refusal))
		}
	}
	return x
}

// contract grants what the pool's products need, on the terms that their use showed.
func (d *Demand) contract(begin, end time.Time) *signed.Contract {
	c := &signed.Contract{
		ID: replayed, Revision: 1, Customer: replayed, Email: "replay@localhost.invalid",
		Start: begin.AddDate(0, 0, -1).Truncate(time.Second), Expiry: end.AddDate(100, 0, 0).Truncate(time.Second),
		Products: map[string]signed.Product{}, Terms: map[string]signed.Terms{},
	}
	for _, x := range d.pool.Pool.Products {
		used := cmp.Or(d.lines[x.Name], &line{model: signed.Floating})
		product := signed.Product{Model: used.model, Quantity: signed.MaxQuantity}
		terms := used.terms
		terms.Cost = d.cost(x.Name)
		if terms.Cost != 0 {
			terms.Uses = replayedUnits
			product.Quantity = 0
			c.Products[replayedUnits] = signed.Product{Model: signed.Floating, Quantity: signed.MaxQuantity}
		}
		c.Products[x.Name] = product
		if terms.Seat != "" || terms.Cost != 0 {
			c.Terms[x.Name] = terms
		}
	}
	if len(c.Terms) == 0 {
		c.Terms = nil
	}
	return c
}

// do has the state machine decide a command now. It returns nil after an error.
func (x *stateDesk) do(body *fsmpb.Body) *fsmpb.Outcome {
	for x.renewed+renewalMs <= x.r.now {
		x.renewed += renewalMs
		for _, id := range slices.Sorted(maps.Keys(x.leases)) {
			renew := &fsmpb.Renew{Lease: id, Holder: x.holder}
			x.apply(x.renewed, &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: renew}})
		}
		for _, id := range slices.Sorted(maps.Keys(x.tickets)) {
			keep := &fsmpb.KeepTicket{Ticket: id, Holder: x.holder}
			x.apply(x.renewed, &fsmpb.Body{Kind: &fsmpb.Body_KeepTicket{KeepTicket: keep}})
		}
	}
	return x.apply(x.r.now, body)
}

func (x *stateDesk) apply(at int64, body *fsmpb.Body) *fsmpb.Outcome {
	x.index++
	c, err := fsm.NewCommand(replayed, strconv.FormatUint(x.index, 10), body)
	x.r.err = cmp.Or(x.r.err, err)
	if x.r.err != nil {
		return nil
	}
	// The trail has the groups that the pool found, so a replay needs no lists of members.
	c.Ip = body.GetCheckout().GetIp()
	c.Groups = body.GetCheckout().GetVouchedGroups()
	data, err := fsm.EncodeEntry(&fsmpb.Entry{Term: 1, WallMs: at, Commands: []*fsmpb.Command{c}})
	outcomes, failed := x.state.Apply(x.index, 1, data)
	x.r.err = cmp.Or(err, failed)
	if x.r.err != nil {
		return nil
	}
	x.queueChanged = x.state.Waits() != nil || x.queueChanged
	return outcomes[0]
}

func (x *stateDesk) ask(n *need, recorded *fsmpb.Checkout) (refusals.Code, bool) {
	ask := essentials(recorded)
	ask.Pool = x.r.Pool
	ask.Holder = x.holder
	ask.Seat = x.single.seatOf(n)
	ask.Replaces = nil
	ask.User = cmp.Or(ask.User, replayed)
	ask.Client = cmp.Or(ask.Client, replayed)
	if ask.BorrowDays > 0 {
		ask.BorrowDays = seats.MaxCheckoutDays
	}
	o := x.do(&fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: ask}})
	for _, c := range o.GetSeatChanges() {
		if c.Lacks != "" {
			n.id = o.GetTicket().GetTicket().GetId()
			x.tickets[n.id] = n
			return refusals.Code(c.Lacks), true
		}
	}
	if x.granted(n, o) {
		return "", false
	}
	if code := refusals.Code(o.GetRefusal().GetCode()); code != refusals.CountAboveLimit {
		return code, false
	}
	// The pool was large enough for the request when it was recorded.
	return refusals.PoolFull, false
}

func (x *stateDesk) granted(n *need, o *fsmpb.Outcome) bool {
	lease := o.GetLease().GetLease()
	if lease != nil {
		n.id = lease.Id
		x.leases[lease.Id] = n
	}
	return lease != nil
}

func (x *stateDesk) leave(n *need) {
	switch {
	case n == nil:
		for more := true; more; {
			more = x.do(&fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}}).GetExpired().GetMore()
		}
	case n.got == 0:
		leave := &fsmpb.LeaveQueue{Ticket: n.id, Holder: x.holder}
		x.do(&fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: leave}})
		delete(x.tickets, n.id)
	default:
		checkIn := &fsmpb.CheckIn{Lease: n.id, Holder: x.holder}
		if x.do(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: checkIn}}).GetRefusal() != nil {
			// Checking in a borrowed seat takes its token, which a replay doesn't have.
			x.do(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: n.id}}})
		}
		delete(x.leases, n.id)
	}
}

func (x *stateDesk) serve() *need {
	if !x.queueChanged {
		return nil
	}
	for _, t := range x.state.View().Tickets(x.r.Pool, 0, seats.MaxQueue) {
		if n := x.tickets[t.Ticket.Id]; t.Ticket.Offered && n != nil {
			delete(x.tickets, n.id)
			claim := &fsmpb.ClaimOffer{Ticket: n.id, Holder: x.holder}
			if x.granted(n, x.do(&fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: claim}})) {
				return n
			}
		}
	}
	x.queueChanged = false
	return nil
}
