package seats_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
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
	for i := range uint64(seats.MaxEndings - 2) {
		r.Seats().SetEnding(&fsmpb.EndingRecord{Lease: 100 + i, EndedMs: r.State.Now.LeaseMs()})
	}
	Equal(t, "at the limit", r.WhyEnded(2, 2), "Lease 2 was revoked: first.")
	r.Take("p0", 3, 1)
	r.Revoke(3, "")
	Equal(t, "beyond it", []string{r.WhyEnded(1, 1), r.WhyEnded(2, 2), r.WhyEnded(3, 3)},
		[]string{"Lease 1 was revoked: second.", "Lease 2 has ended.", "Lease 3 was revoked."})
	Equal(t, "endings", r.State.EndingTable.Len(), seats.MaxEndings)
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
