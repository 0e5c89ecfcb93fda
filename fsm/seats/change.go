package seats

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/rules"
)

// A command's outcome lists what happened to leases and tickets, for the audit trail and for reports. To save space,
// the change for a new lease or ticket is abbreviated: it leaves out the names that the outcome's result has too.

func (s *State) recordGrant(claim *Claim, l *leases.Lease) {
	if s.Recorder.Outcome == nil {
		return
	}
	c := s.Recorder.add()
	c.Event = leases.LeaseBegan
	c.Seats = l.UseDelta().Used
	c.Ticket = claim.ticketID()
	if claim.holdingRef.Key != "" && claim.joins == nil { // a holding's seats are recorded with its first session
		c.Seats = s.occupantOf(l).useDelta().Used
	}
	s.recordHostOfLease(l)
}

// recordLease records what happens to a lease after its grant. taken is the change in the seats in use.
func (s *State) recordLease(event fsmpb.SeatEvent, cause fsmpb.SeatCause, l *leases.Lease, taken int64) {
	if s.Recorder.Outcome == nil || l.Standby() != nil {
		return
	}
	c := s.Recorder.add()
	*c = fsmpb.SeatChange{
		Event: event, Cause: cause, Seats: taken,
		Lease: l.ID, Pool: l.Pool, Product: l.Product, User: l.User, Client: l.Client, Project: l.Project(),
		SinceMs: l.SinceMs, CostCentre: l.DetailsOrNone().CostCentre,
	}
	if cause == leases.CauseReturned || cause == leases.CauseReplaced {
		c.HeardMs = cmp.Or(s.Recorder.checkedInMs, s.Now.WallMs)
	} else {
		c.HeardMs = s.LastHeardMs(l)
	}
	if event == leases.LeaseSeen || event == leases.StandbyGranted {
		s.recordHostOfLease(l)
	}
	s.Recorder.addSize(c)
}

func (s *State) recordTicket(event fsmpb.SeatEvent, cause fsmpb.SeatCause, ticket *queue.Ticket, taken int64) {
	if s.Recorder.Outcome != nil {
		c := s.Recorder.add()
		*c = fsmpb.SeatChange{Event: event, Cause: cause, Seats: taken}
		describeTicket(c, ticket.ID, ticket.Ask, ticket.SinceMs)
		s.Recorder.addSize(c)
	}
}

// An erasure removes a person's hosts and addresses from the audit trail. Their seat hours must stay with the groups
// that list those, so outcomes name these groups (rule R4).

func (s *State) recordHostOfLease(l *leases.Lease) {
	if !s.GroupsListHosts() {
		return
	}
	if p := s.PoolDefinition(l.Pool); p != nil {
		s.recordHostGroups(l.ID, 0, s.HolderOf(p, l), false)
	}
}

// recordChangedHosts records the groups of the leases and tickets whose hosts a group has gained or lost.
func (s *State) recordChangedHosts(changed groups.Who) {
	if changed.Len() == len(changed.Users) {
		return
	}
	for id, l := range s.LeaseTable().Scan {
		if holder := s.HolderOf(s.PoolByID(l.PoolID), l); holder.IsAt(changed) {
			s.recordHostGroups(id, 0, holder, true)
		}
	}
	for id, ticket := range s.TicketTable().Scan {
		if requester := s.RecordedRequester(ticket); requester.IsAt(changed) {
			s.recordHostGroups(0, id, requester, true)
		}
	}
}

func (s *State) recordHostGroups(lease, ticket uint64, who *pools.Requester, evenIfNone bool) {
	x := &s.Recorder
	if x.Outcome == nil || x.hostGroupBytes >= maxHostGroupBytes || !s.HasRule(rules.BillsKeepTheirTerms) {
		return
	}
	if names := who.HostGroups(); len(names) > 0 || evenIfNone {
		record := &fsmpb.HostGroups{Lease: lease, Ticket: ticket, Groups: names}
		x.Outcome.HostGroups = append(x.Outcome.HostGroups, record)
		x.hostGroupBytes += record.SizeVT()
	}
}

// SeatChanges returns in full what one command, or one item of a bulk command, did to leases, offers and tickets, in
// order. Outcomes from before rules.Revision4 have none. The changes must not be modified.
func SeatChanges(o *fsmpb.Outcome) []*fsmpb.SeatChange {
	i := slices.IndexFunc(o.GetSeatChanges(), isAbbreviatedChange) // an outcome has one result, so at most one
	if i < 0 {
		return o.GetSeatChanges()
	}
	list := slices.Clone(o.SeatChanges)
	c := list[i]
	full := &fsmpb.SeatChange{Event: c.Event, Seats: c.Seats, Ticket: c.Ticket, Lacks: c.Lacks}
	if l := o.GetLease().GetLease(); l != nil {
		full.Lease = l.Id
		full.Pool = l.Pool
		full.Product = l.Product
		full.User = l.User
		full.Client = l.Client
		full.Project = l.Project
		full.CostCentre = l.CostCentre
		full.SinceMs = l.SinceMs
	} else if t := o.GetTicket().GetTicket(); t.GetAsk() != nil {
		describeTicket(full, t.Id, t.Ask, t.SinceMs)
	}
	list[i] = full
	return list
}

func isAbbreviatedChange(c *fsmpb.SeatChange) bool { return c.Pool == "" }

// SeatNames says whose seat a change is about.
type SeatNames interface {
	GetPool() string
	GetProduct() string
	GetUser() string
	GetClient() string
}

