package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
)

// erasurePass is one pass over the state that erases names.
type erasurePass struct {
	*State
	names *trail.Eraser
	// at says whose the current record is.
	at *trail.Location
	// onlyCustomer, if set, is the customer to whom all the names belong.
	onlyCustomer string
	// found holds copies of the records that contained a name.
	found []proto.Message
}

// isForgotten reports whether a name in the current record is one of those to erase.
func (f *erasurePass) isForgotten(name string) bool { return f.names.ForgottenAt(name, f.at) != 0 }

// enterPool sets the pool to which the next records belong, and returns f.
func (f *erasurePass) enterPool(pool uint64) *erasurePass {
	f.at = f.resolveLocation(trail.Location{Contract: f.PoolByID(pool).Contract})
	return f
}

// ofOtherCustomer reports whether the current record is another customer's, so that it needn't be searched.
func (f *erasurePass) ofOtherCustomer() bool {
	return f.onlyCustomer != "" && cmp.Or(f.at.Customer, f.onlyCustomer) != f.onlyCustomer
}

// ownPools returns the pools that the pass can affect.
func (f *erasurePass) ownPools() []*seats.Pool {
	if f.onlyCustomer != "" {
		return f.CustomerPools(f.onlyCustomer)
	}
	return f.PoolTable.Rows.Values()
}

// erase calls put with an erased copy of the record, if the record contains one of the names.
func erase[M proto.Message](f *erasurePass, record M, put func(M)) {
	if f.ofOtherCustomer() {
		return
	}
	if next := store.Clone(record); f.names.EraseMessage(next, f.at) {
		f.found = append(f.found, store.Clone(record))
		put(next)
	}
}

// heldSeats returns the leases and tickets of the people to forget.
func (f *erasurePass) heldSeats() (leases []*seats.Lease, tickets []*seats.Ticket) {
	leases = slices.DeleteFunc(f.LeaseTable.Rows.Values(), func(l *seats.Lease) bool {
		return !f.enterPool(l.PoolID).isForgotten(l.User)
	})
	tickets = slices.DeleteFunc(f.TicketTable.Rows.Values(), func(t *seats.Ticket) bool {
		return !f.enterPool(t.PoolID).isForgotten(t.Ask.User)
	})
	return leases, tickets
}

// endSeats ends the leases and tickets of the people to forget.
func (f *erasurePass) endSeats() {
	leases, tickets := f.heldSeats()
	for _, old := range tickets {
		// Look the ticket up again: dropping an earlier ticket may have given it an offer.
		if t, ok := f.TicketTable.Get(old.ID); ok {
			f.found = append(f.found, store.Clone(f.TicketStatus(t).Ticket))
			f.seats().DropTicket(f.PoolByID(t.PoolID), t, seats.CauseRevoked)
		}
	}
	for _, l := range leases {
		f.found = append(f.found, store.Clone(l.Record(new(fsmpb.LeaseRecord))))
		// Any other cause would leave outside leases with the name.
		f.seats().EndLease(l, seats.CauseReturned)
	}
}

// run erases the names from all tables except the audit trail. The order of the steps is part of the
// rules, because a replaced account id contains the number of records found so far.
func (f *erasurePass) run() {
	f.inAccounts()
	f.inPools()
	f.inSeatDetails()
	f.inOtherLogins()
	f.inGroups()
	f.inEndings()
	f.inTokens()
	f.inCustomers()
	f.inNotices()
	f.inAddresses()
	f.inVendorKeys()
	f.inInstances()
	f.inRequests()
	f.inBackups()
	f.inDenials()
	f.inBlocks()
}

// inBlocks erases the names from blocks. Their hashes stay, so the people stay blocked (rule R7).
func (f *erasurePass) inBlocks() {
	for _, x := range f.BlockTable.Rows.Values() {
		f.at = &trail.Location{Customer: x.Customer}
		erase(f, x.BlockRecord, f.accounts().SetBlock)
	}
}

// inInstances erases the names from the notes of instances.
func (f *erasurePass) inInstances() {
	for _, x := range f.InstanceTable.Rows.Values() {
		f.at = f.resolveLocation(trail.Location{Contract: x.Contract})
		erase(f, &fsmpb.InstanceRecord{Serial: x.Serial, Name: x.Name, Note: x.Note}, func(r *fsmpb.InstanceRecord) {
			next := store.Edit(x)
			next.Note = r.Note
			f.InstanceTable.Set(&f.Checksum, x.Serial, next)
		})
	}
}

