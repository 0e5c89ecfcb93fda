package desktop

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/input/text"
)

// If the cluster denies the extension of an activation, and says that its seat is no longer paid for, the borrow stops
// working at once (rule K18). The file NAME.unpaid then has the denial, so that all running programs can tell their
// user why. The entry stays, because the cluster still counts its lease: it can be returned, or extended after a
// payment.

var errUnpaid = errors.New("it is no longer paid for")

// unpaidMark is the content of NAME.unpaid.
type unpaidMark struct {
	Detail string `json:"detail"`
	Next   string `json:"next"`
}

func (e Entry) unpaidMarkPath() string { return e.siblingPath(".unpaid") }

// IsUnpaid reports whether the cluster has said that the entry's borrow is no longer paid for.
func (e Entry) IsUnpaid() bool { return e.path != "" && fileExists(e.unpaidMarkPath()) }

// HasUnpaidBorrow reports whether a borrow of the request waits for a payment.
func (s Store) HasUnpaidBorrow(r Request) bool {
	return slices.ContainsFunc(s.borrowsHere(&r), Entry.IsUnpaid)
}

// unpaidError explains why a program can't go on with an unpaid borrow. It is nil for any other entry.
func (e Entry) unpaidError() error {
	if !e.IsUnpaid() {
		return nil
	}
	mark := unpaidMark{Detail: "The seat is no longer paid for."}
	if saved, err := text.ReadFile(e.unpaidMarkPath()); err == nil {
		_ = json.Unmarshal(saved, &mark) // a damaged file leaves the general reason
	}
	return &client.Error{Code: apiv1.CodeLeaseEnded, Detail: mark.Detail, Next: mark.Next}
}

// askIfUnpaid asks the cluster whether a borrow is no longer paid for. answered is false if the cluster doesn't say.
func (e Entry) askIfUnpaid(ctx context.Context, c *client.Client) (unpaid, answered bool) {
	status, err := c.ConfirmBorrow(client.WithDryRun(ctx), e.confirmation())
	return err == nil && status.Value.Unpaid, err == nil
}

// updateUnpaidMarks records which borrows are unpaid, after a request to borrow was denied. Only an activation gets a
// new mark: a user who has borrowed for some days doesn't lose them by asking for more.
func (r Request) updateUnpaidMarks(ctx context.Context, c *client.Client, denial *client.Error, borrows []Entry) {
	for _, e := range borrows {
		if e.hasExpired() || r.Checkout.BorrowDays != client.Longest && !e.IsUnpaid() {
			continue
		}
		switch unpaid, answered := e.askIfUnpaid(ctx, c); {
		case unpaid:
			withdrawPromise(denial, e.Lease.Product)
			e.markUnpaid(denial)
		case answered:
			_ = os.Remove(e.unpaidMarkPath()) // there is normally none
		}
	}
}

func (e Entry) markUnpaid(denial *client.Error) {
	content, _ := json.Marshal(unpaidMark{denial.Detail, denial.Advice()}) // strings can always be encoded
	if atomicfile.Write(e.unpaidMarkPath(), content) != nil && !e.IsUnpaid() {
		e.Remove() // the programs stop all the same, without the reason
	}
}

// withdrawPromise rewords a denial that says until when the machine keeps its seat.
func withdrawPromise(denial *client.Error, product string) {
	if denial.Facts["borrowed_until"] == (apiv1.Fact{}) {
		return
	}
	denial.Next, denial.Raw = denial.Advice(), nil
	denial.Detail = "The license now has fewer seats of " + product + ", and none is left for this computer."
	if machines := denial.Facts["machines"]; machines != (apiv1.Fact{}) {
		denial.Detail += " You can move a seat from: " + machines.String() + "."
	}
	delete(denial.Facts, "borrowed_until")
}
