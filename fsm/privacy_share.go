package fsm

import (
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
)

// Each forgotten name has all nodes search their history, and its marks take room. So a customer's own people have a
// share (rules M6, R4).
const (
	// CustomerForgets is how many names they can forget in five weeks, which is how long scheduled backups last.
	CustomerForgets = 100
	forgetsWithinMs = 35 * dayMs
	// CustomerForgotten is how many of these the state keeps, apart from MaxForgotten.
	CustomerForgotten = 1000
	// forgottenBytes is the size for which a record counts once more, as it lists every pool that she has had.
	forgottenBytes = 16 << 10
)

// asker returns the customer against whose share the record counts, or "".
func (x *forgotten) asker() string {
	if x.AskedMs == 0 {
		return ""
	}
	return x.Within.GetCustomer()
}

func (x *forgotten) weight() int {
	if x.AskedMs == 0 {
		return 1
	}
	return 1 + x.SizeVT()/forgottenBytes
}

// forgetRefusal checks the customer of a new record, and her share.
func (s *State) forgetRefusal(next *forgotten) *fsmpb.Refusal {
	if next.Within == nil {
		return nil
	}
	customer, has := next.Within.Customer, 0
	if customer == "" || len(s.customerContracts(customer)) == 0 {
		return invalid(fmt.Errorf("customer: no contract has the customer %.80q", customer))
	}
	for row, x := range s.forgotten.rows.Scan {
		if x.asker() == customer && s.clock.WallMs-s.meta.ClockSetbacks.Date(row, x.AskedMs) < forgetsWithinMs {
			has += x.weight()
		}
	}
	return s.beyondShare("names forgotten in five weeks", has, has+next.weight(), CustomerForgets)
}

// keepForgotten stores a record, in place of the same asker's oldest if need be.
func (s *State) keepForgotten(next *forgotten) {
	s.forgotten.set(&s.digest, next.Row, next)
	room := MaxForgotten
	if next.asker() != "" {
		room = CustomerForgotten
	} else if s.forgotten.len() <= room {
		return
	}
	for _, x := range slices.Backward(s.forgotten.rows.Values()) {
		if x.asker() != next.asker() {
			continue
		}
		if room -= x.weight(); room < 0 {
			s.forgotten.delete(&s.digest, x.Row)
		}
	}
}

func reachPerson(_ *View, cmd *fsmpb.ForgetPerson) target {
	return target{customer: cmd.GetWithin().GetCustomer()}
}

func rulesForForgetting(cmd *fsmpb.ForgetPerson) uint32 {
	if cmd.GetWithin() != nil {
		return RulesOfCounts
	}
	return RulesOfPrivacy
}
