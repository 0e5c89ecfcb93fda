package desktop

import (
	"context"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

func asksToMove(checkout apiv1.Checkout) bool { return checkout.Move || checkout.MoveFrom != "" }

// MoveChoices returns the comma-separated names of the machines from which the user could move a borrowed seat to this
// machine (rule K13). It gets them from a dry run of the move. It returns "" unless there are several.
func (s Store) MoveChoices(ctx context.Context, c *client.Client, r Request) string {
	borrows := slices.DeleteFunc(s.unexpiredBorrows(&r), Entry.isTiedToOtherMachine)
	s.addFingerprint(&r)
	lease, err := requestBorrowOnce(client.WithDryRun(ctx), c, r.plainCheckout(borrows))
	if err != nil || lease.OtherMachines == "" {
		return "" // the move itself reports what is wrong
	}
	return lease.MovedFrom + ", " + lease.OtherMachines
}
