package seats_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/refusals"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// K6: the state forgets the oldest revocation, and not the oldest lease.
func TestEndingsAreBounded(t *testing.T) {
	r := SmallReplica(t, SeatPool("p0", 2, &fsmpb.PoolProduct{Name: "f"}))
	r.Take("p0", 1, 1)
	r.Take("p0", 2, 1)
	r.Revoke(2, "first")
	r.Now = r.Now.Add(time.Second)
	r.Revoke(1, "second")
	for i := range uint64(leases.MaxEndings - 2) {
		r.Leases().SetEnding(&fsmpb.EndingRecord{Lease: 100 + i, EndedMs: r.State.Now.LeaseMs()})
	}
	Equal(t, "at the limit", r.WhyEnded(2, 2), "Lease 2 was revoked: first.")
	r.Take("p0", 3, 1)
	r.Revoke(3, "")
	Equal(t, "beyond it", []string{r.WhyEnded(1, 1), r.WhyEnded(2, 2), r.WhyEnded(3, 3)},
		[]string{"Lease 1 was revoked: second.", "Lease 2 has ended.", "Lease 3 was revoked."})
	Equal(t, "endings", r.State.EndingTable.Len(), leases.MaxEndings)
}

// R4: a reason can name a person.
func TestForgettingErasesReasons(t *testing.T) {
	r := SmallReplica(t, SeatPool("p0", 2, &fsmpb.PoolProduct{Name: "f"}))
	r.Take("p0", 1, 1)
	r.Revoke(1, "zacharias needs it")
	r.WhyEnded(1, 1)
	r.Must(ForgetBody("zacharias"))
	r.FinishErasure()
	Equal(t, "reason", r.WhyEnded(1, 1), "Lease 1 was revoked: * needs it.")
	if bytes.Contains(SnapshotBytes(t, r.State.View()), []byte("zacharias")) {
		t.Error("the name is in the snapshot")
	}
}

// Q12: the state forgets the oldest cancellation, and a restore keeps the present ones.
func TestCancellationsAreBounded(t *testing.T) {
	pool := SeatPool("p0", 1, &fsmpb.PoolProduct{Name: "f"})
	pool.QueueLimit = 5
	r := SmallReplica(t, pool)
	for user := range byte(4) {
		r.Take("p0", 1+user, 1)
	}
	backup := SnapshotBytes(t, r.State.View())
	leave := func(ticket byte) {
		r.Must(&fsmpb.Body{Kind: &fsmpb.Body_LeaveQueue{LeaveQueue: &fsmpb.LeaveQueue{
			Ticket: uint64(ticket), Holder: r.State.HandleHash(0, uint64(ticket)),
		}}})
	}
	causes := func() (list []string) {
		for id := range uint64(3) {
			_, refusal := r.State.FindTicket(1 + id)
			list = append(list, refusals.Fact(refusal, "cause").GetText())
		}
		return list
	}

	leave(2)
	leave(1)
	r.RestoreBackup(backup)
	for i := range uint64(queue.MaxCancellations - 2) {
		r.Queue().SetCancellation(&fsmpb.CancellationRecord{Ticket: 100 + i, Sequence: 2 + i})
	}
	Equal(t, "at the limit", causes(), []string{"cancelled", "cancelled", ""})
	leave(3)
	Equal(t, "beyond it", causes(), []string{"cancelled", "", "cancelled"})
	Equal(t, "cancellations", r.State.CancellationTable.Len(), queue.MaxCancellations)
}
