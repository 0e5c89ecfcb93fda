package report

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/dayrecord"
)

// departments has the names that a report charges, in lower case. A name may end in *.
type departments []string

// addByDepartment charges each part of the period to the groups that were departments then (rule C14).
func (b *bill) addByDepartment() error {
	all := base.Always(0, "")
	if b.source.State != nil {
		all = b.source.State.DepartmentTerms()
	}
	if err := b.seek(b.question.From); err != nil {
		return err
	}

	end := cmp.Or(b.question.To, core.TimeFromMs(core.EndOfTimeMs))
	if !b.source.Now.IsZero() {
		end = b.endTime(b.source.Now)
	}
	terms := all.Within(b.From.UnixMilli(), max(end.UnixMilli(), b.From.UnixMilli()+1))
	for i, term := range terms {
		span := b.question.Span
		if i > 0 {
			span.From = core.TimeFromMs(term.FromMs)
		}
		if i < len(terms)-1 {
			span.To = core.TimeFromMs(term.UntilMs)
		}
		b.departments = base.DepartmentNames(strings.ToLower(term.Text))
		err := b.runSubreport(span, 100*(i+1)/len(terms), func(part *reportRun) error {
			err := part.withDayReader(dayrecord.SeatTimePage, b.addFromDayRecords)
			b.Until, b.poolFound = core.Later(b.Until, part.Until), b.poolFound || part.poolFound
			return err
		})
		if err != nil {
			return err
		}
	}

	if !slices.ContainsFunc(terms, func(x base.Term) bool { return x.Text != "" }) {
		b.notef("no department is charged, because none is known for this period; " +
			"list them in the setting departments, or report by group")
	} else if terms.Latest().Text == all.Latest().Text {
		b.noteUnknownDepartments()
	}
	return nil
}

func (d departments) has(group string) bool {
	return slices.ContainsFunc(d, func(name string) bool {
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