// inRequests erases the names from license requests.
func (f *erasurePass) inRequests() {
	for _, x := range f.RequestTable.Rows.Values() {
		f.at = f.resolveLocation(trail.Location{Contract: x.Contract})
		erase(f, x.Proto(), func(r *fsmpb.LicenseRequestRecord) {
			f.accounts().SetLicenseRequest(accounts.LicenseRequestFromProto(r))
		})
	}
}

// inBackups erases the names from the records of backups.
func (f *erasurePass) inBackups() {
	f.at = new(trail.Location)
	for _, x := range f.BackupTable.Rows.Values() {
		erase(f, x.BackupRecord, func(r *fsmpb.BackupRecord) {
			f.BackupTable.Set(&f.Checksum, r.Row, &trail.TakenBackup{BackupRecord: r})
		})
	}
}

// inAccounts deletes the people's accounts and the staged lists that have them, and erases the names
// from other accounts.
func (f *erasurePass) inAccounts() {
	for _, a := range f.AccountTable.Rows.Values() {
		f.at = f.resolveLocation(trail.Location{Serial: a.Serial})
		switch {
		case f.ofOtherCustomer():
		case f.isForgotten(a.Name):
			f.found = append(f.found, store.Clone(a.Proto()))
			f.accounts().DropAccount(a)
			if i, ok := f.InstanceTable.Get(a.Serial); ok {
				f.accounts().SubtractAccountCounts(i, accounts.CountsOf(a))
				f.accounts().EndEpisode(i, a.Area)
			}
		case a.Profile != nil || a.FixedID != "":
			erase(f, a.Proto(), func(r *fsmpb.AccountRecord) {
				next := store.Edit(a)
				next.Profile = r.Profile
				if r.Id != a.FixedID {
					// The id encoded a former name. The dot keeps the new id apart from all normal
					// ids.
					next.FixedID = fmt.Sprintf("%d.%d", f.names.LastRow, len(f.found))
				}
				f.accounts().DropAccount(a)
				f.accounts().SetAccount(next)
			})
		}
	}
	for _, x := range f.StageTable.Rows.Values() {
		f.at = f.resolveLocation(trail.Location{Serial: x.Serial})
		i := slices.IndexFunc(x.Accounts, func(a *fsmpb.ListedAccount) bool { return f.isForgotten(a.Name) })
		if i >= 0 {
			f.found = append(f.found, store.Clone(x.Accounts[i]))
			f.accounts().DropStaging(x.StagingKey())
		}
	}
}

// inPools replaces names in pool definitions with placeholders. Deleting them could empty an
// include list, which would admit everybody. Reservations for the people end.
func (f *erasurePass) inPools() {
	normalise := func(r *fsmpb.Restriction) {
		if r != nil {
			r.IncludeEmails = seats.NormalList(r.IncludeEmails)
			r.ExcludeEmails = seats.NormalList(r.ExcludeEmails)
			r.IncludeUsers = seats.NormalList(r.IncludeUsers)
			r.ExcludeUsers = seats.NormalList(r.ExcludeUsers)
		}
	}
	for _, p := range f.PoolTable.Rows.Values() {
		f.at = f.resolveLocation(trail.Location{Contract: p.Contract})
		erase(f, p.Pool, func(spec *fsmpb.Pool) {
			normalise(spec.Restriction)
			for _, x := range spec.Limits {
				x.Users = seats.NormalList(x.Users)
			}
			for _, x := range spec.Products {
				normalise(x.Restriction)
				normalise(x.BorrowRestriction)
				for _, r := range x.Reservations {
					r.Users = seats.NormalList(r.Users)
				}
			}
			next := store.Edit(p)
			next.Pool = spec
			next.Revision = f.Counters.LastWrite + 1
			f.seats().SetPool(next)
			if f.Follows(rules.LeaversLoseReservations) {
				f.freeReservations(next, base.IsErased)
			}
		})
	}
}

