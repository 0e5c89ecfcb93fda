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

// customerPools has the sorted names of a hosted customer's pools, so that their reports can skip all other pools
// before doing any work (rule M1). nil stands for all pools. It only saves work: report.Source.Covers decides what
// the customer sees.
type customerPools []string

// customerPoolsOf returns the pools of a customer's view. It returns nil for any other view, or for none.
func customerPoolsOf(view *fsm.View) customerPools {
	if view == nil {
		return nil
	}
	return view.VisiblePoolNames()
}

// contains reports whether a pool is in the set. The name is a byte slice, so that reading a file's index doesn't
// allocate.
func (own customerPools) contains(pool []byte) bool {
	return own == nil || slices.ContainsFunc(own, func(name string) bool { return name == string(pool) })
}

// onlyPools yields the entries of a map by pool name that belong to a customer's pools.
func onlyPools[T any](own customerPools, all map[string]T) iter.Seq2[string, T] {
	if own == nil {
		return maps.All(all)
	}
	return func(yield func(string, T) bool) {
		for _, name := range own {
			if value, known := all[name]; known && !yield(name, value) {
				return
			}
		}
	}
}

// customerSeries returns the series of a customer's pools, from a list that is sorted by pool.
func customerSeries(own customerPools, all []Series) (list []Series) {
	if own == nil {
		return all
	}
	for _, name := range own {
		i, _ := slices.BinarySearchFunc(all, name, func(s Series, name string) int { return strings.Compare(s.Pool, name) })
		for ; i < len(all) && all[i].Pool == name; i++ {
			list = append(list, all[i])
		}
	}
	return list
}

// A vendor can host several customers on one cluster. This file keeps their reports from revealing anything about
// each other (rule M1).

// wholeState returns the state of all customers. Shared caches need it, because they must not depend on who asked
// first.
func (s Source) wholeState() *fsm.View {
	if s.State == nil {
		return nil
	}
	return s.State.Of("")
}

// unlessCustomer returns text, or "" for a hosted customer. Use it for details that may reveal the node's files or
// other pools.
func (r *reportRun) unlessCustomer(text string) string {
	if r.source.ownPools != nil {
		return ""
	}
	return text
}

// remarkWording translates the stored texts of remarks into today's terms. The files of statistics contain these texts,
// and a remark is recognised by its text, so the stored wording must stay as the releases wrote it.
var remarkWording = strings.NewReplacer(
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

// remarkText returns the text to show for a remark. The stored text counts the audit entries of all customers, so a
// hosted customer gets only its times.
func (r *reportRun) remarkText(note remark) string {
	switch {
	case r.source.ownPools == nil:
		return remarkWording.Replace(note.Text)
	case note.Gap:
		return fmt.Sprintf("history is missing from %s to %s; the report leaves that period out", formatTime(note.From), formatTime(note.To))
	case note.From.IsZero():
		return "the report has no data before " + formatTime(r.From) + ", and may miss seats that were checked out earlier"
	}
	return "history has a break at " + formatTime(note.From) + ", such as a restored backup, so later statistics may be inexact"
}

// hideOtherCustomers removes everything about other customers from a customer's report.
func (r *reportRun) hideOtherCustomers(err error) error {
	if r.source.ownPools == nil {
		return err
	}
	r.Rows = 0
	if failure, ok := errors.AsType[*Fault](err); ok && failure.Code == Unreadable {
		return faultf(Unreadable, "licet could not read the audit trail; an operator can run this report to see why")
	}
	return err
}
