package auditindex

import (
	"fmt"
	"testing"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
)

// M6: a crowd of one customer doesn't push out the older askers of another.
func TestShareOfRecentAskers(t *testing.T) {
	x, row := new(Index), uint64(0)
	x.requesters.setProgress(0, func(pool string) string { return pool })
	ask := func(pool, user string) {
		row++
		x.requesters.addEntry(&trail.Write{Seq: row, WallMs: int64(row)},
			&fsmpb.Outcome{SeatChanges: []*fsmpb.SeatChange{{Pool: pool, User: user}}})
	}
	ask("theirs", "ann")
	for n := range maxRequesters {
		ask("hers", fmt.Sprint(n))
	}
	askers := map[string]int{}
	x.VisitRequesters(nil, func(a Requester, _ int64) { askers[a.Pool]++ })
	if askers["theirs"] != 1 || askers["hers"] != maxRequesters/2 {
		t.Errorf("requesters by pool: got %v, want 1 in theirs and half the maximum in hers", askers)
	}
	if theirs, hers := x.EntriesOfUser([]string{"theirs"}, "ann"), x.EntriesOfUser(
		[]string{"hers"},
		"0",
	); theirs.completeAfter != 0 ||
		hers.completeAfter == 0 {
		t.Errorf("their rows are known after %d, and hers after %d", theirs.completeAfter, hers.completeAfter)
	}
}
