package fsm

import (
	"bytes"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
)

func (r *replica) revokeWith(lease uint64, reason string) {
	r.must(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: lease, Reason: reason}}})
}

func (r *replica) whyEnded(lease uint64, user byte) string {
	return refusals.Detail(r.refused(refusals.LeaseEnded, &fsmpb.Body{
		Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: lease, Holder: holder(user)}},
	}))
}

// K6: the state forgets the oldest revocation, and not the oldest lease.
func TestEndingsAreBounded(t *testing.T) {
	r := smallReplica(t, seatPoolOf("p0", 2, &fsmpb.PoolProduct{Name: "f"}))
	r.take("p0", 1, 1)
	r.take("p0", 2, 1)
	r.revokeWith(2, "first")
	r.now = r.now.Add(time.Second)
	r.revokeWith(1, "second")
	for i := range uint64(seats.MaxEndings - 2) {
		r.seats().SetEnding(&fsmpb.EndingRecord{Lease: 100 + i, EndedMs: r.s.Now.LeaseMs()})
	}
	equal(t, "at the limit", r.whyEnded(2, 2), "Lease 2 was revoked: first.")
	r.take("p0", 3, 1)
	r.revokeWith(3, "")
	equal(t, "beyond it", []string{r.whyEnded(1, 1), r.whyEnded(2, 2), r.whyEnded(3, 3)},
		[]string{"Lease 1 was revoked: second.", "Lease 2 has ended.", "Lease 3 was revoked."})
	equal(t, "endings", r.s.EndingTable.Len(), seats.MaxEndings)
}

// R4: a reason can name a person.
func TestForgettingErasesReasons(t *testing.T) {
	r := smallReplica(t, seatPoolOf("p0", 2, &fsmpb.PoolProduct{Name: "f"}))
	r.take("p0", 1, 1)
	r.revokeWith(1, "zacharias needs it")
	r.whyEnded(1, 1)
	r.must(forgetBody("zacharias"))
	r.finishErasure()
	equal(t, "reason", r.whyEnded(1, 1), "Lease 1 was revoked: * needs it.")
	if bytes.Contains(snapshotBytes(t, r.s.View()), []byte("zacharias")) {
		t.Error("the name is in the snapshot")
	}
}
