package desktop

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/humanize"
)

// CodeBadFile means that a request, response or return file is damaged, or is not for this step or this machine.
const CodeBadFile apiv1.Code = "bad_file"

// The formats of the files that people carry to and from a computer without a network.
const (
	requestFormat  = "licet-request-v1"
	responseFormat = "licet-response-v1"
	returnFormat   = "licet-return-v1"
)

// fileKinds has the name of each format, and the advice for error messages about it.
var fileKinds = map[string]struct{ name, howToUse, howToReplace string }{
	requestFormat: {
		"request", "On a computer that can reach the license server, " +
			"run `licet-seat borrow --for FILE --out RESPONSE`.",
		"Write a new one with `licet-seat borrow PRODUCT --days N --request FILE`.",
	},
	responseFormat: {
		"response", "On the computer that wrote the request, run `licet-seat borrow --load FILE`.",
		"Send the request again with `licet-seat borrow --for REQUEST --out FILE`. This won't use a second seat.",
	},
	returnFormat: {
		"return", "On a computer that can reach the license server, run `licet-seat return --for FILE`.",
		"Write it again with `licet-seat return PRODUCT --out FILE`.",
	},
}

// envelope is the outer JSON object of these files. The checksum, which ignores indentation, detects damage that could
// lock a seat to a machine that doesn't exist.
type envelope struct {
	Format  string          `json:"format"`
	Content json.RawMessage `json:"content"`
	SHA256  string          `json:"sha256"`
}

func encodeFile(format string, content any) ([]byte, error) {
	text, err := json.Marshal(content)
	if err != nil {
		return nil, err
	}
	text, err = json.MarshalIndent(envelope{format, text, signed.Sum(text)}, "", "  ")
	return append(text, '\n'), err
}

func decodeFile(format string, file []byte, content any) error {
	var wrapper envelope
	want := fileKinds[format]
	err := json.Unmarshal(file, &wrapper)
	var compact bytes.Buffer
	intact := json.Compact(&compact, wrapper.Content) == nil && signed.Sum(compact.Bytes()) == wrapper.SHA256
	switch got, known := fileKinds[wrapper.Format]; {
	case err != nil || !known:
		return badFile(want.howToReplace,
			"This is not a %s file that this version of licet-seat can read, or it is incomplete.", want.name)
	case wrapper.Format != format:
		return badFile(got.howToUse, "This is a %s file, not a %s file.", got.name, want.name)
	case !intact || json.Unmarshal(wrapper.Content, content) != nil:
		return badFile(want.howToReplace, "The %s file was changed or damaged.", want.name)
	}
	return nil
}

func badFile(next, format string, args ...any) error {
	return &client.Error{Code: CodeBadFile, Detail: fmt.Sprintf(format, args...) + " Nothing was changed.", Next: next}
}

// A computer without a network borrows in three steps: it writes a request file, a connected machine sends the request
// and writes a response file, and the computer loads the response. The request needs no signature, because the borrow
// is locked to the computer's fingerprint.

type requestFile struct {
	Checkout       apiv1.Checkout `json:"checkout"`
	ForCurrentUser bool           `json:"own,omitempty"`
	// CurrentBorrow is the borrow that the computer has, in case the cluster has forgotten it.
	CurrentBorrow *apiv1.BorrowConfirmation `json:"has,omitempty"`
}

type responseFile struct {
	Entry Entry `json:"borrow"`
	// ReplacedLeaseID is the lease that the request asked to replace, or 0.
	ReplacedLeaseID uint64 `json:"replaces,omitempty"`
}

// WriteRequest returns the request file for a borrow on this machine. It extends the user's current borrow, if any.
func (s Store) WriteRequest(ctx context.Context, r Request) ([]byte, error) {
	if err := s.checkWritable(); err != nil {
		return nil, err
	}
	unlock := s.lockBorrowing(ctx)
	defer unlock()
	if err := s.ensureFingerprint(&r); err != nil {
		return nil, storageError(err)
	}
	// Lock the borrow to this machine, even if the request has another host name.
	r.Checkout.Portable = false
	request := requestFile{Checkout: r.Checkout, ForCurrentUser: r.ForApplication || r.UserOmitted}
	if borrows := s.borrowsHere(&r); len(borrows) > 0 {
		current := borrows[0]
		request.Checkout = r.replacementFor(current)
		// replacementFor selects the current borrow's pool. Keep the pool and the vendor that the user asked for.
		request.Checkout.Pool = r.Checkout.Pool
		request.Checkout.Vendor = r.Checkout.Vendor
		request.CurrentBorrow = new(current.confirmation())
	}
	return encodeFile(requestFormat, request)
}

func (e Entry) hasExpired() bool { return time.Now().After(e.Lease.Ends) }

func (e Entry) isOver() bool { return e.hasExpired() || e.IsUnpaid() }

