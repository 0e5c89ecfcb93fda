package fsm

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/queue"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/fsm/usage"
)

// erasurePass is one pass over the state that erases the names of forgotten people (rule R4). Ann may be forgotten for
// one customer only, and another customer's Ann must stay. So each step sets location before it examines a record.
type erasurePass struct {
	*State
	eraser *trail.Eraser
	// location identifies the customer who owns the current record. It is empty for a record of the cluster itself.
	location *trail.Location
	// onlyCustomer, if set, is the customer to whom all the names belong.
	onlyCustomer string
	// matchedRecords holds copies of the records that contained a name. To show a person's data, licet runs the pass on
	// a copy of the state and returns these records.
	matchedRecords []proto.Message
	// revoked lists the tokens that the pass has revoked. refusal is set if it had to keep one.
	revoked []uint64
	refusal *fsmpb.Refusal
}

// run erases the names from all tables except the audit trail. Don't reorder the steps: eraseInAccountProfile builds
// ids from len(f.matchedRecords), and every build must arrive at the same state.
func (f *erasurePass) run() {
	f.eraseInAccounts()
	f.eraseInStagedLists()
	f.eraseInPools()
	f.eraseInSeatDetails()
	f.eraseInOtherLogins()
	f.eraseInGroups()
	f.eraseInEndings()
	f.eraseInTokens()
	f.eraseInCustomers()
	f.eraseInNotices()
	f.eraseInTokenReminders()
	f.eraseInDeliveries()
	f.eraseInAddresses()
	f.eraseInVendorKeys()
	f.eraseInInstances()
	f.eraseInRequests()
	f.eraseInBackups()
	f.eraseInDenials()
	f.eraseInBlocks()
	f.eraseInSignIns()
	f.eraseInHandChanges()
	f.eraseInRenames()
	f.eraseInUses()
}

// isForgotten reports whether a name in the current record is one of those to erase.
func (f *erasurePass) isForgotten(name string) bool {
	return f.eraser.RowThatForgot(name, f.location) != 0 // 0 means never
}

func (f *erasurePass) setLocationToPool(pool uint64) {
	f.location = f.resolveLocation(trail.Location{Contract: f.PoolByID(pool).Contract})
}

// belongsToOtherCustomer reports whether the current record is another customer's, so that it needn't be searched.
func (f *erasurePass) belongsToOtherCustomer() bool {
	return f.onlyCustomer != "" && f.location.Customer != "" && f.location.Customer != f.onlyCustomer
}

// affectedPools returns the pools that the pass can affect.
func (f *erasurePass) affectedPools() []*pools.Pool {
	if f.onlyCustomer != "" {
		return f.CustomerPools(f.onlyCustomer)
	}
	return f.PoolTable().Values()
}

// erase searches a record for the names. If it finds one, it adds the record to f.matchedRecords, and calls onFound
// with a copy in which placeholders replace the names. erase itself changes no table: onFound either stores the copy,
// or deletes the row or the field. To search only some fields of a row, callers pass a record with just those fields.
func erase[M proto.Message](f *erasurePass, record M, onFound func(M)) {
	if f.belongsToOtherCustomer() {
		return
	}
	if erased := store.Clone(record); f.eraser.EraseMessage(erased, f.location) {
		f.matchedRecords = append(f.matchedRecords, store.Clone(record))
		onFound(erased)
	}
}

func (f *erasurePass) eraseInBackups() {
	f.location = new(trail.Location)
	for _, x := range f.BackupTable.Values() {
		erase(f, x.BackupRecord, func(r *fsmpb.BackupRecord) {
			f.SetRow(&f.BackupTable, r.Row, &trail.TakenBackup{BackupRecord: r})
		})
	}
}

// eraseInTokens revokes the people's tokens, and erases the names from all tokens.
func (f *erasurePass) eraseInTokens() {
	for _, token := range f.RevokedTokenTable.Values() {
		f.location = f.locationOfToken(token)
		erase(f, token.Proto(), func(r *fsmpb.TokenRecord) {
			f.SetRow(&f.RevokedTokenTable, token.ID, tokens.TokenFromProto(r))
		})
	}
	for _, token := range f.TokenTable.Values() {
		f.location = f.locationOfToken(token)
		erase(f, token.Proto(), func(r *fsmpb.TokenRecord) {
			erased := tokens.TokenFromProto(r)
			switch {
			case f.isForgotten(token.Scope.User) || f.isForgotten(token.Person):
				f.tokens().RevokeUnchecked(erased)
			case f.HasRule(rules.ErasuresRevokeTokens) && isNamedAfterPerson(token, erased):
				f.tokens().SetToken(erased)
				if _, refusal := f.tokens().RevokeToken(&fsmpb.RevokeToken{Token: token.ID}); refusal != nil {
					f.refusal = refusal
					return
				}
			default:
				f.tokens().SetToken(erased)
				return
			}
			if f.HasRule(rules.ErasuresRevokeTokens) {
				addIfRoom(&f.revoked, token.ID)
			}
		})
	}
}

