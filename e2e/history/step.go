package history

import (
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

// This file has the model against which a recorded history of client operations is checked. An Input is one operation,
// and an Output is its response. Body and OutputOf translate writes for the state machine, and Read answers reads.

// machine is the reference model: an immutable copy of licet's state machine, which gives the correct response to each
// operation. It assigns ids of its own, in increasing order.
type machine struct {
	setup *Setup
	view  *fsm.View
}

// Keys of the model's own cluster.
var (
	vendorKey  = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	signingKey = ed25519.NewKeyFromSeed([]byte("the key that signs borrow tokens"))
)

// modelTime is when everything happens in the model: no time passes there.
var modelTime = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// modelTerm is the Raft term of all entries: the model has no elections.
const modelTerm = 1

// newMachine returns a machine that has the setup's contract and pool.
func newMachine(setup *Setup) (*machine, error) {
	document, err := setup.Document().Sign(vendorKey)
	if err != nil {
		return nil, err
	}
	m := &machine{setup: setup, view: fsm.New().View()}
	const create = true
	for _, body := range []*fsmpb.Body{
		{Kind: &fsmpb.Body_Initialise{Initialise: &fsmpb.Initialise{
			ClusterId:  "model",
			VendorKeys: [][]byte{vendorKey.Public().(ed25519.PublicKey)},
			SigningKey: signingKey.Public().(ed25519.PublicKey),
			Rules:      rules.Newest,
		}}},
		{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}},
		setup.PutPool(setup.Size, create),
		setup.ActivatePool(),
	} {
		next, outcome, err := m.apply(body)
		if err != nil {
			return nil, err
		}
		if outcome.Refusal != nil {
			return nil, fmt.Errorf("the setup is refused: %s", refusals.Detail(outcome.Refusal))
		}
		m = next
	}
	return m, nil
}

// apply applies one command to a copy of the state.
func (m *machine) apply(body *fsmpb.Body) (*machine, *fsmpb.Outcome, error) {
	index := m.view.Index() + 1
	command, err := fsm.NewCommand("history", fmt.Sprint(index), body)
	if err != nil {
		return nil, nil, err
	}
	entry, err := fsm.EncodeEntry(
		&fsmpb.Entry{Term: modelTerm, WallMs: modelTime.UnixMilli(), Commands: []*fsmpb.Command{command}},
	)
	if err != nil {
		return nil, nil, err
	}
	state := m.view.Fork()
	outcomes, err := state.Apply(index, modelTerm, entry)
	if err != nil {
		return nil, nil, err
	}
	return &machine{setup: m.setup, view: state.View()}, outcomes[0], nil
}

// step returns the machine after an operation, and the correct response.
func (m *machine) step(in Input) (*machine, Output) {
	if in.Kind.Reads() {
		return m, Read(m.setup, in, m.view)
	}
	next, outcome, err := m.apply(Body(m.setup, in, m.borrowToken(in)))
	if err != nil {
		panic(err) // the entry was encoded by this very build
	}
	return next, OutputOf(in, outcome)
}

// borrowToken returns the signed token that a ReturnBorrow operation must present to give its borrowed seat back. It
// returns "" for other operations.
func (m *machine) borrowToken(in Input) string {
	if in.Kind != ReturnBorrow {
		return ""
	}
	// The state no longer has the details of a borrow that has ended, so its token gets placeholders.
	content := &signed.Borrow{
		Cluster: m.view.ClusterID(),
		Lease:   in.Lease,
		Pool:    m.setup.Pool,
		Product: m.setup.Products[0].Name,
		User:    "gone",
		Client:  "gone",
		Count:   1,
		Issued:  modelTime,
		Expiry:  modelTime.Add(24 * time.Hour),
	}
	if x, refusal := m.view.Lease(in.Lease); refusal == nil {
		content = seats.BorrowToken(m.view.ClusterID(), x)
	}
	token, err := content.Sign(signingKey)
	if err != nil {
		panic(err) // every lease that the state machine accepts can be signed
	}
	return token
}