// inSeatDetails erases the names from the cost centres and jobs of other people's seats.
func (f *erasurePass) inSeatDetails() {
	// Many seats share a cost centre, and searching a text is slow.
	erased := map[store.OwnedName]string{}
	without := func(text string) string {
		key := store.OwnedName{Owner: f.at.Customer, Name: text}
		if _, known := erased[key]; !known {
			erased[key] = f.names.EraseProse(text, f.at)
		}
		return erased[key]
	}
	hasName := func(text string) bool { return without(text) != text }
	isGroup := func(g string) bool { return f.names.IsForgottenWord(g, f.at) }
	for _, l := range f.LeaseTable.Rows.Values() {
		x := l.Details
		if x == nil || f.enterPool(l.PoolID).ofOtherCustomer() {
			continue
		}
		if !hasName(x.CostCentre) && !hasName(x.Job) && !slices.ContainsFunc(x.Groups, isGroup) {
			continue
		}
		record := &fsmpb.LeaseRecord{Id: l.ID, CostCentre: x.CostCentre, Job: x.Job, Groups: x.Groups}
		erase(f, record, func(r *fsmpb.LeaseRecord) {
			details := *x
			details.CostCentre = r.CostCentre
			details.Job = r.Job
			details.Groups = r.Groups
			next := store.Edit(l)
			next.Details = seats.NewLeaseDetails(details)
			f.LeaseTable.Set(&f.Checksum, l.ID, next)
		})
	}
	// A ticket keeps its groups, because they decide which seats it waits for.
	for _, t := range f.TicketTable.Rows.Values() {
		f.enterPool(t.PoolID)
		centre, job := t.Ask.CostCentre, t.Ask.Job
		if hasName(centre) || hasName(job) {
			f.found = append(f.found, &fsmpb.TicketRecord{Id: t.ID, Ask: &fsmpb.Checkout{CostCentre: centre, Job: job}})
			next := store.Edit(t)
			next.Ask = store.Clone(t.Ask)
			next.Ask.CostCentre = without(centre)
			next.Ask.Job = without(job)
			f.TicketTable.Set(&f.Checksum, t.ID, next)
		}
	}
}

// inGroups takes forgotten people out of all groups (rule R4).
func (f *erasurePass) inGroups() {
	for _, g := range f.GroupTable.Rows.Values() {
		f.at = &trail.Location{Customer: g.Customer}
		if f.ofOtherCustomer() {
			continue
		}
		kept := g.Who()
		kept.Users = slices.DeleteFunc(slices.Clone(kept.Users), f.isForgotten)
		gone := g.Who().Without(kept)
		if gone.Len() == 0 {
			continue
		}
		found := &fsmpb.GroupRecord{Name: g.Name, Customer: g.Customer, Members: gone.Members(seats.MaxMembers)}
		f.found = append(f.found, found)
		next := &fsmpb.GroupRecord{Name: g.Name, Customer: g.Customer, Members: kept.Members(seats.MaxMembers)}
		f.seats().SetGroup(next)
	}
	// Somebody may hold seats or wait under the login of an address that was just erased.
	if f.Follows(rules.PoolsKnowWhoAsks) && len(f.found) > 0 {
		f.seats().RematchGroups(f.ownPools(), new(fsmpb.PoolChanged))
	}
}

// inDenials deletes the entries of the list of denials that contain a name.
func (f *erasurePass) inDenials() {
	f.seats().DropDenials(func(d *seats.Denial) (found bool) {
		f.at = &trail.Location{Customer: d.Customer}
		erase(f, d.DenialRecord, func(*fsmpb.DenialRecord) { found = true })
		return found
	})
}

// inEndings erases a name from the reasons of revocations.
func (f *erasurePass) inEndings() {
	for _, x := range f.EndingTable.Rows.Values() {
		if x.Reason != "" {
			f.at = &trail.Location{Lease: x.Lease}
			erase(f, &fsmpb.EndingRecord{Lease: x.Lease, Reason: x.Reason}, func(r *fsmpb.EndingRecord) {
				r.Holder = x.Holder
				r.EndedMs = x.EndedMs
				r.Customer = x.Customer
				f.seats().SetEnding(r)
			})
		}
	}
}

// inTokens revokes the people's tokens, and erases the names from all tokens.
func (f *erasurePass) inTokens() {
	for _, x := range f.RevokedTokenTable.Rows.Values() {
		f.at = f.locationOfToken(x)
		erase(f, x.Proto(), func(r *fsmpb.TokenRecord) {
			f.RevokedTokenTable.Set(&f.Checksum, x.ID, tokens.TokenFromProto(r))
		})
	}
	for _, x := range f.TokenTable.Rows.Values() {
		f.at = f.locationOfToken(x)
		erase(f, x.Proto(), func(r *fsmpb.TokenRecord) {
			if f.isForgotten(x.Scope.User) || f.isForgotten(x.Person) {
				f.tokens().DropToken(tokens.TokenFromProto(r))
			} else {
				f.tokens().SetToken(tokens.TokenFromProto(r))
			}
		})
	}
}

