package sim

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/licet/licet/cluster"
	"github.com/licet/licet/e2e/sim/network"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/connection/nearest"
)

// habit is how a program deals with the nodes.
type habit int

const (
	// loyal takes its seat at any node, then chooses one as the client library does, and so must ride out every cut.
	loyal habit = iota
	// queues is loyal, and waits for its seat with a ticket.
	queues
	// roams has a second way to all nodes. It moves between them, loses answers, and changes its TTL.
	roams
	// earlier was built with a client that knows nothing of cuts.
	earlier
)

// believer is a program that works for as long as it was told that it may.
type believer struct {
	*client
	beliefs *beliefs
	habit   habit
	// home is its site, and at the one whose node it asks.
	home, at *site
	// stays is the longest that it keeps a seat.
	stays time.Duration
	// trips has its round trips to the nodes of its connection file.
	nodes []*site
	trips []time.Duration
}

// drawDistances puts a believer on a cable or on Wi-Fi, with the other sites next door or far away.
func (h *believer) drawDistances() {
	h.nodes = h.world.members()
	own := h.between(time.Millisecond/10, 40*time.Millisecond)
	for _, s := range h.nodes {
		h.trips = append(h.trips, own)
		if s != h.home {
			h.trips[len(h.trips)-1] += h.between(time.Millisecond, time.Millisecond<<h.rng.IntN(7))
		}
	}
}

// choose turns to the node that the client library would. It reports whether its own had the chance to answer.
func (h *believer) choose() bool {
	best, missing := nearest.Find(len(h.nodes), slices.Index(h.nodes, h.at), func(i int) (there, home bool) {
		s := h.nodes[i]
		there = s.node() != nil && h.reaches(h.home, s) && h.reaches(s, h.home)
		h.world.wait(h.trips[i])
		return there, false
	})
	h.at = h.nodes[best]
	return !slices.Contains(missing, slices.Index(h.nodes, h.home))
}

// settle moves a lease to the chosen node, and reports whether the believer still has it.
func (h *believer) settle(x *belief) bool {
	from := h.at
	found := h.choose()
	if h.at != from {
		if !h.renew(x, true) {
			return false
		}
		h.world.count("seats that came home")
	}
	x.settled = found && x.by == nil
	return true
}

const (
	// leaseTime is the TTL of a believer's lease; one that roams asks for up to longestLease.
	leaseTime    = base.MinTTL * time.Second
	longestLease = 2 * leaseTime
	// answerTime is how long the client library waits for one node.
	answerTime = leaseTime / 6
	// patientTime is the same for a renewal that may wait (rule K2).
	patientTime = answerTime + time.Second
)

// run takes one seat after the other until the run ends.
func (h *believer) run() {
	for h.rest(100*time.Millisecond, 300*time.Millisecond) {
		if x := h.obtain(); x != nil {
			h.work(x)
		}
	}
}

// rest waits for a while, and reports whether the run goes on.
func (h *believer) rest(least, most time.Duration) bool {
	return sleep(h.world.ctx, h.between(least, most)) == nil && !h.world.quiet()
}

func (h *believer) between(least, most time.Duration) time.Duration {
	return least + time.Duration(h.rng.Int64N(int64(most-least)+1))
}

// obtain asks for a seat as soon as its node shows one. Asking blindly would fill the log with refusals.
func (h *believer) obtain() *belief {
	if h.habit <= queues {
		h.at = h.nodes[h.rng.IntN(len(h.nodes))]
		if !h.reaches(h.home, h.at) {
			h.at = h.home
		}
	}
	pool := h.poolToAsk()
	if pool == "" {
		return nil
	}
	ask := &fsmpb.Checkout{Pool: pool, Product: "f", User: h.name + "@x.org", Client: h.name, Holder: h.holder(), Queue: h.habit == queues}
	sent := time.Now()
	o := h.insist(&fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: ask}})
	if t := o.GetTicket().GetTicket(); t != nil && h.offered(t.Id) {
		sent = time.Now()
		o = h.insist(&fsmpb.Body{Kind: &fsmpb.Body_ClaimOffer{ClaimOffer: &fsmpb.ClaimOffer{Ticket: t.Id, Holder: h.holder()}}})
	}
	if o.GetLease() == nil {
		h.rest(300*time.Millisecond, time.Second)
		return nil
	}
	return h.beliefs.granted(h, o.GetLease(), sent)
}

// poolToAsk is a pool with a free seat, or any that serves if the believer queues.
func (h *believer) poolToAsk() string {
	n := h.at.node()
	if n == nil {
		h.move()
		return ""
	}
	name := ""
	for _, p := range n.View().Pools("", "", 2) {
		switch {
		case p.HasEnded || !p.Active:
		case p.Free[0].Seats > 0:
			return p.Name
		case h.habit == queues && name == "":
			name = p.Name
		}
	}
	return name
}

// offered waits until a ticket has an offer or is gone.
func (h *believer) offered(ticket uint64) bool {
	for h.rest(200*time.Millisecond, 400*time.Millisecond) {
		n := h.at.node()
		if n == nil {
			continue
		}
		t, refusal := n.View().Ticket(ticket)
		if t.GetTicket().GetOffered() || refusal.GetCode() == string(refusals.TicketGone) {
			return refusal == nil
		}
	}
	return false
}

