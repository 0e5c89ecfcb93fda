package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
)

const (
	// MaxForgotten is of how many forgotten people the state keeps the marks.
	MaxForgotten = 100_000
	maxMarks     = 64
)

// forgotten is a person whose name was erased, immutable.
type forgotten struct {
	*fsmpb.ForgottenRecord
	hashed
}

func (x *forgotten) message(*encoder) (recordKind, message) { return 103, x.ForgottenRecord }

// Eraser erases the people who were forgotten after a row.
func (v *View) Eraser(after uint64) *Eraser { return v.eraser(after) }

func (t *tables) eraser(after uint64) *Eraser {
	return newEraser(rowsAfter(t.forgotten, after, MaxForgotten)...)
}

// forgetPerson takes a name out of the state at once, and has the audit trail follow (rule R4).
func (s *State) forgetPerson(o *fsmpb.Outcome, cmd *fsmpb.ForgetPerson) {
	if n := len(cmd.Marks); n == 0 || n > maxMarks || slices.ContainsFunc(cmd.Marks, func(m []byte) bool { return len(m) != len(mark{}) }) {
		o.Refusal = invalid(fmt.Errorf("marks: 1 to %d of %d bytes each are wanted", maxMarks, len(mark{})))
		return
	}
	person := &forgotten{ForgottenRecord: &fsmpb.ForgottenRecord{Row: s.counters.lastWrite + 1, Marks: cmd.Marks}}
	f := &forgetting{State: s, names: newEraser(person)}
	// To end a seat that is in use would let it be issued twice.
	if leases, tickets := f.seats(); len(leases)+len(tickets) > 0 {
		o.Refusal = refuse(PersonHasSeats, "leases", uint64(len(leases)), "tickets", uint64(len(tickets)))
		return
	}
	f.run()
	makeRoom(&s.digest, s.forgotten, MaxForgotten)
	s.forgotten.set(&s.digest, person.Row, person)
	s.beginErasure(0)
	o.Result = &fsmpb.Outcome_Forgotten{Forgotten: &fsmpb.PersonForgotten{Records: uint64(len(f.found)), Row: person.Row}}
}

// About returns the records of the state that name a person: those that forgetting would touch. They are copies.
func (v *View) About(person *Eraser) []proto.Message {
	f := &forgetting{State: v.Fork(), names: person}
	f.endSeats()
	f.run()
	return f.found
}

// OtherNames are the further logins and addresses in the accounts that have a name, sorted. An address that several
// accounts of an instance share is nobody's own.
func (v *View) OtherNames(spellings []string) (others []string) {
	for _, i := range v.instances.rows.Values() {
		for _, name := range spellings {
			named, _ := v.accounts.get(accountKey(i.Serial, name))
			if a := cmp.Or(named, v.onlyOneWith(i.Serial, name)); a != nil {
				others = append(others, lower(a.Name))
				for _, email := range a.Profile.GetEmails() {
					if v.onlyOneWith(i.Serial, email.Value) == a {
						others = append(others, lower(email.Value))
					}
				}
			}
		}
	}
	slices.Sort(others)
	return slices.DeleteFunc(slices.Compact(others), func(name string) bool { return slices.Contains(spellings, name) })
}

func (v *View) onlyOneWith(serial uint64, email string) (only *Account) {
	for a := range v.FindAccounts(serial, WithEmail, email, 0) {
		if only != nil {
			return nil
		}
		only = a
	}
	return only
}

// forgetAgain keeps a restored backup from bringing back the people who were forgotten after its last row.
func (s *State) forgetAgain(present *View, after uint64) {
	replaceRows(&s.digest, s.forgotten, present.forgotten)
	replaceRows(&s.digest, s.backups, present.backups)
	if f := (&forgetting{State: s, names: s.eraser(after)}); f.names.last != 0 {
		f.endSeats()
		f.run()
		s.beginErasure(0)
	}
}

// forgetting is one pass through the state.
type forgetting struct {
	*State
	names *Eraser
	// found are copies of the records that named somebody.
	found []proto.Message
}

func (f *forgetting) is(name string) bool { return f.names.forgot(name) != 0 }

// erase calls put with a copy of a record without the names, if it has one.
func erase[M proto.Message](f *forgetting, record M, put func(M)) {
	if next := clone(record); f.names.Message(next, 0) {
		f.found = append(f.found, clone(record))
		put(next)
	}
}

func (f *forgetting) seats() (leases []*Lease, tickets []*Ticket) {
	return slices.DeleteFunc(f.leases.rows.Values(), func(l *Lease) bool { return !f.is(l.User) }),
		slices.DeleteFunc(f.tickets.rows.Values(), func(t *Ticket) bool { return !f.is(t.Ask.User) })
}

func (f *forgetting) endSeats() {
	leases, tickets := f.seats()
	for _, was := range tickets {
		// The end of one ticket can bring the next one an offer.
		if t, ok := f.tickets.get(was.ID); ok {
			f.found = append(f.found, clone(f.ticketStatus(t).Ticket))
			f.dropTicket(f.poolNumbered(t.pool), t)
		}
	}
	for _, l := range leases {
		f.found = append(f.found, clone(l.record(new(fsmpb.LeaseRecord))))
		f.endLease(l)
	}
}

