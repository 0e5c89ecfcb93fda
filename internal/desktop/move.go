package desktop

import (
	"context"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

func asksToMove(ask apiv1.Checkout) bool { return ask.Move || ask.MoveFrom != "" }

// MoveChoices names the machines among which a move would choose, or returns "" if there aren't several (rule K13).
func (s Store) MoveChoices(ctx context.Context, c *client.Client, r Request) string {
	borrows := slices.DeleteFunc(s.unexpiredBorrows(&r), Entry.isLockedElsewhere)
	s.addFingerprint(&r)
	lease, err := requestBorrowOnce(client.WithDryRun(ctx), c, r.plainCheckout(borrows))
	if err != nil || lease.OtherMachines == "" {
		return "" // the move itself reports what is wrong
	}
	return lease.MovedFrom + ", " + lease.OtherMachines
}
