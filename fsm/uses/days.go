package uses

import (
	"cmp"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/usage"
)

// Each person has a row for each product and calendar month, which both the reports and a limit for each person read.
// The other limits have rows of their own. All belong to the customer, so deleting a pool resets nothing (rule X6).

const (
	// MaxDayRows bounds the rows of the cluster. MaxCustomerDayRows bounds a hosted customer's for a product and month.
	MaxDayRows, MaxCustomerDayRows = 250_000, 10_000
	// KeptDays is for how long the rows of a month are kept after its end, unless the setting RetentionDays is lower.
	KeptDays = 400
	// personCounter stands for the rows of the spender.
	personCounter = 0
)

func (t *Tables) thisMonth() int64 { return base.MonthOf(t.seats.Now.Wall()) }

// counterKey identifies what a counter counts, in any month. Its first byte keeps it apart from a countKey.
func counterKey(spender *fsmpb.UseDaysRecord, counter uint64) string {
	subject := spender.GetUser()
	if counter != personCounter {
		subject = "\x01" + strconv.FormatUint(counter, 36)
	}
	return "\x00" + spender.GetCustomer() + "\x00" + spender.GetProduct() + "\x00" + subject + "\x00"
}

func monthKey(x *fsmpb.UseDaysRecord) string {
	return sortable(x.Month) + "\x00" + x.Customer + "\x00" + x.Product + "\x00"
}

func daysKey(x *fsmpb.UseDaysRecord) string {
	return sortable(x.Month) + counterKey(x, x.Counter) + x.Department
}

func (s *State) setDays(x *fsmpb.UseDaysRecord) {
	if s.SetRow(&s.useDays, daysKey(x), &row[*fsmpb.UseDaysRecord]{record: x}) == nil {
		s.UpdateCount(&s.useRowCounts, store.Add, monthKey(x), 1)
	}
}

func (s *State) deleteDays(x *fsmpb.UseDaysRecord) {
	s.DeleteRow(&s.useDays, daysKey(x))
	s.UpdateCount(&s.useRowCounts, store.Remove, monthKey(x), 1)
}

// addDays adds the days of a new record to those of the row that it identifies.
func (s *State) addDays(next *fsmpb.UseDaysRecord) {
	days := slices.Clone(recordOf(s.useDays, daysKey(next)).GetDays())
	for _, day := range next.Days {
		i, found := slices.BinarySearchFunc(days, day.Day, func(x *fsmpb.UseDay, day int64) int {
			return cmp.Compare(x.Day, day)
		})
		if !found {
			days = slices.Insert(days, i, nil)
		}
		days[i] = &fsmpb.UseDay{
			Day: day.Day, Used: days[i].GetUsed() + day.Used,
			Overage: days[i].GetOverage() + day.Overage, Denied: days[i].GetDenied() + day.Denied,
		}
	}
	next.Days = days
	s.setDays(next)
}

// rowOf returns a new record for a counter's row of this month.
func (t *Tables) rowOf(spender *fsmpb.UseDaysRecord, counter uint64) *fsmpb.UseDaysRecord {
	x := &fsmpb.UseDaysRecord{
		Month: t.thisMonth(), Customer: spender.GetCustomer(), Product: spender.GetProduct(), Counter: counter,
	}
	if counter == personCounter {
		x.User, x.Department = spender.GetUser(), spender.GetDepartment()
	}
	return x
}

// exceededBound returns the bound that a row of this month would exceed, or 0. Rows of past months give way.
func (t *Tables) exceededBound(x *fsmpb.UseDaysRecord) uint64 {
	if recordOf(t.useDays, daysKey(x)) != nil {
		return 0
	}
	if n, _ := t.useRowCounts.Get(monthKey(x)); x.Customer != "" && n >= MaxCustomerDayRows {
		return MaxCustomerDayRows
	}
	if _, oldest, _ := t.useDays.Rows.Min(); t.useDays.Len() >= MaxDayRows && oldest.record.Month >= x.Month {
		return MaxDayRows
	}
	return 0
}

// addToDays counts today's uses for a charge's spender and limits. A person for whom there is no room counts as nobody,
// unless a limit needs their row. applyLimits has then found room for it.
func (s *State) addToDays(charge *fsmpb.UseReservationRecord, day *fsmpb.UseDay) {
	day.Day = int64(s.seats.Now.Wall().Day())
	for _, counter := range lists.SortedSet(append([]uint64{personCounter}, charge.Counters...)) {
		x := s.rowOf(charge.Spender, counter)
		if !slices.Contains(charge.Counters, counter) && s.exceededBound(x) > 0 {
			x.User, x.Department = "", ""
		}
		x.Days = []*fsmpb.UseDay{day}
		s.addDays(x)

		if _, oldest, _ := s.useDays.Rows.Min(); s.useDays.Len() > MaxDayRows && oldest.record.Month < x.Month {
			s.deleteDays(oldest.record)
		}
	}
}

