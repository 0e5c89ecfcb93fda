package seats_test

import (
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
)

// following checks the size of each shared pool that follows its contracts against their documents.
func (x *mixedStep) following() string {
	for _, p := range x.now.PoolTable().Values() {
		if !x.settled || !p.GetFollow() || !p.Shared || x.now.PoolHasEnded(p) {
			continue
		}
		var reserved uint64
		granted := map[[2]string]uint64{}
		for _, product := range p.Products {
			reserved += lists.Sum(product.Reservations, (*fsmpb.Reservation).GetSeats)
			ask := &fsmpb.Checkout{Product: product.Name}
			for _, id := range x.serving(p, ask) {
				line, _ := x.weight(id, ask)
				granted[[2]string{id, line}] = x.grant(id, line).Quantity + x.grant(id, line).Overdraft
			}
		}
		// The pool has room for what is in use, and for all that its contracts have left.
		want := sumOf(x.after, p.Name, "", "")
		for of, n := range granted {
			want += n - min(n, sumOf(x.after, p.Name, of[0], of[1]))
		}
		want = max(want, reserved, 1)
		if len(granted) > 0 && p.Size != want {
			return fmt.Sprintf("pool %s has the size %d, want %d", p.Name, p.Size, want)
		}
	}
	return ""
}
