package fsm

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
)

// erasurePass is one pass over the state that erases the names of forgotten people (rule R4). A name may be forgotten
// for one customer only, so each step sets location before it examines a record.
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
func (f *erasurePass) affectedPools() []*seats.Pool {
	if f.onlyCustomer != "" {
		return f.CustomerPools(f.onlyCustomer)
	}
	return f.PoolTable.Rows.Values()
}

// erase searches a record for the names. If it finds one, it adds the record to f.matchedRecords, and calls onFound
// with a copy in which placeholders replace the names. erase itself changes no table: onFound either stores the copy,
// or deletes the row or the field. To search only some fields of a row, callers pass a record with just those fields.
func erase[M proto.Message](f *erasurePass, record M, onFound func(M)) {
	if f.belongsToOtherCustomer() {
		return
	}
	erased := store.Clone(record)
	changed := f.eraser.EraseMessage(erased, f.location)
	if changed {
		f.matchedRecords = append(f.matchedRecords, store.Clone(record))
		onFound(erased)
	}
}

func (f *erasurePass) eraseInBackups() {
	f.location = new(trail.Location)
	for _, x := range f.BackupTable.Rows.Values() {
		erase(f, x.BackupRecord, func(r *fsmpb.BackupRecord) {
			f.BackupTable.Set(&f.Checksum, r.Row, &trail.TakenBackup{BackupRecord: r})
		})
	}
}

// eraseInTokens revokes the people's tokens, and erases the names from all tokens.
func (f *erasurePass) eraseInTokens() {
	for _, token := range f.RevokedTokenTable.Rows.Values() {
		f.location = f.locationOfToken(token)
		erase(f, token.Proto(), func(r *fsmpb.TokenRecord) {
			f.RevokedTokenTable.Set(&f.Checksum, token.ID, tokens.TokenFromProto(r))
		})
	}
	for _, token := range f.TokenTable.Rows.Values() {
		f.location = f.locationOfToken(token)
		erase(f, token.Proto(), func(r *fsmpb.TokenRecord) {
			if f.isForgotten(token.Scope.User) || f.isForgotten(token.Person) {
				f.tokens().RevokeUnchecked(tokens.TokenFromProto(r))
			} else {
				f.tokens().SetToken(tokens.TokenFromProto(r))
			}
		})
	}
}

func (f *erasurePass) eraseInNotices() {
	for _, x := range f.NoticeTable.Rows.Values() {
		f.location = f.locationOfAddress(x)
		erase(f, x.Proto(), func(r *fsmpb.NoticeRecord) {
			if f.isForgotten(x.Address) {
				r.Address = ""
			}
			f.NoticeTable.Set(&f.Checksum, x.ID, notices.NoticeFromProto(r))
		})
	}
}

// eraseInTokenReminders erases the names from the token names that notifications quote. This is a separate step
// because a token's name belongs to the token's customer, even if the reminder went to the vendor.
func (f *erasurePass) eraseInTokenReminders() {
	for _, x := range f.NoticeTable.Rows.Values() {
		token := f.TokenEvenIfRevoked(x.Token)
		if token != nil {
			f.location = f.locationOfToken(token)
			erase(f, &fsmpb.NoticeRecord{Id: x.ID, TokenName: x.TokenName}, func(r *fsmpb.NoticeRecord) {
				next := store.Edit(x)
				next.TokenName = r.TokenName
				f.NoticeTable.Set(&f.Checksum, x.ID, next)
			})
		}
	}
}

// eraseInDeliveries drops the deliveries of notifications that contain a name.
func (f *erasurePass) eraseInDeliveries() {
	for _, x := range f.DeliveryTable.Rows.Values() {
		f.location = new(trail.Location)
		if n, ok := f.NoticeTable.Get(x.Notice); ok {
			f.location = f.locationOfAddress(n)
		}
		erase(f, x.Proto(), func(*fsmpb.DeliveryRecord) { f.notices().DropDelivery(x) })
	}
}

// eraseInAddresses deletes the contact addresses of contracts and the operators' address, if they contain a name.
func (f *erasurePass) eraseInAddresses() {
	for _, x := range f.ContactTable.Rows.Values() {
		f.location = f.resolveLocation(trail.Location{Contract: x.Contract})
		_, record := x.Message(nil)
		erase(f, record, func(store.Message) { f.ContactTable.Delete(&f.Checksum, x.Contract) })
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

// eraseInCustomers erases a name from the customers' addresses.
func (f *erasurePass) eraseInCustomers() {
	for _, customer := range f.CustomerTable.Rows.Values() {
		f.location = &trail.Location{Customer: customer.Customer}
		erase(f, &fsmpb.CustomerRecord{Address: customer.Address}, func(*fsmpb.CustomerRecord) {
			next := store.Clone(customer.CustomerRecord)
			next.Address = ""
			f.contracts().SetCustomer(next)
		})
	}
	// Contact is the vendor's address for a suspended customer, so it belongs to no customer.
	f.location = new(trail.Location)
	for _, customer := range f.CustomerTable.Rows.Values() {
		erase(f, &fsmpb.CustomerRecord{Contact: customer.Contact}, func(*fsmpb.CustomerRecord) {
			next := store.Clone(customer.CustomerRecord)
			next.Contact = ""
			f.contracts().SetCustomer(next)
		})
	}
}