func (f *forgetting) run() {
	f.inAccounts()
	f.inPools()
	f.inTokens()
	f.inAddresses()
	for _, x := range f.instances.rows.Values() {
		erase(f, &fsmpb.InstanceRecord{Serial: x.Serial, Name: x.Name, Note: x.Note}, func(r *fsmpb.InstanceRecord) {
			next := edit(x)
			next.Note = r.Note
			f.instances.set(&f.digest, x.Serial, next)
		})
	}
	for _, x := range f.requests.rows.Values() {
		erase(f, x.proto(), func(r *fsmpb.LicenseRequestRecord) { f.putRequest(LicenseRequestFromProto(r)) })
	}
	for _, x := range f.backups.rows.Values() {
		erase(f, x.BackupRecord, func(r *fsmpb.BackupRecord) { f.backups.set(&f.digest, r.Row, &takenBackup{BackupRecord: r}) })
	}
}

func (f *forgetting) inAccounts() {
	for _, a := range f.accounts.rows.Values() {
		switch {
		case f.is(a.Name):
			f.found = append(f.found, clone(a.proto()))
			f.dropAccount(a)
			if i, ok := f.instances.get(a.Serial); ok {
				f.dropCounts(i, countsOf(a))
				f.freed(i, a.Area)
			}
		case a.Profile != nil || a.fixedID != "":
			erase(f, a.proto(), func(r *fsmpb.AccountRecord) {
				next := edit(a)
				if next.Profile = r.Profile; r.Id != a.fixedID {
					// The id was made of a former name. No other id has a dot.
					next.fixedID = fmt.Sprintf("%d.%d", f.names.last, len(f.found))
				}
				f.dropAccount(a)
				f.setAccount(next)
			})
		}
	}
	for _, x := range f.stages.rows.Values() {
		if i := slices.IndexFunc(x.Accounts, func(a *fsmpb.ListedAccount) bool { return f.is(a.Name) }); i >= 0 {
			f.found = append(f.found, clone(x.Accounts[i]))
			f.dropStaging(x.staging())
		}
	}
}

// inPools leaves a placeholder in lists: an empty list of who is included would let everybody in.
func (f *forgetting) inPools() {
	order := func(r *fsmpb.Restriction) {
		if r != nil {
			r.IncludeEmails, r.ExcludeEmails = normalList(r.IncludeEmails), normalList(r.ExcludeEmails)
		}
	}
	for _, p := range f.pools.rows.Values() {
		erase(f, p.Pool, func(spec *fsmpb.Pool) {
			order(spec.Restriction)
			for _, x := range spec.Products {
				order(x.Restriction)
				for _, r := range x.Reservations {
					r.Users = normalList(r.Users)
				}
			}
			next := edit(p)
			next.Pool, next.Revision = spec, f.counters.lastWrite+1
			f.setPool(next)
		})
	}
}

func (f *forgetting) inTokens() {
	for _, x := range f.revoked.rows.Values() {
		erase(f, x.proto(), func(r *fsmpb.TokenRecord) { f.revoked.set(&f.digest, x.ID, TokenFromProto(r)) })
	}
	for _, x := range f.tokens.rows.Values() {
		erase(f, x.proto(), func(r *fsmpb.TokenRecord) {
			if f.is(x.Scope.User) {
				f.dropToken(TokenFromProto(r))
			} else {
				f.setToken(TokenFromProto(r))
			}
		})
	}
}

func (f *forgetting) inAddresses() {
	for _, x := range f.notices.rows.Values() {
		erase(f, x.proto(), func(r *fsmpb.NoticeRecord) {
			if f.is(x.Address) {
				r.Address = ""
			}
			f.notices.set(&f.digest, x.ID, NoticeFromProto(r))
		})
	}
	for _, x := range f.deliveries.rows.Values() {
		erase(f, x.proto(), func(*fsmpb.DeliveryRecord) { f.dropDelivery(x) })
	}
	for _, x := range f.responsibles.rows.Values() {
		_, record := x.message(nil)
		erase(f, record, func(message) { f.responsibles.delete(&f.digest, x.Contract) })
	}
	m := edit(f.meta)
	erase(f, &fsmpb.Settings{OperatorAddress: &f.meta.Settings.OperatorAddress}, func(*fsmpb.Settings) { m.Settings.OperatorAddress = "" })
	m.VendorKeys = slices.Clone(m.VendorKeys)
	for i := range m.VendorKeys {
		k := &m.VendorKeys[i]
		erase(f, &fsmpb.VendorKeyRecord{Name: k.Name, AddedBy: k.AddedBy, RevokedBy: k.RevokedBy}, func(r *fsmpb.VendorKeyRecord) { k.AddedBy, k.RevokedBy = r.AddedBy, r.RevokedBy })
	}
	f.setMeta(m)
}
