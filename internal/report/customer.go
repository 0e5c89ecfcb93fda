package report

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/licet/licet/fsm"
)

// ownPools has the sorted names of a customer's pools, so that her reports pass over all others before any work
// (rule M1). nil stands for all pools. Source.Covers still decides what she sees of them.
type ownPools []string

func ownPoolsOf(v *fsm.View) ownPools {
	if v == nil {
		return nil
	}
	return v.OwnPools()
}

func (own ownPools) has(pool []byte) bool {
	return own == nil || slices.ContainsFunc(own, func(name string) bool { return name == string(pool) })
}

// among yields a map's entries for these pools.
func among[T any](own ownPools, all map[string]T) iter.Seq2[string, T] {
	if own == nil {
		return maps.All(all)
	}
	return func(yield func(string, T) bool) {
		for _, name := range own {
			if x, known := all[name]; known && !yield(name, x) {
				return
			}
		}
	}
}

// runs picks from a list that is sorted by pool.
func (own ownPools) runs(all []run) (list []run) {
	if own == nil {
		return all
	}
	for _, name := range own {
		i, _ := slices.BinarySearchFunc(all, name, func(r run, name string) int { return strings.Compare(r.Pool, name) })
		for ; i < len(all) && all[i].Pool == name; i++ {
			list = append(list, all[i])
		}
	}
	return list
}

// wholeState is for what all readers share, which must not depend on who came first.
func (s Source) wholeState() *fsm.View {
	if s.State == nil {
		return nil
	}
	return s.State.Of("")
}

// forHost returns words that tell of the node's files or of other pools, unless the reader is a customer.
func (r *reading) forHost(words string) string {
	if r.source.own != nil {
		return ""
	}
	return words
}

// wording returns a remark's text. That counts everybody's rows, so a customer learns only its times.
func (r *reading) wording(x remark) string {
	switch {
	case r.source.own == nil:
		return x.Text
	case x.Gap:
		return fmt.Sprintf("history is missing from %s to %s; the report leaves that time out", moment(x.From), moment(x.To))
	case x.From.IsZero():
		return "the report knows nothing before " + moment(r.From) + ", and may lack seats that were taken earlier"
	}
	return "history has a break at " + moment(x.From) + ", such as a restored backup, so figures after it may be inexact"
}

// keepApart takes out of a customer's report what tells of the others.
func (r *reading) keepApart(err error) error {
	if r.source.own == nil {
		return err
	}
	r.Rows = 0
	if fault, ok := errors.AsType[*Fault](err); ok && fault.Code == Unreadable {
		return faultf(Unreadable, "licet could not read the trail; an operator who asks for this report is told why")
	}
	return err
}
