package history

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"
)

// Porcupine checks that a recorded history is linearizable: it searches for an order of the operations in which a
// model (the type machine) gives the same responses as the real cluster did.

// state is one immutable state of the model. The model assigns other ids than the real cluster did, so the state also
// maps between the two. serials has the ids of instances.
type state struct {
	*machine
	leases, tickets, serials idMap
	key                      string
	hash                     uint64
}

// firstState returns the state before any operation.
func firstState(setup *Setup) (*state, error) {
	m, err := newMachine(setup)
	if err != nil {
		return nil, err
	}
	return (&state{machine: m}).withKey(), nil
}

// withKey computes the key and the hash by which states are compared.
func (s *state) withKey() *state {
	var text strings.Builder
	text.WriteString(s.describe())
	for _, x := range []*idMap{&s.leases, &s.tickets, &s.serials} {
		fmt.Fprintf(&text, "; to %d, ended %v:", x.last, x.ended != 0)
		for _, p := range x.live {
			fmt.Fprintf(&text, " %d by %s,", p.realID, p.holder)
			if p.realID == 0 {
				fmt.Fprintf(&text, " above %d,", p.floor)
			}
		}
	}
	sum := fnv.New64a()
	s.key = text.String()
	_, _ = sum.Write([]byte(s.key)) // it never fails
	s.hash = sum.Sum64()
	return s
}

// translate replaces a client's ids with the model's. It returns false if the operation names an id that was not
// assigned yet.
func (s *state) translate(in Input) (Input, bool) {
	known := true
	if in.Lease != 0 {
		in.Lease, known = s.leases.modelID(in.Lease)
	}
	if known && in.Ticket != 0 {
		in.Ticket, known = s.tickets.modelID(in.Ticket)
	}
	if known && in.Serial != 0 {
		in.Serial, known = s.serials.modelID(in.Serial)
	}
	return in, known
}

// step applies one operation. It returns false if the recorded response is impossible in this state.
func (s *state) step(in Input, got Output) (*state, bool) {
	modelInput, known := s.translate(in)
	if !known {
		return nil, false
	}
	m, want := s.machine.step(modelInput)
	next := &state{machine: m, leases: s.leases, tickets: s.tickets, serials: s.serials}
	if !in.Kind.Reads() {
		leases, tickets, serials := m.liveIDs()
		next.leases = s.leases.withLive(leases, in.Holder)
		next.tickets = s.tickets.withLive(tickets, in.Holder)
		next.serials = s.serials.withLive(serials, "")
		if in.Kind == Checkout && want.Ticket != 0 {
			// If a repeated checkout returns an existing ticket, that ticket now belongs to the new checkout's secret.
			next.tickets.setHolder(want.Ticket, in.Holder)
		}
	}
	// If the client never saw a response, any response of the model fits.
	if !got.Unknown && !next.bindResponse(in.Kind, want, got) {
		return nil, false
	}
	return next.withKey(), true
}

// bindResponse reports whether a client's response matches the model's, and records the real ids in it.
func (s *state) bindResponse(kind Kind, want, got Output) bool {
	if want.Code != got.Code || want.Facts != got.Facts || want.N != got.N || want.Offered != got.Offered ||
		want.Ahead != got.Ahead || want.Already != got.Already || len(want.Rows) != len(got.Rows) {
		return false
	}
	listedIDs := s.idsListedBy(kind)
	for i := range want.Rows {
		if want.Rows[i].Text != got.Rows[i].Text || !listedIDs.bind(want.Rows[i].ID, got.Rows[i].ID) {
			return false
		}
	}
	return s.leases.bind(want.Lease, got.Lease) && s.tickets.bind(want.Ticket, got.Ticket) &&
		s.serials.bind(want.Serial, got.Serial)
}

// idsListedBy returns the ids of the objects that an operation lists, or nil if it lists none.
func (s *state) idsListedBy(kind Kind) *idMap {
	switch kind {
	case ReadLeases:
		return &s.leases
	case ReadTickets:
		return &s.tickets
	case ReadInstances:
		return &s.serials
	default:
		return nil
	}
}

