package resume

import (
	"errors"
	"os"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/atomicfile"
)

// endingPrefix begins the name of a file that suspends a mark. Each request has its own, because two may overlap.
const endingPrefix = "ending-"

// Ending prevents leases from being resumed while a request that ends them is under way. It suspends each lease's Mark
// by creating a file in the mark's directory, and maps those files to their marks. If the process dies during the
// request, the marks stay suspended.
type Ending map[string]*Mark

// BeforeCheckIn must be called before a lease is checked in.
func (s Store) BeforeCheckIn(handle string) Ending {
	e := Ending{}
	if !s.isDisabled() {
		e.suspend(s.markOf(handle))
	}
	return e
}

// BeforeCheckout must be called before a checkout is sent, because it may replace leases (rule K9).
func (s Store) BeforeCheckout(ask apiv1.Checkout) Ending {
	if ask.Replaces == nil {
		return nil
	}
	e := s.BeforeCheckIn(ask.Replaces.Handle)
	if ask.BorrowDays == 0 {
		return e
	}
	// A borrow also ends the sessions that share the replaced seat, without their handles. A mark can be unreadable
	// because its owner is writing it.
	for _, m := range s.listMarks() {
		if !m.read() || m.Seat != "" && m.Product == ask.Product {
			e.suspend(m)
		}
	}
	return e
}

func (e Ending) suspend(m *Mark) {
	file, err := os.CreateTemp(m.dir, endingPrefix)
	switch {
	case err == nil:
		_ = file.Close() // it is empty
		e[file.Name()] = m
	case !errors.Is(err, os.ErrNotExist):
		m.Forget()
	}
}

// Finish records the result of the request. mayHaveEnded must be true unless every attempt has certainly failed.
func (e Ending) Finish(mayHaveEnded bool) {
	for file, m := range e {
		if mayHaveEnded {
			m.Forget()
		} else {
			_ = atomicfile.Remove(file)
		}
	}
}
