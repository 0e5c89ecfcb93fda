package seats_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
)

// stateWithOneRig returns a state with the pool "lab", which has one seat and a queue. A pool of shared resources
// needs no signed contract.
func stateWithOneRig(t *testing.T) *seats.State {
	t.Helper()
	whole := fsm.New()
	s := seats.NewState(&whole.Tables, &whole.Current)
	s.Meta.Rules = rules.Newest
	s.Now.WallMs = time.Date(2026, 3, 2, 9, 0, 0, 0, time.UTC).UnixMilli()
	o := new(fsmpb.Outcome)
	s.PutAnyPool(o, &fsmpb.PutPool{Create: true, Pool: &fsmpb.Pool{
		Name: "lab", Contract: contracts.ResourceContractKey("lab"), Size: 1, QueueLimit: 5,
		Products: []*fsmpb.PoolProduct{{Name: "rig"}},
	}})
	if o.Refusal != nil {
		t.Fatalf("creating the pool: %v", o.Refusal)
	}
	return s
}

// holderOfUser stands in for the hash of a user's secret handle.
func holderOfUser(user string) []byte { return bytes.Repeat([]byte(user[:1]), leases.HandleHashSize) }

// checkOutRig asks for a rig in any pool, and then serves the queues, as package fsm does after each command.
func checkOutRig(s *seats.State, user string, queue bool) *fsmpb.Outcome {
	o := new(fsmpb.Outcome)
	s.Checkout(o, &fsmpb.Checkout{
		Choice: new(fsmpb.Choice), Product: "rig", User: user, Client: "host", Holder: holderOfUser(user), Queue: queue,
	})
	s.FinishCommand(o, nil)
	return o
}

// expectOutcome returns a function that completes a command, and checks its error code. "" stands for success.
func expectOutcome(
	t *testing.T, s *seats.State, want refusals.Code,
) func(fsmpb.Result, *fsmpb.Refusal) *fsmpb.Outcome {
	return func(result fsmpb.Result, refusal *fsmpb.Refusal) *fsmpb.Outcome {
		t.Helper()
		if refusal.GetCode() != string(want) {
			t.Fatalf("the refusal is %v, want the code %q", refusal, want)
		}
		o := &fsmpb.Outcome{Result: result, Refusal: refusal}
		s.FinishCommand(o, nil)
		return o
	}
}

// K1, K2, K3, K6, K8, Q1, Q2: one seat takes the path that the package comment describes.
func TestLifeOfASeat(t *testing.T) {
	s := stateWithOneRig(t)
	ann, bob := holderOfUser("ann"), holderOfUser("bob")
	succeeds := expectOutcome(t, s, "")
	expectCounts := func(used, offered, waiting uint64) {
		t.Helper()
		p := s.PoolDefinition("lab")
		u := s.UseOf(p)
		if got, want := [3]uint64{u.Used, u.Offered, u.Waiting}, [3]uint64{used, offered, waiting}; got != want {
			t.Fatalf("used, offered and waiting are %v, want %v", got, want)
		}
	}

	// licet chooses the pool, and Ann gets its only seat.
	first := checkOutRig(s, "ann", false).GetLease().GetLease()
	if first.GetPool() != "lab" {
		t.Fatalf("Ann's lease is %v, want one in pool lab", first)
	}

	// Bob is denied, asks again with the queue, and has nothing to claim yet.
	if refusal := checkOutRig(s, "bob", false).Refusal; refusal.GetCode() != string(refusals.PoolFull) {
		t.Fatalf("Bob's denial is %v, want %s", refusal, refusals.PoolFull)
	}
	claim := &fsmpb.ClaimOffer{Ticket: checkOutRig(s, "bob", true).GetTicket().GetTicket().GetId(), Holder: bob}
	expectOutcome(t, s, refusals.NotOffered)(s.ClaimOffer(claim))
	expectCounts(1, 0, 1)

	// Only Ann can check her lease in. The seat is then kept for Bob, who claims it.
	expectOutcome(t, s, refusals.NotHolder)(s.CheckIn(&fsmpb.CheckIn{Lease: first.Id, Holder: bob}))
	succeeds(s.CheckIn(&fsmpb.CheckIn{Lease: first.Id, Holder: ann}))
	expectCounts(1, 1, 0)
	if o := checkOutRig(s, "cem", false); o.Refusal == nil {
		t.Fatalf("Cem got the seat that is offered to Bob: %v", o)
	}
	second := succeeds(s.ClaimOffer(claim)).GetLease().GetLease()
	if second.GetUser() != "bob" || second.GetId() <= first.Id {
		t.Fatalf("the claimed lease is %v, want Bob's with an id above %d", second, first.Id)
	}
	expectCounts(1, 0, 0)

	// A renewal in the last millisecond moves the end. One at the end comes too late, even before the expiry.
	const ttlMs = pools.DefaultTTL * 1000
	renew := &fsmpb.Renew{Lease: second.Id, Holder: bob}
	s.Now.WallMs += ttlMs - 1
	if got, want := succeeds(s.Renew(renew)).GetLease().GetEndsMs(), s.Now.WallMs+ttlMs; got != want {
		t.Fatalf("the renewed lease ends at %d, want %d", got, want)
	}
	s.Now.WallMs += ttlMs
	expectOutcome(t, s, refusals.LeaseEnded)(s.Renew(renew))

	// The expiry frees the seat, which goes to the next ticket.
	checkOutRig(s, "cem", true)
	expectCounts(1, 0, 1)
	due, _ := s.NextEnd()
	expired := new(fsmpb.Expired)
	s.ExpireLeaseOrTicket(due, expired)
	s.ServeQueues()
	if len(expired.Leases) != 1 || expired.Leases[0] != second.Id {
		t.Fatalf("the leases %v expired, want only %d", expired.Leases, second.Id)
	}
	expectCounts(1, 1, 0)
}
