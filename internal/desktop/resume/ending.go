package resume

import (
	"errors"
	"os"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/atomicfile"
)

// endingPrefix begins the name of a file that suspends a Mark, the local record that allows a lease to be resumed. Each
// request creates its own file, because two requests may overlap.
const endingPrefix = "ending-"

// Ending prevents leases from being resumed while a request that ends them is under way. It suspends each lease's Mark
// by creating a file in the mark's directory, and maps those files to their marks. If the process dies during the
// request, the marks stay suspended.
type Ending map[string]*Mark

// SuspendForCheckIn must be called before a lease is checked in.
func (s Store) SuspendForCheckIn(handle string) Ending {
	e := Ending{}
	if !s.isDisabled() {
		e.suspend(s.markOf(handle))
	}
	return e
}

// SuspendForCheckout must be called before a checkout is sent, because it may replace leases (rule K9).
func (s Store) SuspendForCheckout(checkout apiv1.Checkout) Ending {
	if checkout.Replaces == nil {
		return nil
	}
	e := s.SuspendForCheckIn(checkout.Replaces.Handle)
	if checkout.BorrowDays == 0 {
		return e
	}
	// Several leases can share one seat, and a borrow that replaces one of them ends them all. The request has only one
	// handle, so suspend every lease of the product that may share a seat. Suspend unreadable marks too, because their
	// owners may just be writing them.
	for _, m := range s.listMarks() {
		readable := m.read()
		mayShareSeat := m.Seat != "" && m.Product == checkout.Product
		if !readable || mayShareSeat {
			e.suspend(m)
		}
	}
	return e
}

// suspend creates the file that suspends a mark. If it can't, it removes the mark to be safe.
func (e Ending) suspend(m *Mark) {
	file, err := os.CreateTemp(m.dir, endingPrefix)
	switch {
	case err == nil:
		_ = file.Close() // it is empty
		e[file.Name()] = m
	case !errors.Is(err, os.ErrNotExist):
		m.Remove()
	}
}

// Finish records the result of the request. mayHaveEnded must be true unless every attempt has certainly failed.
func (e Ending) Finish(mayHaveEnded bool) {
	for file, m := range e {
		if mayHaveEnded {
			m.Remove()
		} else {
			_ = atomicfile.Remove(file)
		}
	}
}