func (t *Tables) daysExpiryMs(x *fsmpb.UseDaysRecord) int64 {
	days := int64(min(t.seats.Meta.Settings.RetentionDays, KeptDays))
	return usage.MonthBegins(x.Month+1).UnixMilli() + days*base.DayMs
}

func (s *State) dropOldDays() {
	for range base.ExpireLimit {
		_, oldest, ok := s.useDays.Rows.Min()
		if !ok || s.seats.Now.WallMs < s.daysExpiryMs(oldest.record) {
			return
		}
		s.deleteDays(oldest.record)
	}
}

// usedInMonth returns what a counter has counted in this month, and what is reserved against it.
func (t *Tables) usedInMonth(spender *fsmpb.UseDaysRecord, counter uint64) uint64 {
	key := counterKey(spender, counter)
	used, _ := t.reservedUses.Get(key)
	for _, x := range recordsOf(t.useDays, sortable(t.thisMonth())+key) {
		used += lists.Sum(x.Days, (*fsmpb.UseDay).GetUsed)
	}
	return used
}

// applyLimits adds the counters of the pool's monthly limits to a decision's charge, or says which of them is full.
func (t *Tables) applyLimits(d *decision, requester *pools.Requester) *fsmpb.Refusal {
	spender := d.charge.Spender
	for _, limit := range requester.LimitCounters(d.ask.Product) {
		counter := uint64(personCounter)
		switch {
		case limit.Uses == 0:
			continue
		case limit.Each == "":
			counter = store.Hash64(store.NameKey("limit", limit.Name)) | 1
		case limit.Each != pools.EachPerson:
			counter = store.Hash64(store.NameKey(limit.Each, plain.Lower(limit.Subject))) | 1
		}

		if left := contracts.Excess(limit.Uses, t.usedInMonth(spender, counter)); left < d.ask.Count {
			refusal := refusals.New(refusals.UseLimitReached, "pool", d.pool.Name, "product", d.ask.Product,
				"name", limit.Name, "max", limit.Uses, "left", left, "asked", d.ask.Count,
				"returns", refusals.Time(usage.MonthBegins(t.thisMonth()+1).UnixMilli()))
			if counter == personCounter {
				refusals.AddFacts(refusal, "user", d.ask.User)
			}
			return refusal
		}
		if bound := t.exceededBound(t.rowOf(spender, counter)); bound > 0 {
			return refusals.New(refusals.UseCapacityReached, "what", "monthly counts of users and hosts", "max", bound)
		}
		d.charge.Counters = append(d.charge.Counters, counter)
	}
	return nil
}

// departmentOf returns the first of the setting's departments that a requester is in, or "".
func (t *Tables) departmentOf(requester *pools.Requester, ask *fsmpb.Checkout) string {
	for _, name := range base.DepartmentNames(t.seats.Meta.Settings.Departments) {
		prefix, isPattern := strings.CutSuffix(plain.Lower(name), "*")
		if !isPattern && requester.InGroup(name) {
			return name
		}
		if !isPattern {
			continue
		}

		for _, group := range slices.Concat(t.seats.GroupsWithPrefix(prefix), ask.VouchedGroups, ask.Groups) {
			if strings.HasPrefix(plain.Lower(group), prefix) && requester.InGroup(group) {
				return group
			}
		}
	}
	return ""
}

// Day is what one person has used of a product on one day.
type Day struct {
	// Customer is empty for the cluster's owner, and Product is a base.ProductKey.
	Customer, Product, User, Department string
	Begins                              time.Time
	Used, Overage, Denied               uint64
}

// Days yields the days that begin in a period: those of one hosted customer, or with "" those of all customers.
func (t *Tables) Days(customer string, from, to time.Time) iter.Seq[Day] {
	return func(yield func(Day) bool) {
		_, oldest, ok := t.useDays.Rows.Min()
		if !ok {
			return
		}

		first, last := max(base.MonthOf(from), oldest.record.Month), min(base.MonthOf(to), t.thisMonth())
		for month := first; month <= last; month++ {
			prefix := sortable(month)
			if customer != "" {
				prefix += "\x00" + customer + "\x00"
			}
			for x := range store.RowsWithPrefix(t.useDays, prefix) {
				if x.record.Counter == personCounter && !yieldDays(x.record, from, to, yield) {
					return
				}
			}
		}
	}
}

func yieldDays(x *fsmpb.UseDaysRecord, from, to time.Time, yield func(Day) bool) bool {
	for _, day := range x.Days {
		begins := usage.MonthBegins(x.Month).AddDate(0, 0, int(day.Day)-1)
		if begins.Before(from) || !begins.Before(to) {
			continue
		}
		if !yield(Day{x.Customer, x.Product, x.User, x.Department, begins, day.Used, day.Overage, day.Denied}) {
			return false
		}
	}
	return true
}