// isNamedAfterPerson reports whether an administrator's or auditor's token belongs to one of the people by its name.
func isNamedAfterPerson(token, erased *tokens.Token) bool {
	return tokens.CheckPersonRole(token.Role) == nil && token.Person == "" && token.Scope.User == "" &&
		erased.Name != token.Name
}

func (f *erasurePass) eraseInNotices() {
	for _, x := range f.NoticeTable.Values() {
		f.location = f.locationOfAddress(x)
		erase(f, x.Proto(), func(r *fsmpb.NoticeRecord) {
			if f.isForgotten(x.Address) {
				r.Address = ""
			}
			f.SetRow(&f.NoticeTable, x.ID, notices.NoticeFromProto(r))
		})
	}
}

// eraseInTokenReminders erases the names from the token names that notifications quote. This is a separate step
// because a token's name belongs to the token's customer, even if the reminder went to the vendor.
func (f *erasurePass) eraseInTokenReminders() {
	for _, x := range f.NoticeTable.Values() {
		if token := f.TokenEvenIfRevoked(x.Token); token != nil {
			f.location = f.locationOfToken(token)
			erase(f, &fsmpb.NoticeRecord{Id: x.ID, TokenName: x.TokenName}, func(r *fsmpb.NoticeRecord) {
				next := store.Edit(x)
				next.TokenName = r.TokenName
				f.SetRow(&f.NoticeTable, x.ID, next)
			})
		}
	}
}

// eraseInDeliveries drops the deliveries of notifications that contain a name.
func (f *erasurePass) eraseInDeliveries() {
	for _, x := range f.DeliveryTable.Values() {
		f.location = new(trail.Location)
		if n, ok := f.NoticeTable.Get(x.Notice); ok {
			f.location = f.locationOfAddress(n)
		}
		erase(f, x.Proto(), func(*fsmpb.DeliveryRecord) { f.notices().DropDelivery(x) })
	}
}

// eraseInAddresses deletes the contact addresses of contracts and the operators' address, if they contain a name.
func (f *erasurePass) eraseInAddresses() {
	for _, x := range f.ContactTable.Values() {
		f.location = f.resolveLocation(trail.Location{Contract: x.Contract})
		record := x.Message(nil)
		erase(f, record, func(store.Message) { f.DeleteRow(&f.ContactTable, x.Contract) })
	}
	f.location = new(trail.Location)
	m := store.Edit(f.Meta)
	erase(f, &fsmpb.Settings{OperatorAddress: &f.Meta.Settings.OperatorAddress}, func(*fsmpb.Settings) {
		m.Settings.OperatorAddress = ""
	})
	f.base().SetMeta(m)
}