// NamesOf returns the names of one of o.SeatChanges. Unlike SeatChanges, it copies nothing.
func NamesOf(c *fsmpb.SeatChange, o *fsmpb.Outcome) SeatNames {
	if !isAbbreviatedChange(c) {
		return c
	}
	if l := o.GetLease().GetLease(); l != nil {
		return l
	}
	return o.GetTicket().GetTicket().GetAsk()
}

func describeTicket(c *fsmpb.SeatChange, id uint64, ask *fsmpb.Checkout, sinceMs int64) {
	c.Ticket = id
	c.Pool = ask.Pool
	c.Product = ask.Product
	c.User = ask.User
	c.Client = ask.Client
	c.Project = ask.Project
	c.CostCentre = ask.CostCentre
	c.SinceMs = sinceMs
}

const (
	// maxChangeBytes limits the size of the seat changes in one audit entry, so that it fits into a record of a
	// snapshot. Further changes are only counted.
	maxChangeBytes = 2 << 20
	// nearlyFullBytes is the size at which an Expire command leaves the rest to the next one. That leaves room
	// to end another base.ExpireLimit leases, even if they have the longest possible names.
	nearlyFullBytes = maxChangeBytes / 4
	// maxHostGroupBytes limits the HostGroups in one audit entry, which is enough for about 20,000 leases.
	maxHostGroupBytes = maxChangeBytes / 8
)

// ChangeRecorder adds what a command does to seats to its outcome. The zero value records nothing.
type ChangeRecorder struct {
	// Outcome is the outcome of the command, or of the current item of a bulk command. It is nil if recording is off.
	Outcome        *fsmpb.Outcome
	Bytes          int    // an estimate of the size of the changes so far
	hostGroupBytes int    // the size of the HostGroups so far
	CommandTooLong bool   // the command is too long for its audit entry
	queueReason    string // the code of the denial for which a request is about to get a ticket
	checkedInMs    int64  // while a monitored server's lease ends, the time of the check-in in its log
}

// SwitchTo records further changes in the outcome of an item of a bulk command, if recording is on.
func (x *ChangeRecorder) SwitchTo(item *fsmpb.Outcome) {
	if x.Outcome != nil {
		x.Outcome = item
	}
}

// NearlyFull reports whether an Expire command should leave its remaining work to the next one.
func (x *ChangeRecorder) NearlyFull() bool { return x.Bytes >= nearlyFullBytes }

// add appends an empty change, or only counts it if the audit entry is full. If a command can have many changes of a
// kind, the caller also calls addSize.
func (x *ChangeRecorder) add() *fsmpb.SeatChange {
	// Most commands have one change, so it shares an allocation with the list.
	storage := new(struct {
		change fsmpb.SeatChange
		list   [1]*fsmpb.SeatChange
	})
	switch {
	case x.Bytes >= maxChangeBytes:
		x.Outcome.SeatChangesOmitted++
	case x.Outcome.SeatChanges == nil:
		storage.list[0] = &storage.change
		x.Outcome.SeatChanges = storage.list[:]
	default:
		x.Outcome.SeatChanges = append(x.Outcome.SeatChanges, &storage.change)
	}
	return &storage.change
}

// AddResizedPool records a pool that was changed automatically to match its contracts, if recording is on.
func (x *ChangeRecorder) AddResizedPool(p *fsmpb.PoolRecord) {
	if x.Outcome == nil {
		return
	}
	size := p.SizeVT()
	if x.Bytes+size > maxChangeBytes {
		x.Outcome.SeatChangesOmitted++
		return
	}
	x.Bytes += size
	x.Outcome.Followed = append(x.Outcome.Followed, p)
}

// addSize adds an estimate of a change's size to Bytes, which is cheaper than encoding the change.
func (x *ChangeRecorder) addSize(c *fsmpb.SeatChange) {
	const fixedBytes = 64 // for the numeric fields and the framing
	nameBytes := len(c.Pool) + len(c.Product) + len(c.User) + len(c.Client) + len(c.Project) + len(c.CostCentre)
	x.Bytes += fixedBytes + nameBytes
}

// AskOf returns the request behind the audit entry of a checkout, a claim or an item of a bulk command, or nil if the
// entry doesn't have it. body is nil if the entry didn't keep the command. The request must not be modified, and may
// not be normalised: the user's name may have capitals, and a count of 0 means 1.
func AskOf(body *fsmpb.Body, o *fsmpb.Outcome) *fsmpb.Checkout {
	l := o.GetLease().GetLease()
	switch {
	case o.GetAsk() != nil:
		return o.Ask // unlike the body, it has the pool that licet chose
	case body.GetCheckout() != nil:
		return body.GetCheckout()
	case l.GetPool() != "":
		return &fsmpb.Checkout{
			Pool: l.Pool, Product: l.Product, User: l.User, Client: l.Client, Count: l.Count, Ttl: l.Ttl,
			Project: l.Project, Groups: l.Groups, CostCentre: l.CostCentre, Machine: l.Machine,
		}
	case body.GetKind() == nil:
		return o.GetTicket().GetTicket().GetAsk()
	}
	return nil
}

// recordRequest copies into the outcome, for reports, a request that the audit entry's command doesn't show.
func (s *State) recordRequest(ask *fsmpb.Checkout) {
	if s.Recorder.Outcome != nil && s.Recorder.Outcome.Ask == nil {
		s.Recorder.Outcome.Ask = queue.PublicAsk(ask)
	}
}

// recordLongRequest records a checkout whose body is too long for the audit entry, unless its lease says it all.
func (s *State) recordLongRequest(ask *fsmpb.Checkout, granted bool) {
	leaseShowsRequest := granted && !ask.GetQueue() && ask.GetBorrowDays() == 0 && ask.GetWhere() == ""
	if s.Recorder.CommandTooLong && !leaseShowsRequest {
		s.recordRequest(ask)
	}
}
