package queue

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/selection"
	"github.com/licet/licet/fsm/store"
)

// A pool remembers what its requests have selected, so that a job which could use any rig leaves the scarce ones to
// those who need them (rule V11).
const (
	MaxSelectionsRemembered = 64
	// selectionHalfLife is the number of uses after which all counts are halved, so that recent requests weigh more.
	selectionHalfLife = 1024
	selectionMemoryMs = 30 * base.DayMs
)

type resourceDemand struct {
	*fsmpb.DemandRecord
	store.Hashed
}

func (x *resourceDemand) Message(*store.Encoder) store.Message { return x.DemandRecord }

// RecentSelections returns the selections that a pool remembers, the latest first, each with a count of its uses.
func (t *Tables) RecentSelections(p *pools.Pool) []*fsmpb.Quantity {
	if x, ok := t.DemandTable.Get(p.ID); ok && t.Now.WallMs-x.LastMs < selectionMemoryMs {
		return x.Selections
	}
	return nil
}

// NoteSelection counts a use of a selection, or of each of its parts.
func (s *State) NoteSelection(p *pools.Pool, where string) {
	if parts := selection.Selection(where).Parts(); parts != nil {
		for _, part := range parts {
			if part.Where != "" {
				s.NoteSelection(p, string(part.Where))
			}
		}
		return
	}

	old := s.RecentSelections(p)
	halves := lists.Sum(old, (*fsmpb.Quantity).GetN) >= 2*selectionHalfLife
	list := []*fsmpb.Quantity{{Name: where, N: 1}}
	for _, x := range old {
		if halves {
			x = &fsmpb.Quantity{Name: x.Name, N: x.N / 2}
		}
		if x.Name == where {
			list[0].N += x.N
		} else if x.N > 0 && len(list) < MaxSelectionsRemembered {
			list = append(list, x)
		}
	}
	s.setDemand(&fsmpb.DemandRecord{Pool: p.ID, LastMs: s.Now.WallMs, Selections: list})
}

// leastNeeded returns up to count of some resources: those that other requests are least likely to need, then those
// with the fewest values, and then those that have been free the longest. If nobody selects, only the last decides.
func (t *Tables) leastNeeded(p *pools.Pool, among pools.ResourceSet, count uint64) []uint32 {
	selections := t.RecentSelections(p)
	limit := int(min(count, pools.MaxSharedResources))
	switch {
	case among.Len() <= count || count == 0:
		return lists.UpTo(limit, among.Numbers)
	case len(selections) == 0:
		return lists.UpTo(limit, t.byTimeFree(p, among))
	}

	numbers, inService := slices.Collect(t.byTimeFree(p, among)), p.InService()
	need := make([]uint64, slices.Max(numbers)+1)
	const perUse = 1 << 40 // outweighs any number of values
	for _, x := range selections {
		// Each use spreads over the resources that could have served it.
		matching := p.Selected(x.Name).And(inService)
		share := x.N * perUse / max(matching.Len(), 1)
		for n := range matching.And(among).Numbers {
			need[n] += share
		}
	}
	isAskedFor := t.keysOfInterest(selections)
	for _, n := range numbers {
		for _, v := range p.ResourceNumbered(n).Values {
			if isAskedFor(v.Name) {
				need[n] += 1 + uint64(strings.Count(v.Value, ",")) //nolint:gosec // G115: a count is not negative
			}
		}
	}
	slices.SortStableFunc(numbers, func(a, b uint32) int { return cmp.Compare(need[a], need[b]) })
	return numbers[:count]
}

// keysOfInterest returns a test for the keys that some selection has. A value such as an address makes no rig special.
func (t *Tables) keysOfInterest(selections []*fsmpb.Quantity) func(key string) bool {
	keys := map[string]bool{}
	for _, x := range selections {
		for condition := range strings.SplitSeq(x.Name, ", ") {
			key, _, _ := strings.Cut(condition, "=")
			keys[strings.TrimRight(key, "!~")] = true
		}
	}
	return func(key string) bool { return keys[plain.Lower(key)] || !t.HasRule(rules.ResourcesTakeTurns) }
}

func (s *State) setDemand(r *fsmpb.DemandRecord) {
	s.SetRow(&s.DemandTable, r.Pool, &resourceDemand{DemandRecord: r})
}

// loadDemand adds a pool's recent selections from a snapshot. The pool must be loaded already.
func (s *State) loadDemand(r *fsmpb.DemandRecord) error {
	if _, ok := s.FindUse(r.Pool); !ok {
		return store.Damaged(fmt.Errorf("the selections of an unknown pool %d", r.Pool))
	}
	s.setDemand(r)
	return nil
}
