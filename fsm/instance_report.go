package fsm

import (
	"fmt"
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// promiseMs is how long an application has to create an account that it may add. Until then, another worker's report that was counted too early
// does not free the seat (rule I6).
const promiseMs = 60_000

// takeReport puts a report into an instance that is not yet in the table (rule I5).
func (s *State) takeReport(next *Instance, active Quantities) *fsmpb.Refusal {
	before := next.Active
	next.Reports, next.Active = true, before.with(active)
	if s.meta.Rules >= RulesOfApplications {
		// Areas without an allocation are named by callers: there would be no end of them.
		next.Active = slices.DeleteFunc(next.Active, func(x Quantity) bool { return x.N == 0 && !next.Allocation.has(x.Name) })
		if n := len(next.Active); n > signed.MaxAreas {
			return invalid(fmt.Errorf("active: with those reported before, %d areas are more than %d; report 0 for those that are gone", n, signed.MaxAreas))
		}
	}
	next.promised = slices.DeleteFunc(slices.Clone(s.promisedTo(next)), func(x Quantity) bool { return active.Get(x.Name) >= x.N })
	s.reported(next, before)
	return nil
}

// promisedTo are the counts that recent additions came to, and that no report has reached yet.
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

// addReported answers "may I add one?" by counting it, so that only one of two who ask gets the last seat (rule I6).
func (s *State) addReported(o *fsmpb.Outcome, cmd *fsmpb.AddReported) {
	if err := signed.CheckName("area", cmd.Area); err != nil {
		o.Refusal = invalid(err)
		return
	}
	i, refusal := s.reporter(cmd.Serial)
	if refusal == nil {
		_, refusal = s.startedContract(i.Contract)
	}
	if refusal == nil {
		refusal = areaOf(i, cmd.Area)
	}
	if o.Refusal = refusal; refusal != nil {
		return
	}
	active := max(i.Active.Get(cmd.Area), s.promisedTo(i).Get(cmd.Area))
	if most := i.Allocation.Get(cmd.Area); active >= most {
		s.stopped(i, cmd.Area, SeatLimitReached)
		o.Refusal = refuse(SeatLimitReached, "serial", i.Serial, "area", cmd.Area, "active", active, "allocation", most, "blocked", uint64(0))
		return
	}
	next, more := edit(i), Quantities{{cmd.Area, active + 1}}
	next.Active, next.promised, next.promisedMs = i.Active.with(more), s.promisedTo(i).with(more), s.clock.WallMs
	s.reported(next, i.Active)
	s.instances.set(&s.digest, next.Serial, next)
	o.Result = s.instanceResult(next)
}

// forgetReport undoes all reports of an instance, so that it can have its accounts here (rule I5).
func (s *State) forgetReport(o *fsmpb.Outcome, cmd *fsmpb.ForgetReport) {
	i, refusal := s.reporter(cmd.Serial)
	if o.Refusal = refusal; refusal != nil {
		return
	}
	next := edit(i)
	next.Reports, next.Active, next.promised, next.promisedMs = false, nil, nil, 0
	s.reported(next, i.Active)
	s.instances.set(&s.digest, next.Serial, next)
	o.Result = s.instanceResult(next)
}
