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

const (
	// maxForgotten is the maximum number of forgotten people whose marks the state keeps for operators.
	maxForgotten = 100_000
	// maxMarks bounds the marks of one ForgetPerson, and its words.
	maxMarks = 256
	// formerMaxMarks is the bound before rules.ForgettingErasesWords.
	formerMaxMarks = 64
)

// forgetPerson erases a name from the state at once, and starts erasing it from the audit trail
// (rule R4).
func (s *State) forgetPerson(cmd *fsmpb.ForgetPerson) (fsmpb.Result, *fsmpb.Refusal) {
	if err := checkMarks(cmd, s.MostMarks()); err != nil {
		return nil, refusals.BadInput(err)
	}
	person := &trail.Forgotten{ForgottenRecord: &fsmpb.ForgottenRecord{
		Row:    s.Counters.LastWrite + 1,
		Marks:  cmd.Marks,
		Words:  cmd.Words,
		Within: cmd.Within,
	}}
	if s.Command.GetCustomer() != "" {
		person.AskedMs = s.Now.WallMs
	}
	if refusal := s.forgetRefusal(person); refusal != nil {
		return nil, refusal
	}
	f := &erasurePass{State: s, names: trail.NewEraser(person), onlyCustomer: cmd.Within.GetCustomer()}
	// Don't end a seat that is in use: it could then be issued twice.
	if leases, tickets := f.heldSeats(); len(leases)+len(tickets) > 0 {
		return nil, refusals.New(refusals.PersonHasSeats,
			"leases", uint64(len(leases)), "tickets", uint64(len(tickets)))
	}
	f.run()
	s.keepForgotten(person)
	s.base().BeginErasure(0)
	done := &fsmpb.PersonForgotten{Records: uint64(len(f.found)), Row: person.Row, Customer: f.onlyCustomer}
	return &fsmpb.Outcome_Forgotten{Forgotten: done}, nil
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
func (s *State) forgetRefusal(next *trail.Forgotten) *fsmpb.Refusal {
	if next.Within == nil {
		return nil
	}
	customer := next.Within.Customer
	if customer == "" || len(s.CustomerContracts(customer)) == 0 {
		return refusals.BadInput(fmt.Errorf("customer: no contract has the customer %.80q", customer))
	}
	used := 0
	for row, x := range s.ForgottenTable.Rows.Scan {
		if x.RequestedBy() != customer {
			continue
		}
		ageMs := s.Now.WallMs - s.Meta.ClockSetbacks.CorrectedMs(row, x.AskedMs)
		if ageMs < trail.ForgetsWithinMs {
			used += x.QuotaWeight()
		}
	}
	asked := used + next.QuotaWeight()
	return s.contracts().CustomerQuotaRefusal("names forgotten in five weeks", used, asked, trail.CustomerForgets)
}

// keepForgotten stores a record. If the customer or the operators who asked have no room left, it deletes their
// oldest records.
func (s *State) keepForgotten(next *trail.Forgotten) {
	s.ForgottenTable.Set(&s.Checksum, next.Row, next)
	room := maxForgotten
	if next.RequestedBy() != "" {
		room = trail.CustomerForgotten
	} else if s.ForgottenTable.Len() <= room {
		return
	}
	for _, x := range slices.Backward(s.ForgottenTable.Rows.Values()) {
		if x.RequestedBy() != next.RequestedBy() {
			continue
		}
		room -= x.QuotaWeight()
		if room < 0 {
			s.ForgottenTable.Delete(&s.Checksum, x.Row)
		}
	}
}

// forgetAgain erases from a restored backup the people who were forgotten after the backup's last
// row.
func (s *State) forgetAgain(present *View, after uint64) {
	store.ReplaceRows(&s.Checksum, s.ForgottenTable, present.ForgottenTable)
	store.ReplaceRows(&s.Checksum, s.BackupTable, present.BackupTable)
	f := &erasurePass{State: s, names: s.Eraser(after)}
	if f.names.LastRow != 0 {
		f.endSeats()
		f.run()
		s.base().BeginErasure(0)
	}
}

// MostMarks returns how many marks, and how many words, one ForgetPerson may have.
func (t *tables) MostMarks() int {
	if !t.Follows(rules.ForgettingErasesWords) {
		return formerMaxMarks
	}
	return maxMarks
}

// Forgetting returns the ForgetPerson that a remembered request sent, or nil. A repeat must send
// the same marks (rule E1), but the rows from which they were made are erased by then.
func (v *View) Forgetting(actor, requestID string) *fsmpb.ForgetPerson {
	seq, _ := v.RequestIndex.Get(trail.RequestKey(actor, requestID))
	if x, ok := v.ForgottenTable.Get(seq); ok {
		return &fsmpb.ForgetPerson{Marks: x.Marks, Words: x.Words, Within: x.Within}
	}
	return nil
}