// work renews a seat until the believer leaves or loses it. Some try the old lease again after that.
func (h *believer) work(x *belief) {
	leaves := time.Now().Add(h.between(h.stays/4, h.stays))
	for (h.habit > queues || x.settled || h.settle(x)) && h.rest(leaseTime/4, leaseTime/3) {
		awake := true
		switch ending := h.rng.IntN(5); {
		case time.Now().Before(leaves):
		case ending == 0:
			h.world.count("holders that crashed")
			return
		case ending == 1:
			h.world.count("holders that slept")
			h.rest(leaseTime/2, 2*leaseTime)
			leaves, awake = time.Now().Add(leaseTime), false
		default:
			h.beliefs.drop(x)
			h.insist(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: x.lease, Holder: h.holder()}}})
			return
		}
		if !h.renew(x, awake) {
			return
		}
	}
}

// renew asks until the lease is renewed, refused or given up. As in the client library, a request
// whose outcome is unknown is repeated, and counts from its first sending (rule E2).
func (h *believer) renew(x *belief, awake bool) bool {
	renew := &fsmpb.Renew{Lease: x.lease, Holder: h.holder()}
	if h.habit == roams {
		renew.Ttl = uint32(h.between(leaseTime, longestLease) / time.Second)
	}
	body := &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: renew}}
	id, sent := h.nextID(), time.Now()
	stubborn := time.Duration(h.rng.IntN(2)) * 4 * leaseTime
	if h.habit == loyal {
		stubborn = 4 * leaseTime
	}
	for first := true; ; first = false {
		left := h.beliefs.left(x)
		if awake && left <= 0 {
			awake = false
			h.beliefs.lapsed(x)
		}
		if !first && left <= -stubborn {
			return false
		}
		mayWait := first && h.habit != earlier && x.by == nil && left > patientTime+2*answerTime && h.rng.IntN(2) == 0
		o, unknown := h.ask(id, body, mayWait)
		switch {
		case o.GetLease() != nil:
			h.beliefs.renewed(x, o, sent)
			return true
		case o != nil:
			h.beliefs.refused(x, o.Refusal)
			return false
		case !unknown:
			id, sent = h.nextID(), time.Now()
		}
		if !h.rest(100*time.Millisecond, 500*time.Millisecond) {
			return false
		}
	}
}

func (h *believer) nextID() string {
	h.asked++
	return fmt.Sprint(h.name, "-", h.asked)
}

// insist sends a request a few times, and returns nil if no outcome came.
func (h *believer) insist(body *fsmpb.Body) *fsmpb.Outcome {
	id := h.nextID()
	for range 3 {
		if o, _ := h.ask(id, body, false); o != nil || !h.rest(100*time.Millisecond, 500*time.Millisecond) {
			return o
		}
	}
	return nil
}

// ask sends a request to one node. Without an outcome, it reports whether the request may have been carried out.
func (h *believer) ask(id string, body *fsmpb.Body, mayWait bool) (o *fsmpb.Outcome, unknown bool) {
	if h.habit == roams && h.rng.IntN(4) == 0 {
		h.move()
	}
	s, givesUp := h.at, time.Now().Add(timeToAnswer(mayWait))
	if n := s.node(); n != nil && h.reaches(h.home, s) {
		o, unknown = h.serve(s, n, id, body, mayWait)
		if s.node() != n || !h.reaches(s, h.home) || h.habit == roams && h.rng.IntN(4) == 0 {
			h.world.count("answers lost")
			h.world.wait(time.Until(givesUp))
			o, unknown = nil, true
		}
	}
	if o == nil {
		h.move()
	}
	return o, unknown
}

func timeToAnswer(mayWait bool) time.Duration {
	if mayWait {
		return patientTime
	}
	return answerTime
}

// serve does what the API does with a request.
func (h *believer) serve(s *site, n *cluster.Node, id string, body *fsmpb.Body, mayWait bool) (o *fsmpb.Outcome, unknown bool) {
	command, err := fsm.NewCommand(h.name, id, body)
	if err != nil {
		h.world.violate("%s: %v", id, err)
		return nil, false
	}
	rides := h.habit != earlier && body.GetCheckIn() == nil
	if rides {
		command.Anchor = n.HomeNodeName()
	}
	ctx, cancel := context.WithTimeout(h.world.ctx, timeToAnswer(mayWait)*4/5)
	defer cancel()
	if began := time.Now(); !mayWait {
		o, err = n.Propose(ctx, command)
	} else if o, err = n.ProposePatiently(ctx, itself, command); err == nil && time.Since(began) > time.Second/2 {
		h.world.count("renewals that waited")
	}
	if err != nil && rides && body.GetRenew() != nil && s.node() == n {
		o = n.Extend(body.GetRenew())
	}
	h.world.note("%s: %s at %s: index %d %s %v", id, trail.CommandName(command), s.id, o.GetIndex(), o.GetRefusal().GetCode(), err)
	fault, _ := err.(*cluster.Error) //nolint:errorlint // Propose returns no other
	return o, fault != nil && fault.Code() == string(cluster.OutcomeUnknown)
}

// reaches reports whether a request or an answer gets from one site to another.
func (h *believer) reaches(from, to *site) bool {
	return !h.beliefs.isMute(h.home) && (h.habit == roams || h.world.network.Passes(network.Link{From: from.id, To: to.id}))
}

// move turns to another node, or back to its own.
func (h *believer) move() {
	if h.habit != roams && h.habit != earlier {
		return
	}
	list := append(h.world.members(), h.home)
	h.at = list[h.rng.IntN(len(list))]
}
