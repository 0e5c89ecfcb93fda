package report

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/internal/report/core"
)

// NamedUsers says how many named-user licenses to renew in one area of a contract.
type NamedUsers struct {
	Contract   string    `json:"contract"`
	Area       string    `json:"area"`
	RenewalDue time.Time `json:"renewal_due"`
	// Replaced is true if another contract has already renewed this one.
	Replaced bool   `json:"replaced,omitempty"`
	Owned    uint64 `json:"owned"`
	// Peak is the most active users in this month and the eleven before, as the signed usage reports count them.
	Peak uint64 `json:"peak"`
	// Active and Waiting are today's users that are charged to the contract (rule I8), and Needed is their sum.
	Active  uint64 `json:"active"`
	Waiting uint64 `json:"waiting"`
	Needed  uint64 `json:"needed"`
}

// answerNamedUsers lists the areas of the contracts that were bought, in the order of the contracts' ends. It reads
// only the state. A contract that isn't in force appears only where it has users, or if the question names it.
func (r *reportRun) answerNamedUsers() error {
	view := r.source.State
	r.Until = r.source.Now.UTC()
	r.From = time.Date(r.Until.Year(), r.Until.Month()-11, 1, 0, 0, 0, 0, time.UTC)
	r.NamedUsers = []NamedUsers{}

	var selected []accounts.ContractStatus
	r.source.purchases.view.AscendContracts("", func(c *contracts.Contract) bool {
		if r.selectsContract(c) {
			status, _ := view.Contract(c.Key())
			selected = append(selected, status)
		}
		return r.reportProgress() == nil
	})
	slices.SortStableFunc(selected, func(a, b accounts.ContractStatus) int { return byEnd(a.Contract, b.Contract) })

	for _, c := range selected {
		isWanted := !c.NotStarted && !c.Ended || r.question.Contract != ""
		for _, row := range r.namedUsersOf(c) {
			if isWanted || row.Active > 0 {
				r.NamedUsers = append(r.NamedUsers, row)
			}
		}
		if err := r.reportProgress(); err != nil {
			return err
		}
	}
	return nil
}

func byEnd(a, b *contracts.Contract) int {
	return cmp.Or(a.Doc.Ends().Compare(b.Doc.Ends()), cmp.Compare(a.Key(), b.Key()))
}

func (r *reportRun) selectsContract(c *contracts.Contract) bool {
	q := r.question
	return c.SharedResources == nil && q.Server == "" &&
		(q.Contract == "" || q.Contract == c.Key()) &&
		(q.Vendor == "" || r.vendorID(q.Vendor) == c.Vendor) &&
		(r.source.MaySeeContract == nil || r.source.MaySeeContract(c.Key()))
}

func (r *reportRun) namedUsersOf(c accounts.ContractStatus) (rows []NamedUsers) {
	areas := slices.Collect(maps.Keys(c.Doc.Users))
	for _, allocated := range c.Allocated {
		areas = append(areas, allocated.Name)
	}
	if len(areas) == 0 {
		return nil
	}

	view := r.source.State
	active, peaks := map[string]uint64{}, r.userPeaks(c.Contract)
	totals, _ := view.ContractTotals(c.Key()) // the contract exists
	for _, x := range totals {
		active[x.Area] = x.Active
	}
	for _, area := range slices.Compact(slices.Sorted(slices.Values(areas))) {
		waiting := r.waitingUsers(c.Key(), area)
		rows = append(rows, NamedUsers{
			Contract: c.Key(), Area: area, RenewalDue: c.Term().Expiry(),
			Replaced: pooling.IsReplaced(&view.Tables, c.Contract), Owned: c.Doc.Users[area],
			Peak: peaks[area], Active: active[area], Waiting: waiting, Needed: active[area] + waiting,
		})
	}
	return rows
}

func (r *reportRun) userPeaks(c *contracts.Contract) map[string]uint64 {
	peaks := map[string]uint64{}
	since, _ := r.source.State.MeteredSince()
	for month := base.MonthOf(core.Later(r.From, since)); month <= base.MonthOf(r.Until); month++ {
		for _, meter := range r.source.State.Metered(c, month, r.Until) {
			if meter.Area {
				peaks[meter.Product] = max(peaks[meter.Product], meter.Peak)
			}
		}
	}
	return peaks
}

// waitingUsers counts the users who wait in an area and are charged to a contract. Of several contracts that add up,
// the started one that ends last has them all. Without such a contract, they belong to their instance's.
func (r *reportRun) waitingUsers(contract, area string) (waiting uint64) {
	view := r.source.State
	group := view.GroupOf(contract)
	charged := ""
	for _, c := range slices.SortedFunc(slices.Values(group), byEnd) {
		if c.StartMs() <= r.Until.UnixMilli() && c.Doc.Users[area] > 0 {
			charged = c.Key()
		}
	}
	for _, instance := range view.InstancesOf(group, math.MaxInt) {
		if cmp.Or(charged, instance.Contract) == contract {
			waiting += view.Shortage(instance.Serial, area).Waiting
		}
	}
	return waiting
}
