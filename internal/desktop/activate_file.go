package desktop

import (
	"context"
	"fmt"
	"os"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/text"
)

// An application activates an offline computer by borrowing a seat through files. It saves a request file, which the
// user sends to the cluster from a connected computer, and then loads the response file. These functions wrap the steps
// in file_borrow.go and file_return.go. They take file paths, and accept only seats of the application's own product.

// SaveRequest writes the request file that activates this machine.
func (s Store) SaveRequest(ctx context.Context, r Request, path string) error {
	// List the vendor keys that the application trusts, because the connected computer doesn't know them.
	keys, _ := client.ParsePublicKeys(r.VendorKeys) // without keys, a seat of any vendor is accepted
	for _, key := range keys {
		r.Checkout.VendorKeys = append(r.Checkout.VendorKeys, signed.KeyID(key))
	}
	file, err := s.WriteRequest(ctx, r.forActivation())
	if err != nil {
		return err
	}
	return saveFile(path, file)
}

// LoadResponse reads a response file and stores its borrowed seat, unless the application could not use the seat.
func (s Store) LoadResponse(ctx context.Context, r Request, path string, connect Connect) (apiv1.Lease, error) {
	file, err := text.ReadFile(path)
	if err != nil {
		return apiv1.Lease{}, badFile("Choose the response file again.", "The response file can't be read: %v.", err)
	}
	var response responseFile
	if err := decodeFile(responseFormat, file, &response); err != nil {
		return apiv1.Lease{}, err
	}
	if err := s.checkUsable(r, response.Entry); err != nil {
		return apiv1.Lease{}, err
	}
	// The cluster's endpoints are optional, because an offline computer may have no connection file.
	var endpoints []string
	if c, err := connect(); err == nil {
		endpoints = c.Endpoints()
		c.Close()
	}
	return s.Load(ctx, file, endpoints)
}

// checkUsable refuses another product's, vendor's or user's borrow. Load checks the machine and the time.
func (s Store) checkUsable(r Request, e Entry) error {
	const next = "Load the response to this application's request, or write a new request."
	e.path = s.pathOf(e.Lease)
	v := r.verifier(e)
	v.Mark = noClockMark{}                               // this verification must not record the time in the store
	e.verifiedBorrow, _ = v.VerifyBorrow(e.borrowText()) // nil unless a trusted key has signed the borrow
	switch {
	case e.Lease.Product != r.Checkout.Product:
		return badFile(next, "The response file is for %.60s, not for %s.", e.Lease.Product, r.Checkout.Product)
	case e.verifiedBorrow == nil:
		return badFile(next, "The response file contains no seat from a contract of this application's vendor.")
	case e.isTiedToThisMachine() && !r.matches(e):
		// The seat is for this machine, but for another user or pool. Load reports a seat for another machine.
		return badFile(next, "The response file is for %s in pool %s, which the application has not asked for.",
			e.verifiedBorrow.User, e.verifiedBorrow.Pool)
	}
	return nil
}

// SaveReturn ends the request's borrows on this machine, and writes their return file.
func (s Store) SaveReturn(ctx context.Context, r Request, path string) error {
	_, err := s.WriteReturn(ctx, r, func(file []byte) error { return saveFile(path, file) })
	return err
}

// saveFile writes a file that only the user can read, because the token in it is enough to return a seat.
func saveFile(path string, content []byte) error {
	if err := os.WriteFile(path, content, 0o600); err != nil {
		return &client.Error{
			Code: CodeStorage, Detail: fmt.Sprintf("The file can't be written: %v. Nothing was changed.", err),
			Next: "Choose a directory that you can write to.",
		}
	}
	return nil
}