// liveIDs returns the ids of the existing leases, tickets and instances, in order.
func (m *machine) liveIDs() (leases, tickets, serials []uint64) {
	for _, x := range m.view.Leases(seats.LeaseFilter{Limit: listLimit}) {
		leases = append(leases, x.Lease.Id)
	}
	for _, x := range m.view.Tickets(m.setup.Pool, 0, listLimit) {
		tickets = append(tickets, x.Ticket.Id)
	}
	for _, x := range m.view.Instances(m.setup.Contract, 0, listLimit) {
		serials = append(serials, x.Serial)
	}
	return leases, tickets, serials
}

// describe returns a text with everything that later responses depend on, except ids and secrets. Two machines with the
// same text therefore behave alike.
func (m *machine) describe() string {
	var text strings.Builder
	for _, kind := range []Kind{ReadPool, ReadLeases, ReadTickets, ReadInstances} {
		out := Read(m.setup, Input{Kind: kind}, m.view)
		text.WriteString(out.Facts)
		for _, r := range out.Rows {
			text.WriteString("; " + r.Text)
		}
	}
	for _, x := range m.view.Leases(seats.LeaseFilter{Limit: listLimit}) {
		fmt.Fprint(&text, " ", x.Lease.Renewals)
	}
	return text.String()
}

// listLimit is large enough to list all objects of a setup at once.
const listLimit = 1000

// holderOf returns the hash of a secret, as the state stores it.
func holderOf(name string) []byte {
	sum := sha256.Sum256([]byte(name))
	return sum[:seats.HandleHashSize]
}

// Body returns the command for a write operation. token is needed only to return a borrow.
func Body(s *Setup, in Input, token string) *fsmpb.Body {
	holder := holderOf(in.Holder)
	allocation := []*fsmpb.Quantity{{Name: Area, N: in.N}}
	switch in.Kind {
	case Checkout:
		return &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: &fsmpb.Checkout{
			Pool:       s.Pool,
			Product:    in.Product,
			User:       in.User,
			Client:     in.User,
			Count:      in.Count,
			BorrowDays: in.Days,
			Queue:      in.Queue,
			Holder:     holder,
		}}}
	case Renew:
		return &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: in.Lease, Holder: holder}}}
	case CheckIn:
		return &fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: in.Lease, Holder: holder}}}
	case ReturnBorrow:
		return &fsmpb.Body{Kind: &fsmpb.Body_ReturnBorrow{ReturnBorrow: &fsmpb.ReturnBorrow{Token: token}}}
	case Revoke:
		return &fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: in.Lease}}}
	case Keep:
		return &fsmpb.Body{
			Kind: &fsmpb.Body_KeepTicket{KeepTicket: &fsmpb.KeepTicket{Ticket: in.Ticket, Holder: holder}},
		}
	case Claim:
		return &fsmpb.Body{
			Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: in.Ticket, Holder: holder}},
		}
	case Leave:
		return &fsmpb.Body{
			Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: &fsmpb.LeaveQueue{Ticket: in.Ticket, Holder: holder}},
		}
	case ResizePool:
		const create = false
		return s.PutPool(in.Size, create)
	case Create:
		create := &fsmpb.CreateInstance{Contract: s.Contract, Name: in.Name, Allocation: allocation}
		return &fsmpb.Body{Kind: &fsmpb.Body_CreateInstance{CreateInstance: create}}
	case Resize:
		resize := &fsmpb.ResizeInstance{Serial: in.Serial, Allocation: allocation}
		return &fsmpb.Body{Kind: &fsmpb.Body_ResizeInstance{ResizeInstance: resize}}
	case Remove:
		return &fsmpb.Body{Kind: &fsmpb.Body_RemoveInstance{RemoveInstance: &fsmpb.RemoveInstance{Serial: in.Serial}}}
	}
	panic("an operation of kind " + in.Kind + " writes nothing")
}

