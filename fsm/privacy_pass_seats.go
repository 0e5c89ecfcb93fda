package fsm

import (
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// When Ann asks to be forgotten, this file ends her leases and queued requests (tickets). It also erases her name from
// pools, groups, other people's seats, recent denials and the reasons for revoking leases.
//
// The same steps answer her question "what do you store about me?". They then run on a copy of the state, and she gets
// f.matchedRecords: the records that had her name, as they were before the change.
//
// Another customer may have an Ann too, who must stay. So each step sets f.location to the owner of a record before it
// searches the record. Checking belongsToOtherCustomer first only saves time.
//
// Most steps call erase. If a record has the name, erase adds it to f.matchedRecords, and passes the callback a copy
// with a placeholder for the name. The steps that don't call erase add to f.matchedRecords themselves.

// heldSeats returns the leases and tickets of the people to forget.
func (f *erasurePass) heldSeats() (leases []*seats.Lease, tickets []*seats.Ticket) {
	leases = slices.DeleteFunc(f.LeaseTable.Rows.Values(), func(l *seats.Lease) bool {
		f.setLocationToPool(l.PoolID)
		return !f.isForgotten(l.User)
	})
	tickets = slices.DeleteFunc(f.TicketTable.Rows.Values(), func(t *seats.Ticket) bool {
		f.setLocationToPool(t.PoolID)
		return !f.isForgotten(t.Ask.User)
	})
	return leases, tickets
}

// endSeats ends the leases and tickets of the people to forget.
func (f *erasurePass) endSeats() {
	leases, tickets := f.heldSeats()
	for _, old := range tickets {
		// Look the ticket up again: dropping an earlier ticket may have given it an offer.
		if t, ok := f.TicketTable.Get(old.ID); ok {
			f.matchedRecords = append(f.matchedRecords, store.Clone(f.TicketStatus(t).Ticket))
			f.seats().DropTicket(f.PoolByID(t.PoolID), t, seats.CauseRevoked)
		}
	}
	for _, l := range leases {
		f.matchedRecords = append(f.matchedRecords, store.Clone(l.Record(new(fsmpb.LeaseRecord))))
		// End the lease as checked in. Otherwise, in a pool that monitors another license server, licet would assume
		// that the program still runs there, and keep its seats in a new lease with the same name.
		f.seats().EndLease(l, seats.CauseReturned)
	}
}

// eraseInPools replaces names in pool definitions with placeholders. Deleting them could empty an
// include list, which would admit everybody. Reservations for the people end.
func (f *erasurePass) eraseInPools() {
	for _, p := range f.PoolTable.Rows.Values() {
		f.location = f.resolveLocation(trail.Location{Contract: p.Contract})
		erase(f, p.Pool, func(spec *fsmpb.Pool) {
			normaliseErasedUserLists(spec)
			next := store.Edit(p)
			next.Pool = spec
			next.Revision = f.Counters.LastAuditRow + 1 // the audit row of the current command
			f.seats().SetPool(next)
			if f.HasRule(rules.LeaversLoseReservations) {
				f.freeReservations(next, base.IsErased)
			}
		})
	}
}

// normaliseErasedUserLists sorts a pool's lists of users again and removes duplicates, after placeholders have
// replaced some names.
func normaliseErasedUserLists(spec *fsmpb.Pool) {
	normalise := func(r *fsmpb.Restriction) {
		if r != nil {
			r.IncludeEmails = seats.NormaliseList(r.IncludeEmails)
			r.ExcludeEmails = seats.NormaliseList(r.ExcludeEmails)
			r.IncludeUsers = seats.NormaliseList(r.IncludeUsers)
			r.ExcludeUsers = seats.NormaliseList(r.ExcludeUsers)
		}
	}
	normalise(spec.Restriction)
	for _, x := range spec.Limits {
		x.Users = seats.NormaliseList(x.Users)
	}
	for _, x := range spec.Products {
		normalise(x.Restriction)
		normalise(x.BorrowRestriction)
		for _, r := range x.Reservations {
			r.Users = seats.NormaliseList(r.Users)
		}
	}
}

// eraseInSeatDetails erases the names from the cost centres and jobs of other people's seats.
func (f *erasurePass) eraseInSeatDetails() {
	// Cache the results by customer and text, because many seats share a cost centre, and searching a text is slow.
	erased := map[store.OwnedName]string{}
	eraseText := func(text string) string {
		key := store.OwnedName{Owner: f.location.Customer, Name: text}
		if _, known := erased[key]; !known {
			erased[key] = f.eraser.EraseProse(text, f.location)
		}
		return erased[key]
	}
	f.eraseInLeaseDetails(eraseText)
	f.eraseInTicketDetails(eraseText)
}

// eraseInLeaseDetails erases the names from the cost centres, jobs and groups of leases. It uses the cached eraseText
// to skip quickly over the leases that have none of the names.
func (f *erasurePass) eraseInLeaseDetails(eraseText func(string) string) {
	hasName := func(text string) bool { return eraseText(text) != text }
	isForgottenGroup := func(g string) bool { return f.eraser.IsForgottenWord(g, f.location) }
	for _, l := range f.LeaseTable.Rows.Values() {
		old := l.Details
		if old == nil {
			continue
		}
		f.setLocationToPool(l.PoolID)
		if f.belongsToOtherCustomer() {
			continue
		}
		if !hasName(old.CostCentre) && !hasName(old.Job) && !slices.ContainsFunc(old.Groups, isForgottenGroup) {
			continue
		}
		record := &fsmpb.LeaseRecord{Id: l.ID, CostCentre: old.CostCentre, Job: old.Job, Groups: old.Groups}
		erase(f, record, func(r *fsmpb.LeaseRecord) {
			details := *old
			details.CostCentre = r.CostCentre
			details.Job = r.Job
			details.Groups = r.Groups
			next := store.Edit(l)
			next.Details = seats.NewLeaseDetails(details)
			f.LeaseTable.Set(&f.Checksum, l.ID, next)
		})
	}
}

// eraseInTicketDetails erases the names from the cost centres and jobs of tickets. A ticket keeps its groups, because
// they decide which seats it waits for.
func (f *erasurePass) eraseInTicketDetails(eraseText func(string) string) {
	hasName := func(text string) bool { return eraseText(text) != text }
	for _, t := range f.TicketTable.Rows.Values() {
		f.setLocationToPool(t.PoolID)
		centre, job := t.Ask.CostCentre, t.Ask.Job
		if hasName(centre) || hasName(job) {
			record := &fsmpb.TicketRecord{Id: t.ID, Ask: &fsmpb.Checkout{CostCentre: centre, Job: job}}
			f.matchedRecords = append(f.matchedRecords, record)
			next := store.Edit(t)
			next.Ask = store.Clone(t.Ask)
			next.Ask.CostCentre = eraseText(centre)
			next.Ask.Job = eraseText(job)
			f.TicketTable.Set(&f.Checksum, t.ID, next)
		}
	}
}

// eraseInGroups takes forgotten people out of all groups (rule R4).
func (f *erasurePass) eraseInGroups() {
	for _, g := range f.GroupTable.Rows.Values() {
		f.location = &trail.Location{Customer: g.Customer}
		if f.belongsToOtherCustomer() {
			continue
		}
		kept := g.Who()
		kept.Users = slices.DeleteFunc(slices.Clone(kept.Users), f.isForgotten)
		removed := g.Who().Without(kept)
		if removed.Len() == 0 {
			continue
		}
		found := &fsmpb.GroupRecord{Name: g.Name, Customer: g.Customer, Members: removed.Members(seats.MaxMembers)}
		f.matchedRecords = append(f.matchedRecords, found)
		next := &fsmpb.GroupRecord{Name: g.Name, Customer: g.Customer, Members: kept.Members(seats.MaxMembers)}
		f.seats().SetGroup(next)
	}
	// Erasing ann@example.com from a group or a pool also affects the leases and tickets of the login "ann", which
	// matched that address. So match them with the pools' rules again. In old log entries, from before
	// rules.PoolsKnowWhoAsks, logins didn't match addresses.
	if f.HasRule(rules.PoolsKnowWhoAsks) && len(f.matchedRecords) > 0 {
		f.seats().RematchGroups(f.affectedPools(), new(fsmpb.PoolChanged))
	}
}

// eraseInDenials deletes the entries of the list of denials that contain a name.
func (f *erasurePass) eraseInDenials() {
	f.seats().DropDenials(func(d *seats.Denial) (found bool) {
		f.location = &trail.Location{Customer: d.Customer}
		erase(f, d.DenialRecord, func(*fsmpb.DenialRecord) { found = true })
		return found
	})
}

// eraseInEndings erases the names from the reasons that were given for revoking leases. An ending records why a lease
// ended.
func (f *erasurePass) eraseInEndings() {
	for _, x := range f.EndingTable.Rows.Values() {
		if x.Reason != "" {
			f.location = &trail.Location{Lease: x.Lease}
			erase(f, &fsmpb.EndingRecord{Lease: x.Lease, Reason: x.Reason}, func(r *fsmpb.EndingRecord) {
				// Only the reason was searched, so complete the record before storing it.
				r.Holder = x.Holder
				r.EndedMs = x.EndedMs
				r.Customer = x.Customer
				f.seats().SetEnding(r)
			})
		}
	}
}

// eraseInOtherLogins erases the names from other people's borrows, which list the further logins on their machine.
func (f *erasurePass) eraseInOtherLogins() {
	for _, l := range f.LeaseTable.Rows.Values() {
		// Search each login in a record of its own. The record is shown as the person's data, so it must not contain
		// the other logins.
		for _, name := range l.OtherLogins() {
			f.setLocationToPool(l.PoolID)
			erase(f, &fsmpb.LeaseRecord{Id: l.ID, User: name}, func(*fsmpb.LeaseRecord) {
				f.seats().DropLogin(l.ID, name)
			})
		}
	}
}
