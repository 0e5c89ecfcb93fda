package fsm

import (
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// Forgetting a person erases their name from the state and the audit trail (rule R4). The ForgetPerson command must not
// contain the name itself, so it has these fields:
//
//   - Marks: hashes of the spellings of the name.
//   - Words: hashes of the names of the person's machines and tokens, which are erased from free text.
//   - Within: if set, it limits the erasure to one hosted customer.
//
// ForgottenTable keeps a record of each such command, under the number of the command's row in the audit trail.

const (
	// maxForgotten limits the records of people who were forgotten at an operator's request.
	maxForgotten = 100_000
	// maxMarks is the maximum length of both Marks and Words in one ForgetPerson.
	maxMarks = 256
	// formerMaxMarks is the bound before rules.ForgettingErasesWords.
	formerMaxMarks = 64
	// noRowsSearched makes an erasure search the audit trail from its beginning.
	noRowsSearched = 0
)

// forgetPerson erases a name from the state at once, and starts erasing it from the audit trail (rule R4).
func (s *State) forgetPerson(cmd *fsmpb.ForgetPerson) (fsmpb.Result, *fsmpb.Refusal) {
	if err := checkMarks(cmd, s.MarkLimit()); err != nil {
		return nil, refusals.BadInput(err)
	}
	person := &trail.Forgotten{ForgottenRecord: &fsmpb.ForgottenRecord{
		Row:    s.Counters.LastAuditRow + 1, // the audit row that this command will get
		Marks:  cmd.Marks,
		Words:  cmd.Words,
		Within: cmd.Within,
	}}
	if s.Command.GetCustomer() != "" {
		// The customer has sent the command, not an operator. Setting AskedMs marks the record as requested by the
		// customer (see RequestedBy), so that it counts against their quota.
		person.AskedMs = s.Now.WallMs
	}
	if refusal := s.forgetRefusal(person); refusal != nil {
		return nil, refusal
	}
	pass := &erasurePass{State: s, eraser: trail.NewEraser(person), onlyCustomer: cmd.Within.GetCustomer()}
	// Don't end a seat that is in use: it could then be issued twice.
	if leases, tickets := pass.heldSeats(); len(leases)+len(tickets) > 0 {
		return nil, refusals.New(refusals.PersonHasSeats,
			"leases", uint64(len(leases)), "tickets", uint64(len(tickets)))
	}
	pass.run()
	s.storeForgottenPerson(person)
	s.base().RunErasureAfterRow(noRowsSearched)
	records := uint64(len(pass.matchedRecords))
	result := &fsmpb.PersonForgotten{Records: records, Row: person.Row, Customer: pass.onlyCustomer}
	return &fsmpb.Outcome_Forgotten{Forgotten: result}, nil
}

// checkMarks checks the number and the size of a command's marks and words.
func checkMarks(cmd *fsmpb.ForgetPerson, limit int) error {
	const size = len(trail.Mark{})
	wrongSize := func(mark []byte) bool { return len(mark) != size }
	wrongCount := len(cmd.Marks) == 0 || len(cmd.Marks) > limit || len(cmd.Words) > limit
	if wrongCount || slices.ContainsFunc(cmd.Marks, wrongSize) || slices.ContainsFunc(cmd.Words, wrongSize) {
		return fmt.Errorf("marks: the list must have 1 to %d entries of %d bytes each", limit, size)
	}
	return nil
}

// forgetRefusal checks that the customer of a new record exists, and is within their quota of forgotten names.
func (s *State) forgetRefusal(person *trail.Forgotten) *fsmpb.Refusal {
	if person.Within == nil {
		return nil
	}
	customer := person.Within.Customer
	if customer == "" || len(s.CustomerContracts(customer)) == 0 {
		return refusals.BadInput(fmt.Errorf("customer: no contract has the customer %.80q", customer))
	}
	used := s.usedForgettingQuota(customer)
	needed := used + person.QuotaWeight()
	return s.contracts().CustomerQuotaRefusal("names forgotten in five weeks", used, needed, trail.MaxCustomerErasures)
}

// usedForgettingQuota counts the records that a customer has requested in the last trail.ErasureWindowMs. A record's
// weight is 1, or more if the record is large.
func (s *State) usedForgettingQuota(customer string) (used int) {
	for row, record := range s.ForgottenTable.Rows.Scan {
		if record.RequestedBy() != customer {
			continue
		}
		// The clock may have been set back since the request.
		askedMs := s.Meta.ClockSetbacks.CorrectedMs(row, record.AskedMs)
		ageMs := s.Now.WallMs - askedMs
		if ageMs < trail.ErasureWindowMs {
			used += record.QuotaWeight()
		}
	}
	return used
}

// storeForgottenPerson stores the record of a forgotten person. Each customer has a limit on such records, and the
// operators share another. Above the limit, the requester's oldest records are deleted.
func (s *State) storeForgottenPerson(person *trail.Forgotten) {
	s.ForgottenTable.Set(&s.Checksum, person.Row, person)
	byCustomer := person.RequestedBy() != ""
	if !byCustomer && s.ForgottenTable.Len() <= maxForgotten {
		return // even the whole table is within the operators' limit
	}
	room := maxForgotten
	if byCustomer {
		room = trail.MaxCustomerRecords
	}
	// Keep the requester's records from the newest backwards, until there is no room left.
	for _, record := range slices.Backward(s.ForgottenTable.Rows.Values()) {
		if record.RequestedBy() != person.RequestedBy() {
			continue
		}
		room -= record.QuotaWeight()
		if room < 0 {
			s.ForgottenTable.Delete(&s.Checksum, record.Row)
		}
	}
}

// repeatErasures erases from a restored backup the people who were forgotten after the backup's last
// row. s is the backup, and present is the state that it replaces.
func (s *State) repeatErasures(present *View, backupRow uint64) {
	store.ReplaceRows(&s.Checksum, s.ForgottenTable, present.ForgottenTable)
	store.ReplaceRows(&s.Checksum, s.BackupTable, present.BackupTable)
	pass := &erasurePass{State: s, eraser: s.Eraser(backupRow)}
	anybodyForgottenSince := pass.eraser.LastForgettingRow != 0
	if anybodyForgottenSince {
		pass.endSeats()
		pass.run()
		s.base().RunErasureAfterRow(noRowsSearched)
	}
}

// MarkLimit returns how many marks, and how many words, one ForgetPerson may have.
func (t *tables) MarkLimit() int {
	if !t.HasRule(rules.ForgettingErasesWords) {
		return formerMaxMarks
	}
	return maxMarks
}

// EarlierForgetCommand returns the ForgetPerson that an earlier request with this id sent, or nil. A retry must send
// the same marks (rule E1), but can't compute them again, because the person's records have been erased.
func (v *View) EarlierForgetCommand(actor, requestID string) *fsmpb.ForgetPerson {
	// An unknown request id gives row 0, which has no record.
	row, _ := v.RequestIndex.Get(trail.RequestKey(actor, requestID))
	if x, ok := v.ForgottenTable.Get(row); ok {
		return &fsmpb.ForgetPerson{Marks: x.Marks, Words: x.Words, Within: x.Within}
	}
	return nil
}