// OutputOf returns the response that a client gets for an outcome. Output.N is the number of a lease's renewals, or of
// the users allocated to an instance.
func OutputOf(in Input, outcome *fsmpb.Outcome) Output {
	if outcome.Refusal != nil {
		return refusalOf(outcome.Refusal)
	}
	switch in.Kind {
	case Checkout, Claim:
		if t := outcome.GetTicket(); t != nil {
			return Output{Ticket: t.Ticket.Id, Offered: t.Ticket.Offered, Ahead: t.Ahead}
		}
		return Output{Lease: outcome.GetLease().GetLease().GetId()}
	case Renew:
		return Output{N: outcome.GetLease().GetLease().GetRenewals()}
	case CheckIn, ReturnBorrow, Revoke:
		return Output{Already: outcome.GetLeaseEnded().GetAlready()}
	case Keep:
		return Output{Offered: outcome.GetTicket().GetTicket().GetOffered(), Ahead: outcome.GetTicket().GetAhead()}
	case Leave:
		// The outcome lacks the ticket's request if the ticket had already left the queue.
		return Output{Already: outcome.GetTicket().GetTicket().GetAsk() == nil}
	case Create:
		i := outcome.GetInstance().GetInstance()
		return Output{Serial: i.GetSerial(), N: base.QuantitiesFromProto(i.GetAllocation()).Get(Area)}
	case Resize, Remove:
		return Output{N: base.QuantitiesFromProto(outcome.GetInstance().GetInstance().GetAllocation()).Get(Area)}
	}
	return Output{}
}

// refusalOf returns the response for a denial. The callback looks up the numbers behind the denial by name.
func refusalOf(r *fsmpb.Refusal) Output {
	return Refusal(r.Code, func(name string) uint64 {
		for _, f := range r.Facts {
			if f.Name == name {
				return uint64(f.GetNumber())
			}
		}
		return 0
	})
}

// Read returns the response to a read from a view.
func Read(s *Setup, in Input, v *fsm.View) (out Output) {
	switch in.Kind {
	case ReadPool:
		return readPoolStatus(s, v)
	case ReadLease:
		x, refusal := v.Lease(in.Lease)
		if refusal != nil {
			return refusalOf(refusal)
		}
		out.Facts = leaseText(x)
	case ReadTicket:
		x, refusal := v.Ticket(in.Ticket)
		if refusal != nil {
			return refusalOf(refusal)
		}
		out.Facts = ticketText(x)
	case ReadLeases:
		for _, x := range v.Leases(seats.LeaseFilter{Pool: s.Pool, Limit: listLimit}) {
			out.Rows = append(out.Rows, Row{x.Lease.Id, leaseText(x)})
		}
	case ReadTickets:
		for _, x := range v.Tickets(s.Pool, 0, listLimit) {
			out.Rows = append(out.Rows, Row{x.Ticket.Id, ticketText(x)})
		}
	default:
		return readContract(s, in, v)
	}
	return out
}

// readContract answers the reads about the contract's instances and their allocated users.
func readContract(s *Setup, in Input, v *fsm.View) (out Output) {
	switch in.Kind {
	case ReadInstance:
		x, refusal := v.Instance(in.Serial)
		if refusal != nil {
			return refusalOf(refusal)
		}
		out.N = x.Allocation.Get(Area)
	case ReadInstances:
		for _, x := range v.Instances(s.Contract, 0, listLimit) {
			out.Rows = append(out.Rows, Row{x.Serial, InstanceText(x.Name, x.Allocation.Get(Area))})
		}
	case ReadTotal:
		c, _ := v.Contract(s.Contract)
		out.N = c.Allocated.Get(Area)
	default:
		panic("an operation of kind " + in.Kind + " reads nothing")
	}
	return out
}

func readPoolStatus(s *Setup, v *fsm.View) Output {
	p, refusal := v.Pool(s.Pool)
	if refusal != nil {
		return refusalOf(refusal)
	}
	var used []uint64
	for _, product := range s.Products {
		n := uint64(0)
		for _, x := range p.Use.Products {
			if x.Name == product.Name {
				n = x.Used
			}
		}
		used = append(used, n)
	}
	return Output{Facts: PoolText(p.Size, p.Use.Offered, p.Use.Waiting, used)}
}

func leaseText(x *fsmpb.LeaseStatus) string {
	return LeaseText(x.Lease.Product, x.Lease.User, x.Lease.Count, x.Lease.Borrow)
}

func ticketText(x *fsmpb.TicketStatus) string {
	return TicketText(x.Ticket.Ask.Product, x.Ticket.Ask.User, x.Ticket.Ask.Count, x.Ticket.Offered, x.Ahead)
}
