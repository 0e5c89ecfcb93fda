package uses

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/store"
)

// This file has the rare commands that reach into the counts. None of them lowers what was spent (rule X5).

// TakeOverFrom gives s, the state of a backup, the uses of the present state. If that descends from the backup, it
// knows all of them. Otherwise each count gets the higher of its two values, and may be too low since backupMs.
func (s *State) TakeOverFrom(present *Tables, descends bool, backupMs int64) {
	if !s.seats.HasRule(rules.UsesAreCounted) {
		return
	}
	if descends {
		s.ReplaceRows(&s.useCounts, present.useCounts)
		for _, x := range recordsOf(s.useDays, "") {
			s.deleteDays(x)
		}
	}
	s.keepHigherCounts(present)

	// The two states have different lease clocks. If they are of one cluster, it may have settled the backup's.
	shiftMs := s.seats.Now.LeaseMs() - present.seats.Now.LeaseMs()
	for _, x := range recordsOf(s.reservations, "") {
		if descends || present.Reservation(x.Holder) != nil || present.useRequests.Len()+present.useCounts.Len() > 0 {
			s.removeReservation(x)
		}
	}
	for _, x := range recordsOf(present.reservations, "") {
		x = store.Clone(x)
		x.EndsMs += shiftMs
		s.addReservation(x)
	}
	s.DropRequests()
	for _, x := range recordsOf(present.useRequests, "") {
		s.setRequest(&fsmpb.UseRequestRecord{
			Key: x.Key, Fingerprint: x.Fingerprint, ArrivedMs: x.ArrivedMs + shiftMs, Outcome: x.Outcome,
		})
	}

	c, later := &s.seats.Counters, present.seats.Counters
	c.UsesForgottenMs = later.UsesForgottenMs
	if descends || c.UsesLostUntilMs == 0 {
		c.UsesLostFromMs, c.UsesLostUntilMs = later.UsesLostFromMs, later.UsesLostUntilMs
	}
	if !descends {
		s.NoteLoss(backupMs, s.seats.Now.WallMs)
	}
}

func (s *State) keepHigherCounts(present *Tables) {
	for _, x := range recordsOf(present.useCounts, "") {
		if old := recordOf(s.useCounts, keyOfCount(x)); old == nil || old.Used < x.Used {
			s.setCount(x)
		}
	}

	used := func(x *fsmpb.UseDaysRecord) uint64 { return lists.Sum(x.GetDays(), (*fsmpb.UseDay).GetUsed) }
	for _, x := range recordsOf(present.useDays, "") {
		if used(recordOf(s.useDays, daysKey(x))) <= used(x) {
			s.setDays(x)
		}
	}
}

// DropRequests empties the table of request ids in a backup that is about to be restored.
func (s *State) DropRequests() { s.DeleteWithPrefix(&s.useRequests, "") }

// NoteLoss records that the cluster may have lost the uses of a period, and so the ids of their requests.
func (s *State) NoteLoss(fromMs, untilMs int64) {
	if !s.seats.HasRule(rules.UsesAreCounted) {
		return
	}

	c := &s.seats.Counters
	c.UsesLostFromMs = min(cmp.Or(c.UsesLostFromMs, fromMs), fromMs, untilMs)
	c.UsesLostUntilMs = max(c.UsesLostUntilMs, untilMs)
	c.UsesForgottenMs = max(c.UsesForgottenMs, untilMs+MaxAheadMs)
}