// RespondToRequestFile borrows what a request file asks for, and returns the response file. Repeating it takes no
// second seat. pool, unless it is empty, replaces the request's own.
func RespondToRequestFile(
	ctx context.Context, c *client.Client, file []byte, pool string,
) (apiv1.Lease, []byte, error) {
	var request requestFile
	if err := decodeFile(requestFormat, file, &request); err != nil {
		return apiv1.Lease{}, nil, err
	}
	if request.Checkout.Fingerprint == "" || request.Checkout.BorrowDays == 0 {
		return apiv1.Lease{}, nil, badFile(fileKinds[requestFormat].howToReplace,
			"The request file doesn't ask to borrow a seat for a specific computer.")
	}
	request.Checkout.Pool = cmp.Or(pool, request.Checkout.Pool)
	keys, err := c.Keys(ctx)
	if err != nil {
		return apiv1.Lease{}, nil, err
	}
	if request.CurrentBorrow != nil {
		// Remind the cluster of the borrow that is to be replaced. If that fails, the checkout below reports why.
		_, _ = c.ConfirmBorrow(ctx, *request.CurrentBorrow)
	}
	// Cancelling the checkout would release the new seats, and with them the replaced ones.
	lease, err := requestBorrow(context.WithoutCancel(ctx), c, request.Checkout)
	if err != nil {
		return apiv1.Lease{}, nil, err
	}
	r := Request{Checkout: request.Checkout}
	// Only the offline computer has the replaced entry.
	response := responseFile{Entry: r.newBorrowEntry(*lease, Entry{}, c.Endpoints(), keys.Value)}
	response.Entry.ForCurrentUser = request.ForCurrentUser
	response.Entry.MachineDigest = "" // the entry is for the offline computer, not for this one
	if old := request.Checkout.Replaces; old != nil {
		response.ReplacedLeaseID = old.Lease
	}
	encoded, err := encodeFile(responseFormat, response)
	return *lease, encoded, err
}

// Load verifies the borrow in a response file, and stores it. endpoints are this machine's addresses for the cluster,
// if it has any. If Load fails, the store is as it was.
func (s Store) Load(ctx context.Context, file []byte, endpoints []string) (apiv1.Lease, error) {
	var response responseFile
	if err := decodeFile(responseFormat, file, &response); err != nil {
		return apiv1.Lease{}, err
	}
	unlock := s.lockBorrowing(ctx)
	defer unlock()
	e := response.Entry
	e.path = s.pathOf(e.Lease)
	e.Endpoints = slices.Concat(e.Endpoints, endpoints)
	if err := e.checkResponse(); err != nil {
		return apiv1.Lease{}, err
	}
	replaced, err := s.entriesReplacedBy(e, response.ReplacedLeaseID)
	if err != nil {
		return apiv1.Lease{}, err
	}
	e.inheritSlots(replaced)
	if err := s.save(&e); err != nil {
		return apiv1.Lease{}, storageError(err)
	}
	removeAll(replaced)
	return e.Lease, nil
}

// entriesReplacedBy returns the entries that the loaded borrow e replaces: those of the same pool, and replacedLease,
// which the request file asked to replace. It fails if e was already returned, or if a newer borrow is stored.
func (s Store) entriesReplacedBy(e Entry, replacedLease uint64) (replaced []Entry, err error) {
	for _, old := range slices.Concat(s.borrows(e.request()), s.returnedBorrows(e.request())) {
		if !old.hasSameClusterAs(e) || old.isTiedToOtherMachine() {
			continue // borrows of other clusters and machines are unaffected
		}
		samePool := old.Lease.Pool == e.Lease.Pool
		if samePool && old.isReturned() && !e.Lease.Since.After(old.Lease.Since) {
			return nil, badFile(fileKinds[requestFormat].howToReplace,
				"The borrowed seat in this response file was returned.")
		}
		if samePool && old.Lease.Since.After(e.Lease.Since) && !old.hasExpired() {
			return nil, badFile("Keep using that seat.", "This computer already has a newer borrowed seat.")
		}
		if old.path == e.path {
			continue // saving e overwrites this entry, so it must not be removed afterwards
		}
		if samePool || old.Lease.ID == replacedLease {
			replaced = append(replaced, old)
		}
	}
	return replaced, nil
}

// checkResponse refuses a borrow that would not work here and now.
func (e Entry) checkResponse() error {
	borrow, err := e.request().verifyWithoutMark(e)
	switch {
	case borrow == nil || borrow.Lock == nil || !e.Lease.Borrow:
		return badFile(fileKinds[responseFormat].howToReplace, "The response file contains no valid borrowed seat.")
	case errors.Is(err, client.ErrOtherClient):
		return badFile(fileKinds[responseFormat].howToUse,
			"The response file is for a different computer named %s.", borrow.Client)
	case err != nil:
		next := "Check this computer's date and time. If they are correct, send a new request."
		reason := strings.ReplaceAll(err.Error(), "\n", "; ")
		return badFile(next, "The borrowed seat in the response file can't be used: %s.", reason)
	}
	return nil
}

// To return a borrow early, a computer without a network stops using it and writes its token into a return file, which
// a connected machine sends.
//
// The entry is renamed to *.returned, and stays until it expires. A lost return file can thus be written again, and the
// user can't get the seat back by loading the response file that granted it.

const returnedExtension = ".returned"

type returnFile struct {
	Leases []apiv1.Lease `json:"borrows"`
}

func (e Entry) isReturned() bool { return filepath.Ext(e.path) == returnedExtension }

func (s Store) returnedBorrows(r Request) []Entry {
	returned := r.filterByProduct(s.entries(returnedExtension))
	return slices.DeleteFunc(returned, func(e Entry) bool { return !r.matches(e) })
}

// WriteReturn ends the request's borrows on this machine, once write has saved their return file.
func (s Store) WriteReturn(ctx context.Context, r Request, write func([]byte) error) ([]apiv1.Lease, error) {
	unlock := s.lockBorrowing(ctx)
	defer unlock()
	borrows := s.unexpiredBorrows(&r)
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
		e.RemoveEarlierTokens()
		if err := atomicfile.Rename(e.path, e.siblingPath(returnedExtension)); err != nil && e.Exists() {
			return nil, &client.Error{
				Code:   CodeStorage,
				Detail: fmt.Sprintf("The borrowed seat can't be removed from this computer: %v.", err),
				Next:   "Don't send the file. Check that your home directory is writable, and try again.",
			}
		}
		_ = os.Remove(e.clockMarkPath()) // leftover marks are harmless
		_ = os.Remove(e.unpaidMarkPath())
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
