package contracts

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// A timeline begins with the revision in force. Reports look further back than that, and further than the audit trail,
// so a contract remembers what it has granted, and to which pools (rule C12).

// MaxPastSteps and MaxFormerPools bound what one contract remembers. The latter also bounds its pools' absences. It
// forgets the oldest first.
const (
	MaxPastSteps   = 20_000
	MaxFormerPools = 256
)

// SeatHistory returns each change in what a contract grants, in the past and the future, sorted by product and then by
// time. The caller must not change the steps.
func (c *Contract) SeatHistory() (history []*fsmpb.SeatStep) {
	past := c.pastSeats()
	steps := slices.Clone(past.GetSteps())
	products := append(lists.Map(steps, (*fsmpb.SeatStep).GetProduct), slices.Sorted(maps.Keys(c.Doc.Products))...)
	for _, product := range lists.SortedSet(products) {
		steps = append(steps, c.stepsSince(product, past.GetUntilMs())...)
	}
	slices.SortFunc(steps, byProductAndTime)

	var last *fsmpb.SeatStep
	for _, step := range steps {
		if last.GetProduct() != step.Product {
			last = nil
		}
		if step.Bought != last.GetBought() || step.Limit != last.GetLimit() {
			history = append(history, step)
			last = step
		}
	}
	return history
}

func byProductAndTime(a, b *fsmpb.SeatStep) int {
	return cmp.Or(cmp.Compare(a.Product, b.Product), cmp.Compare(a.FromMs, b.FromMs))
}

// stepsSince returns a step for each time at which a product's timeline may change.
func (c *Contract) stepsSince(product string, sinceMs int64) (steps []*fsmpb.SeatStep) {
	timeline := SeatTimeline(product, c)
	times := []int64{sinceMs}
	for _, p := range timeline {
		times = append(times, max(p.FromMs, sinceMs), max(p.Expiry().UnixMilli(), sinceMs), max(p.UntilMs, sinceMs))
	}
	for _, x := range c.Doc.Extra {
		if x.Product == product { // the timeline lacks these if the product costs units
			times = append(times, max(x.Start.UnixMilli(), sinceMs), max(x.Expiry.UnixMilli(), sinceMs))
		}
	}

	for _, ms := range lists.SortedSet(times) {
		n, overdraft := timeline.At(ms)
		step := &fsmpb.SeatStep{Product: product, FromMs: ms, Limit: n + overdraft}
		if cost := c.RevisionAt(ms).Doc.Terms[product].Cost; cost == 0 {
			step.Bought = timeline.BoughtAt(ms)
		} else if seats, limited := c.LimitAt(product, ms); limited {
			step.Limit = min(step.Limit, seats*cost)
		}
		steps = append(steps, step)
	}
	return steps
}

// pastSeats returns c.Past. Under earlier rules, a contract remembered only the revision before its last renewal.
func (c *Contract) pastSeats() *fsmpb.PastSeats {
	if c.Past != nil || c.Former == nil {
		return c.Past
	}
	doc, err := signed.ReadContract(c.Former.Document)
	if err != nil {
		return nil
	}
	former := &Contract{Doc: doc}
	former.BeginTrial(c.Former.TrialMs)
	return former.seatsBefore(c.StartMs())
}

func (c *Contract) seatsBefore(untilMs int64) *fsmpb.PastSeats {
	steps := slices.DeleteFunc(c.SeatHistory(), func(step *fsmpb.SeatStep) bool { return step.FromMs >= untilMs })
	if excess := len(steps) - MaxPastSteps; excess > 0 {
		slices.SortStableFunc(steps, func(a, b *fsmpb.SeatStep) int { return cmp.Compare(a.FromMs, b.FromMs) })
		steps = slices.SortedFunc(slices.Values(steps[excess:]), byProductAndTime)
	}
	return &fsmpb.PastSeats{UntilMs: untilMs, Steps: steps}
}

// RememberPast runs when the revision next is about to replace old. A renewal counts from its start, even if it is
// loaded late. Any other revision counts from now, since it only repeats the contract's start.
func (s *State) RememberPast(old, next *Contract) {
	if !s.HasRule(rules.ContractsRememberTheirPast) {
		return
	}
	// After a restore, next comes from the running cluster, and already knows more than the backup.
	if next.FormerPools == nil {
		next.FormerPools = old.FormerPools
	}
	if next.Absences == nil {
		next.Absences = old.Absences
	}
	if next.Past == nil {
		untilMs := s.Now.WallMs
		if next.StartMs() > old.StartMs() {
			untilMs = min(untilMs, next.StartMs())
		}
		next.Past = old.seatsBefore(untilMs)
	}
}

// NotePoolChange records that a pool, which drew on the contracts before, now draws on those after.
func (s *State) NotePoolChange(pool string, before, after []string) {
	if slices.Equal(before, after) || !s.HasRule(rules.ContractsRememberTheirPast) {
		return
	}
	s.editPast(before, after, func(c *Contract) {
		c.FormerPools = c.FormerPools.With(base.Quantities{{Name: pool, N: uint64(max(s.Now.WallMs, 0))}})
		if len(c.FormerPools) > MaxFormerPools {
			oldest := slices.MinFunc(c.FormerPools, func(a, b base.Quantity) int { return cmp.Compare(a.N, b.N) })
			c.FormerPools = slices.DeleteFunc(c.FormerPools, func(q base.Quantity) bool { return q == oldest })
		}
	})
	if s.HasRule(rules.BillsKeepTheirTerms) {
		s.editPast(after, before, func(c *Contract) {
			leftMs := int64(c.FormerPools.Get(pool) & math.MaxInt64)
			c.Absences = slices.Clip(c.Absences[max(len(c.Absences)+1-MaxFormerPools, 0):])
			c.Absences = append(c.Absences, &fsmpb.PoolAbsence{Pool: pool, FromMs: leftMs, UntilMs: s.Now.WallMs})
		})
	}
}

// editPast changes the vendors' contracts that are among keys, but not among except.
func (s *State) editPast(keys, except []string, change func(*Contract)) {
	for _, key := range keys {
		if c := s.ContractNamed(key); c != nil && c.SharedResources == nil && !slices.Contains(except, key) {
			c = store.Edit(c)
			change(c)
			s.SetContract(c)
		}
	}
}

// KeepPoolChangesOf replaces what a contract remembers of its pools with what it does in a later state.
func (s *State) KeepPoolChangesOf(later *Contract) {
	c, ok := s.ContractOrShelved(later.Key())
	if !ok || len(later.FormerPools)+len(later.Absences)+len(c.FormerPools)+len(c.Absences) == 0 {
		return
	}
	c = store.Edit(c)
	c.FormerPools, c.Absences = later.FormerPools, later.Absences
	if s.ContractNamed(c.Key()) == nil {
		s.ShelveContract(c)
	} else {
		s.SetContract(c)
	}
}
