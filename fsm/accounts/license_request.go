package accounts

import (
	"errors"
	"math"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// Limits for license requests.
const (
	// MinRequestSeats is the smallest request for more licenses in an area. A move, or a request for a
	// product, may be for a single license (rule A7).
	MinRequestSeats = 5
	// MaxOpenRequests and MaxClosedRequests limit the requests of one contract. The oldest closed
	// requests are dropped first.
	MaxOpenRequests, MaxClosedRequests = 20, 100
)

// The states of a license request.
const (
	RequestOpen      = fsmpb.RequestState_REQUEST_STATE_OPEN
	RequestAnswered  = fsmpb.RequestState_REQUEST_STATE_ANSWERED
	RequestRejected  = fsmpb.RequestState_REQUEST_STATE_REJECTED
	RequestWithdrawn = fsmpb.RequestState_REQUEST_STATE_WITHDRAWN
)

// LicenseRequest asks the vendor for licenses (rule A7). It is immutable. There are three kinds of request:
//
//   - With only Area, it asks for more named-user licenses in that area.
//   - With Area and From, it asks to move named-user licenses between two areas.
//   - With Product, it asks for more floating seats.
type LicenseRequest struct {
	ID       uint64
	Contract string
	// Area is the area that needs licenses. From, if set, is the area to move them from.
	Area, From string
	// Product is the floating product that needs more licenses. It is set instead of Area.
	Product string
	Seats   uint64
	Note    string
	State   fsmpb.RequestState
	// OpenedMs and ClosedMs are wall clock milliseconds. ClosedMs is 0 while the request is open.
	OpenedMs, ClosedMs int64
	// Revision is the contract revision that answered the request. Answer is the note given when it
	// was closed.
	Revision uint64
	Answer   string
	// Notified is set once the notification about the answer has been handled.
	Notified bool
	store.Hashed
}

// Message implements store.Row.
func (r *LicenseRequest) Message(*store.Encoder) store.Message { return r.Proto() }

// Proto converts the request for an outcome or snapshot.
func (r *LicenseRequest) Proto() *fsmpb.LicenseRequestRecord {
	return &fsmpb.LicenseRequestRecord{
		Id:       r.ID,
		Contract: r.Contract,
		Area:     r.Area,
		From:     r.From,
		Seats:    r.Seats,
		Note:     r.Note,
		State:    r.State,
		OpenedMs: r.OpenedMs,
		ClosedMs: r.ClosedMs,
		Revision: r.Revision,
		Answer:   r.Answer,
		Told:     r.Notified,
		Product:  r.Product,
	}
}

// LicenseRequestFromProto converts the request record of an outcome or snapshot.
func LicenseRequestFromProto(p *fsmpb.LicenseRequestRecord) *LicenseRequest {
	return &LicenseRequest{
		ID:       p.GetId(),
		Contract: p.GetContract(),
		Area:     p.GetArea(),
		From:     p.GetFrom(),
		Seats:    p.GetSeats(),
		Note:     p.GetNote(),
		State:    p.GetState(),
		OpenedMs: p.GetOpenedMs(),
		ClosedMs: p.GetClosedMs(),
		Revision: p.GetRevision(),
		Answer:   p.GetAnswer(),
		Notified: p.GetTold(),
		Product:  p.GetProduct(),
	}
}

// checkNewRequest validates the fields of a new license request.
func checkNewRequest(cmd *fsmpb.OpenLicenseRequest) error {
	var subjectErr error
	switch {
	case cmd.Product == "":
		subjectErr = signed.CheckName("area", cmd.Area)
	case cmd.Area != "" || cmd.From != "":
		subjectErr = errors.New("product: a request can name a product or an area, but not both")
	default:
		subjectErr = signed.CheckName("product", cmd.Product)
	}
	return errors.Join(
		contracts.CheckVendorContract(cmd.Contract),
		plain.CheckNote("note", cmd.Note),
		subjectErr,
		plain.CheckOptional(signed.CheckName, "from", cmd.From),
		plain.ErrorIf(cmd.From == cmd.Area && cmd.Product == "",
			"from: seats can't be moved from area %s to itself", cmd.Area),
		plain.CheckRange("seats", cmd.Seats, 1, signed.MaxQuantity),
	)
}

// OpenLicenseRequest asks for more licenses, or to move some (rule A7).
func (s *State) OpenLicenseRequest(cmd *fsmpb.OpenLicenseRequest) (fsmpb.Result, *fsmpb.Refusal) {
	if err := checkNewRequest(cmd); err != nil {
		return nil, refusals.BadInput(err)
	}
	if refusal := s.checkRequestLimits(cmd); refusal != nil {
		return nil, refusal
	}
	s.Counters.LastLicenseRequest++
	r := &LicenseRequest{
		ID:       s.Counters.LastLicenseRequest,
		Contract: cmd.Contract,
		Area:     cmd.Area,
		From:     cmd.From,
		Product:  cmd.Product,
		Seats:    cmd.Seats,
		Note:     cmd.Note,
		State:    RequestOpen,
		OpenedMs: s.Now.WallMs,
	}
	s.SetLicenseRequest(r)
	// A hosted customer's vendor runs the cluster, so the operators are the ones who can answer (rule M7).
	if customer, hosted := s.CustomerTable.Get(s.CustomerOf(r.Contract)); hosted {
		s.notices().AddNotice(&notices.Notice{
			Kind:     notices.RequestOpened,
			Address:  s.Meta.Settings.OperatorAddress,
			Customer: customer.Customer,
			Contract: r.Contract,
			Request:  r.ID,
			State:    r.State,
			Product:  r.Product,
			Area:     r.Area,
			Size:     r.Seats,
		})
	}
	return &fsmpb.Outcome_LicenseRequest{LicenseRequest: r.Proto()}, nil
}

func (s *State) checkRequestLimits(cmd *fsmpb.OpenLicenseRequest) *fsmpb.Refusal {
	c, ok := s.ContractTable.Get(cmd.Contract)
	if !ok {
		return refusals.New(refusals.ContractNotFound, "contract", cmd.Contract)
	}
	isMove := cmd.From != ""
	if !isMove && cmd.Product == "" && cmd.Seats < MinRequestSeats {
		return refusals.New(refusals.RequestTooSmall, "seats", cmd.Seats, "least", uint64(MinRequestSeats))
	}
	// The named users of the contracts in a group add up, so all of them can be moved.
	movable := s.GroupOf(c.Key()).Users(s.Now).Get(cmd.From)
	if isMove && cmd.Seats > movable {
		return refusals.New(refusals.RequestTooLarge,
			"contract", cmd.Contract, "area", cmd.From, "seats", cmd.Seats, "max", movable)
	}
	if open, _ := s.LicenseRequestsOf(cmd.Contract); len(open) >= MaxOpenRequests {
		return refusals.New(refusals.RequestLimitReached, "contract", cmd.Contract, "open", uint64(len(open)))
	}
	return nil
}

// LicenseRequestsOf returns the open and closed requests of a contract in id order. Both lists are
// bounded.
func (t *Tables) LicenseRequestsOf(contract string) (open, closed []*LicenseRequest) {
	for _, r := range store.RowsOwned(t.RequestTable, t.RequestsByContract, []string{contract}, 0, math.MaxInt) {
		if r.State == RequestOpen {
			open = append(open, r)
		} else {
			closed = append(closed, r)
		}
	}
	return open, closed
}

// SetLicenseRequest stores a request and updates the indexes.
func (s *State) SetLicenseRequest(r *LicenseRequest) {
	s.SetRow(&s.RequestTable, r.ID, r)
	s.AddKey(&s.RequestsByContract, store.OwnedID{Owner: r.Contract, ID: r.ID})
	s.SetOrDelete(r.NeedsNotice(), &s.Unnotified, r.ID, struct{}{})
}

// NeedsNotice reports whether the vendor has answered or rejected the request and no notification has gone
// out yet.
func (r *LicenseRequest) NeedsNotice() bool {
	return !r.Notified && (r.State == RequestAnswered || r.State == RequestRejected)
}

// CloseLicenseRequest rejects or withdraws an open request (rule A7).
func (s *State) CloseLicenseRequest(cmd *fsmpb.CloseLicenseRequest) (fsmpb.Result, *fsmpb.Refusal) {
	if err := plain.CheckNote("note", cmd.Note); err != nil {
		return nil, refusals.BadInput(err)
	}
	old, refusal := s.LicenseRequest(cmd.Id)
	switch {
	case refusal != nil:
		return nil, refusal
	case old.State != RequestOpen:
		return nil, refusals.New(refusals.RequestClosed, "request", cmd.Id, "state", old.StateName())
	}
	r := store.Edit(old)
	r.Answer = cmd.Note
	r.State = RequestRejected
	if cmd.Withdrawn {
		r.State = RequestWithdrawn
	}
	s.closeRequest(r)
	return &fsmpb.Outcome_LicenseRequest{LicenseRequest: r.Proto()}, nil
}

// closeRequest stores a newly closed request, and drops the oldest closed ones beyond MaxClosedRequests.
func (s *State) closeRequest(r *LicenseRequest) {
	r.ClosedMs = s.Now.WallMs
	s.SetLicenseRequest(r)
	_, closed := s.LicenseRequestsOf(r.Contract)
	for _, oldest := range closed[:max(len(closed)-MaxClosedRequests, 0)] {
		s.DropLicenseRequest(oldest)
	}
}

// DropLicenseRequest deletes a request and updates the indexes.
func (s *State) DropLicenseRequest(r *LicenseRequest) {
	s.DeleteRow(&s.RequestTable, r.ID)
	s.RemoveKey(&s.RequestsByContract, store.OwnedID{Owner: r.Contract, ID: r.ID})
	s.DeleteEntry(&s.Unnotified, r.ID)
}

// AnswerLicenseRequests closes the requests that a contract revision says it answers (rule A7). It skips requests that
// are unknown, closed or for an unrelated contract, because a wrong id doesn't make the signed revision invalid.
func (s *State) AnswerLicenseRequests(c *contracts.Contract) {
	for _, id := range c.Doc.Answers {
		old, ok := s.RequestTable.Get(id)
		if !ok || !s.GroupOf(c.Key()).Has(old.Contract) || old.State != RequestOpen {
			continue
		}
		r := store.Edit(old)
		r.State = RequestAnswered
		r.Revision = c.Doc.Revision
		s.closeRequest(r)
	}
}

// StateName returns "open", "answered", "rejected" or "withdrawn".
func (r *LicenseRequest) StateName() string { return notices.RequestStateName(r.State) }

// LicenseRequests returns up to limit requests of a contract in id order, starting after the given
// id. An empty contract selects all contracts.
func (t *Tables) LicenseRequests(contract string, after uint64, limit int) []*LicenseRequest {
	if after >= t.Counters.LastLicenseRequest {
		return nil
	}
	return rowsOfContract(t, t.RequestTable, t.RequestsByContract, contract, after, limit)
}

// LicenseRequest looks up a request by its id. It returns a refusal if there is none.
func (t *Tables) LicenseRequest(id uint64) (*LicenseRequest, *fsmpb.Refusal) {
	r, ok := t.RequestTable.Get(id)
	if !ok {
		return nil, refusals.New(refusals.RequestNotFound, "request", id)
	}
	return r, nil
}
