package history

import (
	"crypto/ed25519"
	"fmt"
	"strings"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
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
		content = leases.BorrowToken(m.view.ClusterID(), x)
	}
	token, err := content.Sign(signingKey)
	if err != nil {
		panic(err) // every lease that the state machine accepts can be signed
	}
	return token
}

// liveIDs returns the ids of the existing leases, tickets and instances, in order.
func (m *machine) liveIDs() (list, tickets, serials []uint64) {
	for _, x := range m.view.Leases(leases.LeaseFilter{Limit: listLimit}) {
		list = append(list, x.Lease.Id)
	}
	for _, x := range m.view.Tickets(m.setup.Pool, 0, listLimit) {
		tickets = append(tickets, x.Ticket.Id)
	}
	for _, x := range m.view.Instances(m.setup.Contract, 0, listLimit) {
		serials = append(serials, x.Serial)
	}
	return list, tickets, serials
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
	for _, x := range m.view.Leases(leases.LeaseFilter{Limit: listLimit}) {
		fmt.Fprint(&text, " ", x.Lease.Renewals)
	}
	return text.String()
}

// listLimit is large enough to list all objects of a setup at once.
const listLimit = 1000