// inNotices erases the names from notifications, and drops the deliveries that contain one.
func (f *erasurePass) inNotices() {
	for _, x := range f.NoticeTable.Rows.Values() {
		f.at = f.locationOfAddress(x)
		erase(f, x.Proto(), func(r *fsmpb.NoticeRecord) {
			if f.isForgotten(x.Address) {
				r.Address = ""
			}
			f.NoticeTable.Set(&f.Checksum, x.ID, notices.NoticeFromProto(r))
		})
	}
	// A token's name is its customer's, even if the reminder went to the vendor.
	for _, x := range f.NoticeTable.Rows.Values() {
		revoked, _ := f.RevokedTokenTable.Get(x.Token)
		token, _ := f.TokenTable.Get(x.Token)
		if token != nil || revoked != nil {
			f.at = f.locationOfToken(cmp.Or(token, revoked))
			erase(f, &fsmpb.NoticeRecord{Id: x.ID, TokenName: x.TokenName}, func(r *fsmpb.NoticeRecord) {
				next := store.Edit(x)
				next.TokenName = r.TokenName
				f.NoticeTable.Set(&f.Checksum, x.ID, next)
			})
		}
	}
	for _, x := range f.DeliveryTable.Rows.Values() {
		f.at = new(trail.Location)
		if n, ok := f.NoticeTable.Get(x.Notice); ok {
			f.at = f.locationOfAddress(n)
		}
		erase(f, x.Proto(), func(*fsmpb.DeliveryRecord) { f.notices().DropDelivery(x) })
	}
}

// inAddresses deletes the contact addresses of contracts and the operators' address, if they contain a name.
func (f *erasurePass) inAddresses() {
	for _, x := range f.ResponsibleTable.Rows.Values() {
		f.at = f.resolveLocation(trail.Location{Contract: x.Contract})
		_, record := x.Message(nil)
		erase(f, record, func(store.Message) { f.ResponsibleTable.Delete(&f.Checksum, x.Contract) })
	}
	f.at = new(trail.Location)
	m := store.Edit(f.Meta)
	erase(f, &fsmpb.Settings{OperatorAddress: &f.Meta.Settings.OperatorAddress}, func(*fsmpb.Settings) {
		m.Settings.OperatorAddress = ""
	})
	f.base().SetMeta(m)
}

// inVendorKeys erases the names of those who added or revoked a vendor key.
func (f *erasurePass) inVendorKeys() {
	f.at = new(trail.Location)
	for _, x := range f.AllVendors() {
		keys := slices.Clone(f.VendorKeysOf(x.ID))
		for i := range keys {
			k := &keys[i]
			record := &fsmpb.VendorKeyRecord{Name: k.Name, AddedBy: k.AddedBy, RevokedBy: k.RevokedBy}
			erase(f, record, func(r *fsmpb.VendorKeyRecord) { k.AddedBy, k.RevokedBy = r.AddedBy, r.RevokedBy })
		}
		f.contracts().SetVendorKeys(x.ID, keys)
	}
}

// inCustomers erases a name from the customers' addresses.
func (f *erasurePass) inCustomers() {
	for _, x := range f.CustomerTable.Rows.Values() {
		f.at = &trail.Location{Customer: x.Customer}
		erase(f, &fsmpb.CustomerRecord{Address: x.Address}, func(*fsmpb.CustomerRecord) {
			next := store.Clone(x.CustomerRecord)
			next.Address = ""
			f.contracts().SetCustomer(next)
		})
	}
	// The contact is the vendor's.
	f.at = new(trail.Location)
	for _, x := range f.CustomerTable.Rows.Values() {
		erase(f, &fsmpb.CustomerRecord{Contact: x.Contact}, func(*fsmpb.CustomerRecord) {
			next := store.Clone(x.CustomerRecord)
			next.Contact = ""
			f.contracts().SetCustomer(next)
		})
	}
}

// inOtherLogins erases the names from the borrows that they share with a machine's other logins.
func (f *erasurePass) inOtherLogins() {
	for _, l := range f.LeaseTable.Rows.Values() {
		// The record leaves out the others' names, because it is shown as the person's data.
		for _, name := range l.OtherLogins() {
			erase(f.enterPool(l.PoolID), &fsmpb.LeaseRecord{Id: l.ID, User: name}, func(*fsmpb.LeaseRecord) {
				f.seats().DropLogin(l.ID, name)
			})
		}
	}
}
