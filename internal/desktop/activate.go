package desktop

import (
	"context"
	"errors"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// Activation gives an application a seat that works offline: it borrows the seat for the longest period that the pool
// allows, and extends the borrow in the background while the application runs.

// Connect returns a new client, which the caller closes.
type Connect func() (*client.Client, error)

// forActivation returns the request for the borrow that activates this machine.
func (r Request) forActivation() Request {
	r.Checkout.BorrowDays = client.Longest
	r.Checkout.TTL = 0
	r.Checkout.Queue = false
	return r
}

// Activate returns a seat from a stored borrow. If none covers the request, it first borrows for the longest period.
func (s Store) Activate(ctx context.Context, c *client.Client, r Request) (*Seat, error) {
	seat, storedErr := s.HoldOffline(ctx, r)
	switch {
	case seat != nil:
		return seat, nil
	case errors.Is(storedErr, errBorrowBusy):
		// The machine is activated, but another job is using the borrow. Take falls back to an ordinary checkout.
		return s.Take(ctx, c, r)
	}
	if _, err := s.Borrow(ctx, c, r.forActivation()); err != nil {
		if e, ok := errors.AsType[*client.Error](err); ok && deniesWithMovableSeat(e) {
			// The cluster's advice suggests a command, which would run without the application's user name and
			// connection. So replace the advice.
			e.Next = "If you no longer need the seat there, return it, or move it to this computer."
		}
		return nil, AddBorrowProblem(err, storedErr)
	}
	seat, err := s.Take(ctx, c, r) // uses the borrow that was just stored
	if err == nil {
		seat.justBorrowed = true
	}
	return seat, err
}

// deniesWithMovableSeat reports whether a denial says that the user could move their seat here from another machine.
func deniesWithMovableSeat(e *client.Error) bool { return e.Facts["movable"] != (apiv1.Fact{}) }

// CodeMoveAmbiguous means that a move names no machine, although the user has seats on several.
const CodeMoveAmbiguous apiv1.Code = "move_ambiguous"

// Move activates this machine with the user's seat from another machine. If there are several, the request must name
// one, because the number of moves is limited.
func (s Store) Move(ctx context.Context, c *client.Client, r Request) (apiv1.Lease, error) {
	r = r.forActivation()
	r.Checkout.Move = true
	if r.Checkout.MoveFrom == "" {
		// MoveChoices lists the machines only if there are several.
		if hosts := s.MoveChoices(ctx, c, r); hosts != "" {
			return apiv1.Lease{}, &client.Error{
				Code: CodeMoveAmbiguous, Next: "Name the machine that gives up its seat.",
				Detail: "You have activated " + r.Checkout.Product + " on several machines: " + hosts +
					". Nothing was moved.",
			}
		}
	}
	return s.Borrow(ctx, c, r)
}
