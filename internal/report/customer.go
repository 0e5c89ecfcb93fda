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

// ownPools has the sorted names of a customer's pools, so that their reports skip all other pools before
// doing any work (rule M1). nil stands for all pools. Source.Covers still decides what the customer sees.
type ownPools []string

func ownPoolsOf(v *fsm.View) ownPools {
	if v == nil {
		return nil
	}
	return v.VisiblePoolNames()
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
func ownRuns(own ownPools, all []run) (list []run) {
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

// forHost returns words, which may reveal the node's files or other pools, unless the reader is a customer.
func (r *reading) forHost(words string) string {
	if r.source.own != nil {
		return ""
	}
	return words
}

// storedWords rewords remarks. The files of statistics store their texts, and equal texts identify a remark, so the
// stored wording must stay as the releases wrote it.
var storedWords = strings.NewReplacer(
	"the trail begins with row ", "the audit trail begins with entry ",
	"seats that were taken before are", "seats that were checked out earlier are",
	"the report knows nothing before", "the report has no data before",
	"this node has no rows", "this node has no audit entries",
	"this node has no figures", "this node has no statistics",
	" rows are missing", " audit entries are missing",
	"row ", "audit entry ",
	"so seats are unknown", "so usage is unknown",
	"leaves that time out", "leaves that period out",
	"seats that were out then", "seats that were in use then",
	"what happened at a later time before that counts for that moment",
	"earlier events with a later timestamp count as having happened at that moment",
)

// wording returns a remark's text. The text counts the audit entries of all customers, so a customer gets only its times.
func (r *reading) wording(x remark) string {
	switch {
	case r.source.own == nil:
		return storedWords.Replace(x.Text)
	case x.Gap:
		return fmt.Sprintf("history is missing from %s to %s; the report leaves that period out", moment(x.From), moment(x.To))
	case x.From.IsZero():
		return "the report has no data before " + moment(r.From) + ", and may miss seats that were checked out earlier"
	}
	return "history has a break at " + moment(x.From) + ", such as a restored backup, so later statistics may be inexact"
}

// keepApart removes everything about other customers from a customer's report.
func (r *reading) keepApart(err error) error {
	if r.source.own == nil {
		return err
	}
	r.Rows = 0
	if fault, ok := errors.AsType[*Fault](err); ok && fault.Code == Unreadable {
		return faultf(Unreadable, "licet could not read the audit trail; an operator can run this report to see why")
	}
	return err
}
