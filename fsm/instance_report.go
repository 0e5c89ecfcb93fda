package fsm

import (
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// promiseMs is how long an application has to create an account after it got permission. During
// this time the seat stays taken, even if another worker reports an older count (rule I6).
const promiseMs = 60_000

// takeReport applies a report to next, a copy of an instance that the caller then stores (rule I5).
func (s *State) takeReport(next *Instance, active Quantities) *fsmpb.Refusal {
	before := next.Active
	next.Reports, next.Active = true, before.with(active)
	if s.meta.Rules >= RulesOfApplications {
		// Drop empty areas without an allocation: callers could invent any number of them.
		next.Active = slices.DeleteFunc(next.Active, func(x Quantity) bool { return x.N == 0 && !next.Allocation.has(x.Name) })
		if n := len(next.Active); n > signed.MaxAreas {
			return invalid(fmt.Errorf("active: including earlier reports, %d areas exceed the limit of %d; "+
				"report 0 for areas that no longer exist", n, signed.MaxAreas))
		}
	}
	next.promised = slices.DeleteFunc(slices.Clone(s.promisedTo(next)), func(x Quantity) bool { return active.Get(x.Name) >= x.N })
	s.reported(next, before)
	return nil
}

// promisedTo returns the counts after recent additions that no report has confirmed yet.
func (t *tables) promisedTo(i *Instance) Quantities {
	if t.clock.WallMs-i.promisedMs >= promiseMs {
		return nil
	}
	return i.promised
}

// reporter finds an instance that keeps its own accounts.
func (t *tables) reporter(serial uint64) (*Instance, *fsmpb.Refusal) {
	i, refusal := t.instance(serial)
	if refusal == nil && !i.Reports {
		return nil, refuse(ReportMissing, "serial", serial)
	}
	return i, refusal
}

// addReported lets a reporting instance add one account. It counts the account at once, so that two
// callers can't both get the last seat (rule I6).
func (s *State) addReported(cmd *fsmpb.AddReported) (fsmpb.Result, *fsmpb.Refusal) {
	if err := signed.CheckName("area", cmd.Area); err != nil {
		return nil, invalid(err)
	}
	i, refusal := s.reporter(cmd.Serial)
	if refusal == nil {
		_, refusal = s.startedContract(i.Contract)
	}
	if refusal == nil {
		refusal = areaOf(i, cmd.Area)
	}
	if refusal != nil {
		return nil, refusal
	}
	active := max(i.Active.Get(cmd.Area), s.promisedTo(i).Get(cmd.Area))
	if most := i.Allocation.Get(cmd.Area); active >= most {
		s.beginEpisode(i, cmd.Area, SeatLimitReached)
		return nil, refuse(SeatLimitReached, "serial", i.Serial, "area", cmd.Area, "active", active, "allocation", most, "blocked", uint64(0))
	}
	next, more := edit(i), Quantities{{cmd.Area, active + 1}}
	next.Active, next.promised, next.promisedMs = i.Active.with(more), s.promisedTo(i).with(more), s.clock.WallMs
	s.reported(next, i.Active)
	s.instances.set(&s.digest, next.Serial, next)
	return s.instanceResult(next), nil
}

// forgetReport undoes all reports of an instance, so that the cluster can manage its accounts (rule
// I5).
func (s *State) forgetReport(cmd *fsmpb.ForgetReport) (fsmpb.Result, *fsmpb.Refusal) {
	i, refusal := s.reporter(cmd.Serial)
	if refusal != nil {
		return nil, refusal
	}
	next := edit(i)
	next.Reports, next.Active, next.promised, next.promisedMs = false, nil, nil, 0
	s.reported(next, i.Active)
	s.instances.set(&s.digest, next.Serial, next)
	return s.instanceResult(next), nil
}
