// Package activation activates a machine for a node-locked license or a trial (rules K4, K11 to K13).
//
// An activated seat is borrowed for the longest period, locked to the machine, and stored in the user's directory,
// where licet-seat and the libraries for other languages find it too.
//
// Errors are of type *client.Error. All functions are safe for concurrent use, also by several processes.
package activation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/client/desktop"
	"github.com/licet/licet/fsm/signed"
)

// Request identifies the cluster and the product to activate.
type Request struct {
	// Options has the cluster's endpoints and the vendor's keys. A computer without a network needs no
	// endpoints.
	Options client.Options
	// Checkout needs only a Product. User and Client default to the login and the host name. BorrowDays, Queue,
	// Move and MoveFrom are ignored.
	Checkout apiv1.Checkout
}

// Seat is an activated seat. It is lost if its period ends before it can be extended, if it is returned, moved
// or revoked, or if the cluster says that it is no longer paid for.
type Seat struct {
	*client.Seat
	// released is closed when the seat has been released. err then holds the result.
	released chan struct{}
	err      error
}

// Close lets another program use the seat. The machine stays activated. Further calls return the same result.
func (s *Seat) Close() error {
	_ = s.Seat.Close() // s.err has the same result
	<-s.released
	return s.err
}

// Activate activates this machine, and holds its seat until the Seat is closed or ctx is done. Only the first call
// needs the cluster. Later ones return at once with the stored seat, which is then extended in the background.
// If that fails in the last week of the seat's period, Events has a client.SeatEnding with a message for the user.
func Activate(ctx context.Context, r Request) (*Seat, error) {
	store, request, err := r.prepare()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	held, err := r.holdSeat(ctx, store, &request)
	if err != nil {
		cancel(err)
		return nil, err
	}
	tracker := store.Track(held, request)
	stopExtending := store.StartExtending(held, request, r.connect)
	seat := &Seat{Seat: held.Seat, released: make(chan struct{})}
	go func() {
		defer close(seat.released)
		seat.err = releaseWhenEnded(held, tracker, cancel)
		stopExtending()
	}()
	return seat, nil
}

// releaseWhenEnded waits until a seat is closed, lost, or returned by another process. It then cancels the seat's
// context with the reason, closes the seat, and stops tracking the seat in the store.
func releaseWhenEnded(held *desktop.Seat, tracker *desktop.Tracker, cancel context.CancelCauseFunc) error {
	select {
	case <-tracker.Returned():
		cancel(fmt.Errorf("%w: %w", client.ErrLost, desktop.BorrowEndedError(tracker.Cause())))
	case <-held.Lost(): // closing the seat signals this too
		cancel(held.Err())
	}
	closeErr := held.Close()
	// The tracker uses the error to decide whether the cluster may still have the lease.
	if errors.Is(held.Err(), client.ErrLost) {
		tracker.Stop(held.Err())
	} else {
		tracker.Stop(closeErr)
	}
	return closeErr
}

// holdSeat activates the machine. Without usable connection options, it can only use a stored seat.
func (r Request) holdSeat(ctx context.Context, store desktop.Store, request *desktop.Request) (*desktop.Seat, error) {
	c, err := r.connect()
	if err != nil {
		// If no stored seat is usable either, the error gives both reasons.
		seat, borrowErr := store.HoldOffline(ctx, *request)
		if seat != nil {
			return seat, nil
		}
		return nil, request.AddBorrowProblem(err, borrowErr)
	}
	defer c.Close()
	request.Cluster = store.Cluster(c)
	return store.Activate(ctx, c, *request)
}

// Move activates this machine with the seat that the user has on another one, and returns the end of its period.
// from is that machine's host name. It may be empty if the user has only one. Call Activate afterwards.
func Move(ctx context.Context, r Request, from string) (ends time.Time, err error) {
	err = r.withClient(func(store desktop.Store, c *client.Client, request desktop.Request) error {
		request.Checkout.MoveFrom = from
		lease, err := store.Move(ctx, c, request)
		ends = lease.Ends
		return err
	})
	return ends, err
}

// Return gives this machine's seat back, so that another machine can be activated.
func Return(ctx context.Context, r Request) error {
	return r.withClient(func(store desktop.Store, c *client.Client, request desktop.Request) error {
		_, err := store.Return(ctx, c, request)
		return err
	})
}

// WriteRequest writes a request file, to activate a computer without a network or to extend its period. On a
// connected machine, `licet-seat borrow --for FILE --out RESPONSE` turns it into a response file. If moveFrom is
// not empty, the user's seat moves here from the machine with that host name.
func WriteRequest(ctx context.Context, r Request, path, moveFrom string) error {
	store, request, err := r.prepare()
	if err != nil {
		return err
	}
	request.Checkout.MoveFrom = moveFrom
	return store.SaveRequest(ctx, request, path)
}

// LoadResponse stores the seat from a response file, and returns the end of its period. Call Activate afterwards.
func LoadResponse(ctx context.Context, r Request, path string) (time.Time, error) {
	store, request, err := r.prepare()
	if err != nil {
		return time.Time{}, err
	}
	lease, err := store.LoadResponse(ctx, request, path, r.connect)
	return lease.Ends, err
}

// WriteReturn gives up this machine's seat, and writes a return file. On a connected machine,
// `licet-seat return --for FILE` then frees the seat.
func WriteReturn(ctx context.Context, r Request, path string) error {
	store, request, err := r.prepare()
	if err != nil {
		return err
	}
	return store.SaveReturn(ctx, request, path)
}

// prepare checks the request, fills in its defaults, and opens the store of this user's seats.
func (r Request) prepare() (desktop.Store, desktop.Request, error) {
	checkout := r.Checkout
	checkout.User = cmp.Or(checkout.User, desktop.Login())
	checkout.Client = cmp.Or(checkout.Client, desktop.Host())
	checkout.BorrowDays = 0
	checkout.Queue = false
	checkout.Move = false
	checkout.MoveFrom = ""
	keys := r.Options.VendorKeys
	err := signed.CheckName("product", checkout.Product)
	if err == nil && keys != nil {
		_, err = client.ParsePublicKeys(keys)
	}
	if err != nil {
		err = &client.Error{
			Code: apiv1.CodeBadRequest, Detail: err.Error(), Next: "Correct the request; nothing was sent.",
		}
	}
	if err == nil && r.Options.LicenseKey != "" {
		err = client.CheckLicenseKey(r.Options.LicenseKey) // a stored seat would hide the error until it expires
	}
	request := desktop.Request{
		Checkout: checkout, VendorKeys: keys, ForApplication: true, HasLicenseKey: r.Options.LicenseKey != "",
	}
	return desktop.Open(os.Getenv), request, err
}

// withClient runs an operation that needs the cluster.
func (r Request) withClient(step func(desktop.Store, *client.Client, desktop.Request) error) error {
	store, request, err := r.prepare()
	if err != nil {
		return err
	}
	c, err := r.connect()
	if err != nil {
		return err
	}
	defer c.Close()
	request.Cluster = store.Cluster(c)
	return step(store, c, request)
}

func (r Request) connect() (*client.Client, error) {
	c, err := client.New(r.Options)
	if err != nil {
		return nil, desktop.NoConnectionError(err, r.Options.LicenseKey != "")
	}
	return c, nil
}