// Rewind moves what was counted at a wrong time into the present, after the clock has been set back (rule D5).
func (s *State) Rewind() {
	c, nowMs := &s.seats.Counters, s.seats.Now.WallMs
	c.UsesForgottenMs = min(c.UsesForgottenMs, nowMs+MaxAheadMs)
	c.UsesLostFromMs, c.UsesLostUntilMs = min(c.UsesLostFromMs, nowMs), min(c.UsesLostUntilMs, nowMs)

	for _, x := range recordsOf(s.useCounts, "") {
		switch contract := s.seats.ContractNamed(x.Contract); {
		case x.FromMs <= nowMs:
		case x.Source == billSource:
			s.DeleteRow(&s.useCounts, keyOfCount(x))
			s.editCount(newBill(x.Contract, x.Product, s.thisMonth()), func(bill *fsmpb.UseCountRecord) {
				bill.Used, bill.Overage, bill.Left = bill.Used+x.Used, bill.Overage+x.Overage, x.Left
			})
		case contract != nil && contract.StartMs() <= nowMs:
			s.rewindMonth(contract, x)
		}
	}

	month, today := s.thisMonth(), int64(s.seats.Now.Wall().Day())
	s.rewriteDays(func(x *fsmpb.UseDaysRecord) bool { return x.Month >= month }, func(x *fsmpb.UseDaysRecord) {
		for _, day := range x.Days {
			if x.Month > month || day.Day > today {
				day.Day = today
			}
		}
		x.Month = month
	})
}

// rewindMonth moves the uses of a future month into the present one, as far as they fit. The others stay spent when
// their month comes, so that neither month has more than was sold.
func (s *State) rewindMonth(c *contracts.Contract, future *fsmpb.UseCountRecord) {
	grants := s.supplyOf([]*contracts.Contract{c}, future.Product, s.seats.Now.WallMs).grants
	i := slices.IndexFunc(grants, func(g grant) bool { return g.Source == ownSource })
	if i < 0 {
		return
	}

	paid, overage := min(future.Used-future.Overage, grants[i].left()), min(future.Overage, grants[i].overdraftLeft())
	future = store.Clone(future)
	future.Used, future.Overage = future.Used-paid-overage, future.Overage-overage
	s.setCount(future)
	s.editCount(countsOf(grants[i].UseDraw, future.Product)[1], func(x *fsmpb.UseCountRecord) {
		x.Used, x.Overage = x.Used+paid+overage, x.Overage+overage
	})
}

// rewriteDays changes a copy of each row that matches, and adds its days to the row that it then identifies.
func (s *State) rewriteDays(matches func(*fsmpb.UseDaysRecord) bool, change func(*fsmpb.UseDaysRecord)) {
	var changed []*fsmpb.UseDaysRecord
	for _, x := range recordsOf(s.useDays, "") {
		if matches(x) {
			s.deleteDays(x)
			changed = append(changed, store.Clone(x))
		}
	}
	for _, x := range changed {
		change(x)
		s.addDays(x)
	}
}

// RewriteSpenders changes the customer or the user in the statistics and the reservations that match.
func (s *State) RewriteSpenders(matches func(*fsmpb.UseDaysRecord) bool, change func(*fsmpb.UseDaysRecord)) {
	s.rewriteDays(matches, change)
	for _, x := range recordsOf(s.reservations, "") {
		if x.Spender != nil && matches(x.Spender) {
			s.removeReservation(x)
			x = store.Clone(x)
			change(x.Spender)
			s.addReservation(x)
		}
	}
}

// RewriteRefusals passes each remembered refusal to change, which returns true if it has erased a name.
func (s *State) RewriteRefusals(change func(*fsmpb.Refusal) bool) {
	const refusalTag = 1<<3 | 2 // an outcome with a refusal begins with it
	for _, x := range recordsOf(s.useRequests, "") {
		if len(x.Outcome) == 0 || x.Outcome[0] != refusalTag {
			continue
		}
		if o := new(fsmpb.Outcome); o.UnmarshalVT(x.Outcome) == nil && change(o.Refusal) {
			x = store.Clone(x)
			x.Outcome = store.AppendSized(nil, o, o.SizeVT())
			s.setRequest(x)
		}
	}
}

// DropCustomer deletes the uses of a customer who is being erased, with the keys of their contracts.
func (s *State) DropCustomer(id string, keys []string) {
	for _, key := range keys {
		s.DeleteWithPrefix(&s.useCounts, store.NameKey(key, ""))
	}
	for _, x := range recordsOf(s.useDays, "") {
		if x.Customer == id {
			s.deleteDays(x)
		}
	}
	for _, x := range recordsOf(s.reservations, "") {
		if x.Spender.GetCustomer() == id {
			s.removeReservation(x)
		}
	}
}