// eraseInVendorKeys erases the names of those who added or revoked a vendor key.
func (f *erasurePass) eraseInVendorKeys() {
	f.location = new(trail.Location)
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

func (f *erasurePass) eraseInCustomers() {
	for _, customer := range f.CustomerTable.Values() {
		f.location = &trail.Location{Customer: customer.Customer}
		erase(f, &fsmpb.CustomerRecord{Address: customer.Address}, func(*fsmpb.CustomerRecord) {
			next := store.Clone(customer.CustomerRecord)
			next.Address = ""
			f.contracts().SetCustomer(next)
		})
	}
	// Contact is the vendor's address for a suspended customer, so it belongs to no customer.
	f.location = new(trail.Location)
	for _, customer := range f.CustomerTable.Values() {
		erase(f, &fsmpb.CustomerRecord{Contact: customer.Contact}, func(*fsmpb.CustomerRecord) {
			next := store.Clone(customer.CustomerRecord)
			next.Contact = ""
			f.contracts().SetCustomer(next)
		})
	}
}

// eraseInAccounts deletes the people's accounts, and erases the names from other accounts.
func (f *erasurePass) eraseInAccounts() {
	for _, account := range f.AccountTable.Values() {
		f.location = f.resolveLocation(trail.Location{Serial: account.Serial})
		switch {
		case f.belongsToOtherCustomer():
			continue
		case f.isForgotten(account.Name):
			f.matchedRecords = append(f.matchedRecords, store.Clone(account.Proto()))
			f.accounts().EraseAccount(account)
		case account.Profile != nil || account.FixedDirectoryID != "" || len(account.FormerNames) > 0:
			f.eraseInAccountProfile(account)
		}
	}
}

// eraseInAccountProfile erases the names from the profile of somebody else's account, and from its FixedDirectoryID.
// Only a renamed account has a FixedDirectoryID, which encodes its former name.
func (f *erasurePass) eraseInAccountProfile(account *accounts.Account) {
	erase(f, account.Proto(), func(r *fsmpb.AccountRecord) {
		next := store.Edit(account)
		next.Profile = r.Profile
		next.FormerNames = slices.DeleteFunc(r.FormerNames, func(name string) bool { return name == base.ErasedName })
		if r.Id != account.FixedDirectoryID {
			// The former name is one of those to erase. Make up a unique id from the erasure's audit row and a running
			// number. No normal id contains a dot.
			next.FixedDirectoryID = fmt.Sprintf("%d.%d", f.eraser.LastForgettingRow, len(f.matchedRecords))
		}
		f.accounts().DropAccount(account)
		f.accounts().SetAccount(next)
	})
}

// eraseInStagedLists deletes the user lists that have one of the people, and that were uploaded but not yet applied.
func (f *erasurePass) eraseInStagedLists() {
	for _, part := range f.StageTable.Values() {
		f.location = f.resolveLocation(trail.Location{Serial: part.Serial})
		i := slices.IndexFunc(part.Accounts, func(a *fsmpb.ListedAccount) bool { return f.isForgotten(a.Name) })
		if i >= 0 {
			f.matchedRecords = append(f.matchedRecords, store.Clone(part.Accounts[i]))
			f.accounts().DropStaging(part.StagingKey())
		}
	}
}

// eraseInBlocks keeps the hashes of the names, so that the people stay blocked (rule R7).
func (f *erasurePass) eraseInBlocks() {
	for _, x := range f.BlockTable.Values() {
		f.location = &trail.Location{Customer: x.Customer}
		erase(f, x.BlockRecord, f.accounts().SetBlock)
	}
}

// eraseInRenames leaves placeholders, which say that the former names were an erased person's (rule R10).
func (f *erasurePass) eraseInRenames() {
	for _, x := range f.RenameTable.Values() {
		f.location = &trail.Location{Customer: x.Customer}
		erase(f, x.RenameRecord, f.accounts().SetRename)
	}
}

func (f *erasurePass) eraseInInstances() {
	for _, x := range f.InstanceTable.Values() {
		f.location = f.resolveLocation(trail.Location{Contract: x.Contract})
		erase(f, &fsmpb.InstanceRecord{Serial: x.Serial, Name: x.Name, Note: x.Note}, func(r *fsmpb.InstanceRecord) {
			next := store.Edit(x)
			next.Note = r.Note
			f.SetRow(&f.InstanceTable, x.Serial, next)
		})
	}
}

func (f *erasurePass) eraseInRequests() {
	for _, x := range f.RequestTable.Values() {
		f.location = f.resolveLocation(trail.Location{Contract: x.Contract})
		erase(f, x.Proto(), func(r *fsmpb.LicenseRequestRecord) {
			f.accounts().SetLicenseRequest(accounts.LicenseRequestFromProto(r))
		})
	}
}

// countSeats counts the leases and tickets that prevent an erasure. Besides the people's own, these are the running
// ones that only their sign-in ties to them, because a later block could no longer find those.
func (f *erasurePass) countSeats() (leases, tickets uint64) {
	for _, l := range f.LeaseTable().Values() {
		f.setLocationToPool(l.PoolID)
		mayRenew := !l.Borrow && !l.Lingering && !f.LeaseHasEnded(l)
		if f.isForgotten(l.User) || (mayRenew && l.SignIn() != "" && f.isForgotten(l.SignIn())) {
			leases++
		}
	}
	for _, t := range f.TicketTable().Values() {
		f.setLocationToPool(t.PoolID)
		if f.isForgotten(t.Ask.User) || (t.Ask.SignIn != "" && f.isForgotten(t.Ask.SignIn)) {
			tickets++
		}
	}
	return leases, tickets
}

// endSeats ends the leases and tickets of the people to forget.
func (f *erasurePass) endSeats() {
	list := slices.DeleteFunc(f.LeaseTable().Values(), func(l *leases.Lease) bool {
		f.setLocationToPool(l.PoolID)
		return !f.isForgotten(l.User)
	})
	tickets := slices.DeleteFunc(f.TicketTable().Values(), func(t *queue.Ticket) bool {
		f.setLocationToPool(t.PoolID)
		return !f.isForgotten(t.Ask.User)
	})
	for _, old := range tickets {
		// Look the ticket up again: dropping an earlier ticket may have given it an offer.
		if t, ok := f.TicketTable().Get(old.ID); ok {
			f.matchedRecords = append(f.matchedRecords, store.Clone(f.TicketStatus(t).Ticket))
			f.seats().DropTicket(f.PoolByID(t.PoolID), t, leases.CauseRevoked)
		}
	}
	for _, l := range list {
		record := store.Clone(l.Record(new(fsmpb.LeaseRecord)))
		f.setLocationToPool(l.PoolID)
		if !f.isForgotten(record.SignIn) {
			record.SignIn = "" // it is somebody else's
		}
		f.matchedRecords = append(f.matchedRecords, record)
		// End the lease as checked in. Otherwise, in a pool that monitors another license server, licet would assume
		// that the program still runs there, and keep its seats in a new lease with the same name.
		f.seats().EndLease(l, leases.CauseReturned, leases.ByHolder)
	}
}

// eraseInPools replaces names in pool definitions with placeholders. Deleting them could empty an
// include list, which would admit everybody. Reservations for the people end.
func (f *erasurePass) eraseInPools() {
	for _, p := range f.PoolTable().Values() {
		f.location = f.resolveLocation(trail.Location{Contract: p.Contract})
		erase(f, p.Pool, func(spec *fsmpb.Pool) {
			normaliseErasedUserLists(spec)
			next := store.Edit(p)
			next.Pool = spec
			next.Revision = f.Counters.LastAuditRow + 1 // the audit row of the current command
			if f.HasRule(rules.ForgettingRenamesRules) {
				f.seats().ReplacePool(p, next) // seats are counted under the names of reservations and limits
			} else {
				f.seats().MarkContractsChanged(p.Contracts()...)
				f.pools().StoreErasedPool(next)
			}
			if f.HasRule(rules.LeaversLoseReservations) {
				f.freeReservations(next, base.IsErased)
			}
		})
		erase(f, &fsmpb.PoolRecord{Maintenance: p.Maintenance}, func(r *fsmpb.PoolRecord) {
			next := store.Edit(f.PoolDefinition(p.Name))
			next.Maintenance = r.Maintenance
			f.seats().SetPool(next)
		})
	}
}

// normaliseErasedUserLists sorts a pool's lists of users again and removes duplicates, after placeholders have
// replaced some names.
func normaliseErasedUserLists(spec *fsmpb.Pool) {
	normalise := func(r *fsmpb.Restriction) {
		if r != nil {
			r.IncludeEmails = groups.NormaliseList(r.IncludeEmails)
			r.ExcludeEmails = groups.NormaliseList(r.ExcludeEmails)
			r.IncludeUsers = groups.NormaliseList(r.IncludeUsers)
			r.ExcludeUsers = groups.NormaliseList(r.ExcludeUsers)
		}
	}
	normalise(spec.Restriction)
	for _, x := range spec.Limits {
		x.Users = groups.NormaliseList(x.Users)
	}
	for _, x := range spec.Guests {
		x.Users = groups.NormaliseList(x.Users)
	}
	for _, x := range spec.Products {
		normalise(x.Restriction)
		normalise(x.BorrowRestriction)
		for _, r := range x.Reservations {
			r.Users = groups.NormaliseList(r.Users)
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
	f.eraseInLeaseDetails(func(text string) bool { return eraseText(text) != text })
	f.eraseInTicketDetails(eraseText)
}

// eraseInLeaseDetails erases the names from the cost centres, jobs and groups of leases.
func (f *erasurePass) eraseInLeaseDetails(hasName func(string) bool) {
	isForgottenGroup := func(g string) bool { return f.eraser.IsForgottenWord(g, f.location) }
	for _, l := range f.LeaseTable().Values() {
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
			next := store.Edit(l)
			next.EditDetails(func(x *leases.LeaseDetails) {
				x.CostCentre = r.CostCentre
				x.Job = r.Job
				x.Groups = r.Groups
			})
			f.seats().PutLease(l, next)
		})
	}
}

// eraseInTicketDetails erases the names from the cost centres and jobs of tickets. A ticket keeps its groups, because
// they decide which seats it waits for.
func (f *erasurePass) eraseInTicketDetails(eraseText func(string) string) {
	for _, t := range f.TicketTable().Values() {
		f.setLocationToPool(t.PoolID)
		centre, job := t.Ask.CostCentre, t.Ask.Job
		if eraseText(centre) != centre || eraseText(job) != job {
			record := &fsmpb.TicketRecord{Id: t.ID, Ask: &fsmpb.Checkout{CostCentre: centre, Job: job}}
			f.matchedRecords = append(f.matchedRecords, record)
			next := store.Edit(t)
			next.Ask = store.Clone(t.Ask)
			next.Ask.CostCentre = eraseText(centre)
			next.Ask.Job = eraseText(job)
			f.seats().PutTicket(t, next)
		}
	}
}

// eraseInGroups takes forgotten people out of all groups (rule R4).
func (f *erasurePass) eraseInGroups() {
	for _, g := range f.GroupTable.Values() {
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
		found := &fsmpb.GroupRecord{Name: g.Name, Customer: g.Customer, Members: removed.Members(groups.MaxMembers)}
		f.matchedRecords = append(f.matchedRecords, found)
		wide := f.WideAfter(g.Wide(), g.Who().Users, kept.Users)
		next := &fsmpb.GroupRecord{
			Name: g.Name, Customer: g.Customer, Members: kept.Members(groups.MaxMembers), Synced: g.Synced,
			ExactNames: wide.Limited, WideNames: wide.Hashes,
		}
		f.groups().SetGroup(next)
	}
	// Erasing ann@example.com from a group or a pool also affects the leases and tickets of the login "ann", which
	// matched that address. So match them with the pools' rules again.
	if f.HasRule(rules.PoolsKnowWhoAsks) && len(f.matchedRecords) > 0 {
		f.seats().RematchGroups(f.affectedPools(), new(fsmpb.PoolChanged))
	}
}

// eraseInDenials deletes the entries of the list of denials that contain a name.
func (f *erasurePass) eraseInDenials() {
	f.usage().DropDenials(func(d *usage.Denial) (found bool) {
		f.location = &trail.Location{Customer: d.Customer}
		erase(f, d.DenialRecord, func(*fsmpb.DenialRecord) { found = true })
		return found
	})
}

// eraseInEndings erases the names from the reasons that were given for revoking leases.
func (f *erasurePass) eraseInEndings() {
	for _, x := range f.EndingTable.Values() {
		if x.Reason != "" {
			f.location = &trail.Location{Lease: x.Lease}
			erase(f, &fsmpb.EndingRecord{Lease: x.Lease, Reason: x.Reason}, func(r *fsmpb.EndingRecord) {
				// Only the reason was searched, so complete the record before storing it.
				r.Holder = x.Holder
				r.EndedMs = x.EndedMs
				r.Customer = x.Customer
				f.leases().SetEnding(r)
			})
		}
	}
}

// eraseInOtherLogins erases the names from other people's borrows, which list the further logins on their machine.
func (f *erasurePass) eraseInOtherLogins() {
	for _, l := range f.LeaseTable().Values() {
		// Search each login in a record of its own. The record is shown as the person's data, so it must not contain
		// the other logins.
		for _, name := range l.OtherLogins() {
			f.setLocationToPool(l.PoolID)
			erase(f, &fsmpb.LeaseRecord{Id: l.ID, User: name}, func(*fsmpb.LeaseRecord) {
				l = f.seats().PutLease(l, l.WithoutLogin(name))
			})
		}
	}
}

// eraseInSignIns erases the names from the leases and tickets that the people obtained under another user name.
func (f *erasurePass) eraseInSignIns() {
	for _, l := range f.LeaseTable().Values() {
		if l.SignIn() == "" {
			continue
		}
		f.setLocationToPool(l.PoolID)
		record := &fsmpb.LeaseRecord{Id: l.ID, Pool: l.Pool, Product: l.Product, SignIn: l.SignIn()}
		erase(f, record, func(*fsmpb.LeaseRecord) {
			next := store.Edit(l)
			next.SetSignIn("")
			f.seats().PutLease(l, next)
		})
	}
	for _, t := range f.TicketTable().Values() {
		if t.Ask.SignIn == "" {
			continue
		}
		f.setLocationToPool(t.PoolID)
		ask := &fsmpb.Checkout{Pool: t.Ask.Pool, Product: t.Ask.Product, SignIn: t.Ask.SignIn}
		erase(f, &fsmpb.TicketRecord{Id: t.ID, Ask: ask}, func(*fsmpb.TicketRecord) {
			next := store.Edit(t)
			next.Ask = store.Clone(t.Ask)
			next.Ask.SignIn = ""
			f.seats().PutTicket(t, next)
		})
	}
}
