package desktop

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/humanize"
)

// A borrow is a lease that works offline, and is stored as an Entry: a file in the computer's Store. To return a borrow
// early, a computer without a network stops using it and writes its token into a return file, which a connected machine
// sends.
//
// The entry is renamed to *.returned, and stays until it expires. A lost return file can thus be written again, and the
// user can't get the seat back by loading the response file that granted it.

const returnedExtension = ".returned"

// returnFile is the content of a return file.
type returnFile struct {
	Leases []apiv1.Lease `json:"borrows"`
}

func (e Entry) isReturned() bool { return filepath.Ext(e.path) == returnedExtension }

// returnedBorrows returns the request's borrows that were written into a return file.
func (s Store) returnedBorrows(r Request) []Entry {
	return slices.DeleteFunc(
		r.filterByProduct(s.entries(returnedExtension)),
		func(e Entry) bool { return !r.matches(e) },
	)
}

// WriteReturn ends the request's borrows on this machine, once write has saved their return file.
func (s Store) WriteReturn(ctx context.Context, r Request, write func([]byte) error) ([]apiv1.Lease, error) {
	unlock := s.lockBorrowing(ctx)
	defer unlock()
	borrows := s.unexpiredBorrows(&r)
	// The token of a borrow that is locked to a machine says whether the contract forbids an early return (Final).
	forbidsEarlyReturn := func(e Entry) bool { return e.isTiedToMachine() && e.verifiedBorrow.Lock.Final }
	if at := slices.IndexFunc(borrows, forbidsEarlyReturn); at >= 0 {
		l := borrows[at].Lease
		return nil, &client.Error{
			Code: apiv1.CodeBorrowNotReturnable, Status: http.StatusConflict,
			Detail: fmt.Sprintf("The contract allows no early return of %s, "+
				"so the borrowed seat stays on this computer.", l.Product),
			Next: "Wait until the seat expires on " + humanize.FormatTime(l.Ends) + ". If the contract has changed, " +
				"borrow the seat again and then return it.",
		}
	}
	var content returnFile
	for _, e := range slices.Concat(borrows, s.returnedBorrows(r)) {
		content.Leases = append(content.Leases, e.Lease)
	}
	if content.Leases == nil {
		return nil, r.notBorrowedError()
	}
	file, err := encodeFile(returnFormat, content)
	if err != nil {
		return nil, err
	}
	if err := write(file); err != nil {
		return nil, err
	}
	for _, e := range borrows {
		if err := atomicfile.Rename(e.path, e.siblingPath(returnedExtension)); err != nil {
			return nil, &client.Error{
				Code:   CodeStorage,
				Detail: fmt.Sprintf("The borrowed seat can't be removed from this computer: %v.", err),
				Next:   "Don't send the file. Check that your home directory is writable, and try again.",
			}
		}
		_ = os.Remove(e.clockMarkPath()) // a leftover clock mark is harmless
	}
	return content.Leases, nil
}

// SendReturn gives back the borrows in a return file. It returns those that the cluster still had, and those that had
// already ended.
func SendReturn(ctx context.Context, c *client.Client, file []byte) (returned, ended []apiv1.Lease, err error) {
	var content returnFile
	if err := decodeFile(returnFormat, file, &content); err != nil {
		return nil, nil, err
	}
	for _, l := range content.Leases {
		// Ask the cluster what has become of the borrow since the file was written.
		state := Entry{Lease: l}.ConfirmWithCluster(ctx, c)
		if state == apiv1.BorrowStateExtended {
			// A newer borrow has replaced this one, and keeps the seat.
			ended = append(ended, l)
			continue
		}
		response, returnErr := c.ReturnBorrow(ctx, l.Token)
		switch {
		case client.CodeOf(returnErr) == apiv1.CodeBorrowNotReturnable:
			again := "To use it on that computer again, start over with a new request file."
			err = errors.Join(err, withNextStep(returnErr, "The seat is still borrowed. "+again))
		case returnErr != nil:
			err = errors.Join(err, returnErr)
		case response.Value.Already:
			ended = append(ended, l)
		default:
			returned = append(returned, l)
		}
	}
	return returned, ended, err
}