// idPair has the two ids of an existing lease, ticket or instance.
type idPair struct {
	model uint64
	// realID is the cluster's id, or 0 if no client has seen it yet. It must be above floor, the highest real id that
	// had been seen when the object was created.
	realID, floor uint64
	// holder names the secret that a client must present to use the lease or ticket.
	holder string
}

// idMap maps the model's ids to the real ones. Its slices are shared, and never changed.
type idMap struct {
	live []idPair
	// last is the highest real id that a client has seen.
	last uint64
	// ended is the model id of one object that has ended, or 0 if there is none. The model responds alike for all ended
	// objects, so this id can stand for any of them.
	ended uint64
}

// modelID translates a real id. It returns false if the id can't have been assigned yet.
func (ids *idMap) modelID(realID uint64) (uint64, bool) {
	for _, p := range ids.live {
		if p.realID == realID {
			return p.model, true
		}
	}
	// Any other id up to the highest one seen must belong to an object that has ended.
	mayHaveEnded := ids.ended != 0 && realID <= ids.last
	return ids.ended, mayHaveEnded
}

// withLive returns the mapping for a state in which exactly these model ids exist. New ones belong to holder.
func (ids idMap) withLive(live []uint64, holder string) idMap {
	if slices.EqualFunc(ids.live, live, func(p idPair, modelID uint64) bool { return p.model == modelID }) {
		return ids
	}
	next := idMap{last: ids.last, ended: ids.ended, live: make([]idPair, 0, len(live))}
	for _, p := range ids.live {
		if slices.Contains(live, p.model) {
			next.live = append(next.live, p)
		} else {
			next.ended = p.model
		}
	}
	// Model ids increase, so the new ones are those above the last id that the mapping has.
	for _, modelID := range live {
		if len(next.live) == 0 || modelID > next.live[len(next.live)-1].model {
			next.live = append(next.live, idPair{model: modelID, floor: ids.last, holder: holder})
		}
	}
	return next
}

func (ids *idMap) find(modelID uint64) int {
	return slices.IndexFunc(ids.live, func(p idPair) bool { return p.model == modelID })
}

// setHolder gives an id to the holder of another secret.
func (ids *idMap) setHolder(modelID uint64, holder string) {
	ids.live = slices.Clone(ids.live)
	if i := ids.find(modelID); i >= 0 {
		ids.live[i].holder = holder
	}
}

// bind reports whether a real id can stand for one of the model's, and if so records the pair. Real ids must
// increase in the order in which they were assigned (rules K6, Q1, I3).
func (ids *idMap) bind(modelID, realID uint64) bool {
	if modelID == 0 || realID == 0 {
		return modelID == realID // 0 means that a response has no id, and then the other must have none either
	}
	at := ids.find(modelID)
	if at < 0 {
		return false
	}
	p := ids.live[at]
	if p.realID != 0 {
		return p.realID == realID
	}
	if realID <= p.floor || !ids.keepsOrder(at, realID) {
		return false
	}
	ids.live = slices.Clone(ids.live)
	ids.live[at].realID = realID
	ids.last = max(ids.last, realID)
	return true
}

// keepsOrder reports whether the known real ids stay distinct and in the model's order if live[at] gets realID.
func (ids *idMap) keepsOrder(at int, realID uint64) bool {
	for i, other := range ids.live {
		earlierInModel := i < at
		earlierInCluster := other.realID < realID
		outOfOrder := other.realID != 0 && earlierInModel != earlierInCluster
		if outOfOrder || other.realID == realID {
			return false
		}
	}
	return true
}

// newModel adapts state to porcupine.
func newModel(first *state) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return first },
		Step: func(s, in, out any) (bool, any) {
			next, fits := s.(*state).step(in.(Input), out.(Output))
			return fits, next
		},
		Equal:             func(a, b any) bool { return a.(*state).key == b.(*state).key },
		Hash:              func(s any) uint64 { return s.(*state).hash },
		DescribeOperation: func(in, out any) string { return fmt.Sprintf("%s: %s", in.(Input), out.(Output)) },
		DescribeState:     func(s any) string { return s.(*state).key },
	}
}
