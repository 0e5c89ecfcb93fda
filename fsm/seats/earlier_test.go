package seats_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// The releases' histories begin at revision 4, and have few restores. These tests have the other earlier rules.

// Q5 under revision 0: a user has one ticket for a product, which a repeated request from its host takes over.
func TestOneTicketForEachUser(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 1, TtlDefault: 600, TicketTtl: 60})
	editPool(r, func(p *fsmpb.Pool) { p.QueueLimit = 1 })
	r.SetRules(0)
	r.Must(ask("bob", &fsmpb.Checkout{}))
	request := func(host string, holder byte, queue bool) *fsmpb.Outcome {
		r.Now = r.Now.Add(10 * time.Second)
		body := ask("ann", &fsmpb.Checkout{Client: host})
		body.GetCheckout().Holder, body.GetCheckout().Queue = Holder(holder), queue
		return r.Do(body)
	}
	expect := func(o *fsmpb.Outcome, id uint64, endSeconds int64, holder byte) {
		t.Helper()
		x := o.GetTicket()
		Expect(t, "the ticket", fmt.Sprint(x.GetTicket().GetId(), x.GetEndsMs()-Epoch.UnixMilli()),
			fmt.Sprint(id, endSeconds*1000))
		Expect(t, "its holder", string(r.State.HandleHash(0, id)), string(Holder(holder)))
		Expect(t, "tickets", r.State.TicketTable().Len(), 1)
	}

	expect(request("ws", 1, true), 1, 70, 1)
	expect(request("ws", 2, true), 1, 80, 2)
	expect(request("laptop", 3, true), 1, 80, 2)
	ExpectRefusal(t, "without queueing", request("ws", 4, false).Refusal, refusals.PoolFull)
	Expect(t, "the waiting host", r.State.FirstTicketFor(ask("ann", &fsmpb.Checkout{}).GetCheckout()).Ask.Client, "ws")

	r.Now = r.Now.Add(30 * time.Second)
	expect(request("laptop", 5, true), 2, 140, 5)
}

// T3 under revision 0: a user who joins their project's token gives up their ticket for that project.
func TestJoiningEndsTheUsersTicket(t *testing.T) {
	for project, tickets := range map[string]int{"mine": 0, "other": 1} {
		r := SeatReplica(t)
		r.SetRules(0)
		connect := func(user, project string) *fsmpb.Outcome {
			return r.Must(ask(user, &fsmpb.Checkout{Pool: "reven", Product: "team", Project: project}))
		}
		connect("cy", "first")
		connect("bob", "mine")
		connect("ann", project)
		r.Must(CheckInBody(1, Holder(1)))
		r.Must(ClaimBody(1, Holder(1)))

		Expect(t, "Ann has joined", connect("ann", "mine").GetLease() != nil, true)
		Expect(t, "tickets", r.State.TicketTable().Len(), tickets)
	}
}

// Under revisions 1 to 3, each month has its peak, and revision 0 has none.
func TestPeaksOfEarlierRules(t *testing.T) {
	for revision, want := range map[uint32][]uint64{0: {0, 0}, rules.Revision3: {4, 3}} {
		r := NewReplica(t)
		r.SetRules(revision)
		r.Revise(1, 5, Epoch.AddDate(1, 0, 0))
		p := SeatPool("p", 5, &fsmpb.PoolProduct{Name: "f", MaxCheckoutDays: 90})
		p.Contract, p.TrustCallerGroups = "acme", nil
		r.Must(PoolBody(p, true))
		r.Must(ActivatePoolBody("p", true))
		r.Must(ask("ann", &fsmpb.Checkout{BorrowDays: 90}))
		for month, count := range []uint64{3, 2} {
			r.JumpClock(Epoch.AddDate(0, month, 0))
			for _, n := range []uint64{1, count, 1} {
				r.Must(CheckInBody(r.Take("p", 1, n).GetLease().Lease.Id, Holder(1)))
			}
		}

		peaks := make([]uint64, 2)
		for _, row := range r.State.MeterTable.Values() {
			peaks[row.Month-base.MonthOf(Epoch)] = row.Peak
		}
		Expect(t, "the peaks", peaks, want)
	}
}

// K14 under revision 7: a restored lease keeps the time that it has left, and a borrow that was returned stays ended.
func TestEarlierRestoreCatchesUp(t *testing.T) {
	r := SmallReplica(t, &fsmpb.Pool{Name: "p", Size: 5, TtlDefault: 600})
	editPool(r, func(p *fsmpb.Pool) { p.Products[0].MaxCheckoutDays = 7 })
	r.SetRules(rules.Revision7)
	r.Must(ask("ann", &fsmpb.Checkout{}))
	r.Must(ask("bob", &fsmpb.Checkout{BorrowDays: 3}))
	r.Must(ask("cy", &fsmpb.Checkout{BorrowDays: 3}))
	r.Must(ask("dan", &fsmpb.Checkout{BorrowDays: 3, Fingerprint: signed.Sum([]byte("laptop"))}))
	backup := backUp(r)

	r.Now = r.Now.Add(5 * time.Minute)
	r.Must(RenewalBody(1, Holder(1)))
	r.Must(ask("cy", &fsmpb.Checkout{BorrowDays: 4, Replaces: &fsmpb.Replaced{Lease: 3, Holder: Holder(1)}}))
	r.Revoke(4, "lost")
	r.RestoreBackup(backup)

	Expect(t, "the leases", r.State.LeaseTable().Rows.Keys(), []uint64{1, 2, 5})
	l := r.State.LeaseTable().Row(1)
	Expect(t, "the time left", l.EndsMs-r.State.Now.LeaseMs(), 600_000)
}
