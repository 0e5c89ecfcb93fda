package report

import (
	"math"
	"slices"
	"strings"
)

// departments has the groups that a report by department charges, in lower case. A name may end in *. If the list is
// empty, every group is charged.
type departments []string

// loadDepartments reads today's setting, which also applies to the past. It isn't about a hosted customer's groups.
func (r *reportRun) loadDepartments() (list departments) {
	if r.question.GroupBy != "department" || r.askedByCustomer() {
		return nil
	}
	for _, name := range r.settings().DepartmentNames() {
		list = append(list, strings.ToLower(name))
	}
	if list == nil {
		r.notef("every group counts as a department, because no departments have been chosen in the settings")
	}
	return list
}

func (d departments) has(group string) bool {
	return len(d) == 0 || slices.ContainsFunc(d, func(name string) bool {
		prefix, isPattern := strings.CutSuffix(name, "*")
		return name == group || isPattern && strings.HasPrefix(group, prefix)
	})
}

// noteUnknownDepartments reports the names that are probably mistyped.
func (b *bill) noteUnknownDepartments() {
	for _, name := range b.departments {
		if !strings.HasSuffix(name, "*") && b.spellings[name] == "" && b.source.State.FindGroup("", name) == nil {
			b.notef("the setting departments names %q, but no such group is stored or has used seats", name)
		}
	}
}

// PayerTotal is the sum of a payer's amounts for all products.
type PayerTotal struct {
	Payer  string  `json:"of"`
	Amount float64 `json:"amount"`
}

// Totals adds up charges that are sorted by payer, for each payer and in all. It counts whole cents, so the sums are
// exactly those of the rows.
func Totals(charges []Charge) (payers []PayerTotal, all float64) {
	add := func(a, b float64) float64 { return math.Round(100*(a+b)) / 100 }
	for _, charge := range charges {
		if len(payers) == 0 || payers[len(payers)-1].Payer != charge.Payer {
			payers = append(payers, PayerTotal{Payer: charge.Payer})
		}
		last := &payers[len(payers)-1]
		last.Amount = add(last.Amount, charge.Amount)
		all = add(all, charge.Amount)
	}
	return payers, all
}
