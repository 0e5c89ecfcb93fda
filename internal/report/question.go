package report

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/internal/report/core"
	"github.com/licet/licet/internal/report/recommend"
	"github.com/licet/licet/internal/report/replay"
	"github.com/licet/licet/internal/report/stats"
)

const (
	// DefaultIdle is how long a seat must be held without a break to count as idle.
	DefaultIdle = 12 * time.Hour
	// MaxScenarios bounds how often one report replays demand.
	MaxScenarios = 10
)

// Kinds are the names of the reports.
var Kinds = []string{
	"usage", "denials", "holders", "forecast", "what-if", "verdict", "week", "seat-hours", "sessions", "named-users",
	"resource",
}

// Question selects a report and its parameters.
type Question struct {
	Kind string
	core.Span
	// Vendor chooses the pools of one vendor. Two vendors may have products with the same name.
	Vendor string
	// Server chooses the pools of one monitored server.
	Server string
	// Own leaves out what belongs to hosted customers, unless one of them asks.
	Own bool
	// Contract limits the report on named users to one contract.
	Contract string
	// Resource is the pools.ResourceID of the shared resource whose history is wanted.
	Resource uint64
	// User limits the report on denials to one person. It is in lower case.
	User string
	// GroupBy and SplitBy say how to group the results. Choices lists their values, of which the first is the default.
	GroupBy, SplitBy string
	// AllowedWait is how soon a request must get a seat to count as served, and IdleAfter is when a held seat counts as
	// idle.
	AllowedWait, IdleAfter time.Duration
	// SeatChanges are the changes to the number of seats that the what-if report tries, in addition to 0.
	SeatChanges []int64
	// Zone has the days and months of the rows, if the report TakesZone. nil means UTC.
	Zone *time.Location
	// ShowRealNames asks a cluster for names where it would show pseudonyms.
	ShowRealNames bool
}

// Choices returns the valid values of Question.GroupBy and Question.SplitBy for a report.
func Choices(kind string) (by, per []string) {
	switch kind {
	case "usage":
		return []string{"day", "hour", "month", "all"}, []string{"pool", "product", "pool-product", "site", "total"}
	case "denials":
		return []string{"reason", "user", "pool", "product", "site", "hour", "day", BySelection}, nil
	case "seat-hours":
		return []string{"site", "group", "department", "user", "cost-centre", "reservation"}, nil
	case "forecast":
		return nil, []string{"pool", "product"}
	}
	return nil, nil
}

// NamesPeople reports whether the answer can have people in it.
func (q Question) NamesPeople() bool {
	return q.ListsLeases() || q.User != "" ||
		slices.Contains([]string{"user", "group", "department", "cost-centre", "reservation"}, q.GroupBy)
}

// ListsLeases reports whether the answer has single leases, with their users and hosts.
func (q Question) ListsLeases() bool { return q.Kind == "holders" || q.ListsSessions() }

// ListsSessions reports whether the answer has the leases of a whole period.
func (q Question) ListsSessions() bool { return q.Kind == "sessions" || q.Kind == "resource" }

// AcceptsUser reports whether the answer can be limited to one person.
func (q Question) AcceptsUser() bool { return q.readsOnlyDenied() && q.ShowRealNames }

// readsOnlyDenied reports whether the answer can do without the requests that got a seat at once.
func (q Question) readsOnlyDenied() bool { return q.Kind == "denials" && q.GroupBy != BySelection }

// IsPseudonym reports whether a name in an answer only stands for a person (rule R5).
func IsPseudonym(name string) bool {
	const hexDigits = 12
	code, hasPrefix := strings.CutPrefix(name, "person-")
	return hasPrefix && len(code) == hexDigits && strings.Trim(code, "0123456789abcdef") == ""
}

// Step is the length of time that one point of usage covers. With GroupBy "all", hourly steps make up a single point.
func (q Question) Step() time.Duration {
	switch q.GroupBy {
	case "hour", "all":
		return time.Hour
	case "month":
		return stats.Month
	}
	return core.Day
}

// ParseChanges parses a comma-separated list for Question.SeatChanges.
func ParseChanges(text string) (changes []int64, err error) {
	for word := range strings.SplitSeq(text, ",") {
		n, err := strconv.ParseInt(strings.TrimSpace(word), 10, 32)
		if err != nil {
			return nil, fmt.Errorf("%.40q is not a whole number", word)
		}
		changes = append(changes, n)
	}
	changes = sortedWithZero(changes)
	if len(changes) > MaxScenarios {
		return nil, fmt.Errorf("you gave %d numbers; %d is the limit", len(changes)-1, MaxScenarios-1)
	}
	return changes, nil
}

// sortedWithZero sorts the changes and adds 0. The replay with today's seats shows how accurate the others are.
func sortedWithZero(changes []int64) []int64 {
	return slices.Compact(slices.Sorted(slices.Values(append([]int64{0}, changes...))))
}

// Answer is a finished report. Only the lists that belong to its kind are filled.
type Answer struct {
	// From and Until are the time that it covers.
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
	// Notes warn about missing or inexact data.
	Notes []string `json:"notes,omitempty"`
	// Currency applies to all amounts. It is empty if no product has a price.
	Currency string `json:"currency,omitempty"`
	// Rows counts the audit entries that were read.
	Rows            uint64                     `json:"rows"`
	Points          []stats.Point              `json:"points,omitzero"`
	Denials         []*replay.DenialCount      `json:"denials,omitzero"`
	Selections      []*SelectionUse            `json:"selections,omitzero"`
	Holders         []Holder                   `json:"holders,omitzero"`
	Forecasts       []stats.Forecast           `json:"forecasts,omitzero"`
	Scenarios       []replay.Scenario          `json:"scenarios,omitzero"`
	Recommendations []recommend.Recommendation `json:"verdicts,omitzero"`
	Sessions        []*Session                 `json:"sessions,omitzero"`
	Resource        *ResourceHistory           `json:"resource,omitempty"`
	NamedUsers      []NamedUsers               `json:"named_users,omitzero"`
	Week            []stats.WeekHour           `json:"week,omitzero"`
	Charges         []Charge                   `json:"charges,omitzero"`
	// Costs come with Charges, for the products that have a price.
	Costs []Cost `json:"costs,omitempty"`
	// Totals come with the Costs of a report by department.
	Totals []PayerTotal `json:"totals,omitempty"`
}

// Line is one line of a report as a node streams it. The last line has Answer or Fault.
type Line struct {
	// Percent is how much of the audit trail is read.
	Percent int `json:"percent"`
	// These are parts of the answer's lists, which can be long.
	Points          []stats.Point              `json:"points,omitempty"`
	Holders         []Holder                   `json:"holders,omitempty"`
	Recommendations []recommend.Recommendation `json:"verdicts,omitempty"`
	Charges         []Charge                   `json:"charges,omitempty"`
	Sessions        []*Session                 `json:"sessions,omitempty"`
	Answer          *Answer                    `json:"answer,omitempty"`
	Fault           *core.Fault                `json:"fault,omitempty"`
}

// applyFilters hides the pools that don't match the question's vendor, server or product of units, in the same way as
// pools that the user may not see. The history knows a product only by name, so these filters have to select pools.
func (r *reportRun) applyFilters() {
	// Only a user who sees all pools is told that a vendor or a server is unknown.
	view := r.source.State
	mayNote := view != nil && !r.seesOnlySomePools
	if vendor := r.question.Vendor; vendor != "" {
		id := r.vendorID(vendor)
		r.restrictTo(func(p *fsmpb.Pool) bool { return contracts.VendorOf(p.Contract) == id })
		if mayNote {
			if _, known := view.VendorIDByName(vendor); !known {
				r.notef("there is no vendor %s", vendor)
			}
		}
	}
	if server := r.question.Server; server != "" {
		ofServer := func(p *pools.Pool) bool { return p.Monitoring.GetServer() == server }
		prefix := pools.MonitoredPoolName(server, "")
		r.restrictTo(func(p *fsmpb.Pool) bool { return strings.HasPrefix(p.Name, prefix) })
		if mayNote && !slices.ContainsFunc(view.PoolDefinitions(), ofServer) {
			r.notef("no server is monitored under the name %s", server)
		}
	}
	r.restrictToUnitPools()
}

// restrictToUnitPools handles a question about a product of units, such as "credits". Nobody checks out credits, so a
// usage report shows the pools that spend them instead.
func (r *reportRun) restrictToUnitPools() {
	units := r.question.Product
	pools := map[string]bool{}
	for name, stock := range r.unitPools {
		vendor := contracts.VendorOf(r.source.State.PoolDefinition(name).Contract)
		if stock.Units == units && (r.question.Vendor == "" || vendor == r.vendorID(r.question.Vendor)) {
			pools[name] = true
		}
	}
	if len(pools) > 0 && r.question.Kind != "verdict" && r.question.Kind != "what-if" {
		r.question.Product = ""
		r.unitsProduct = units
		r.restrictTo(func(p *fsmpb.Pool) bool { return pools[p.Name] })
		if r.countsUnits() {
			r.notef("the numbers are " + InUnits)
		}
	}
}

func (r *reportRun) restrictTo(wanted func(*fsmpb.Pool) bool) {
	before := r.source
	r.source.MaySeePool = func(p *fsmpb.Pool, at time.Time) bool { return wanted(p) && before.maySee(p, at) }
}

// vendorID returns the prefix of a vendor's contract IDs (rule V2). The ID of the cluster's first vendor is "", and
// that of any other vendor is its name.
func (r *reportRun) vendorID(name string) string {
	if name == contracts.FirstVendor {
		return ""
	}
	if r.source.State == nil {
		return name
	}
	id, _ := r.source.State.VendorIDByName(name) // an unknown name comes back unchanged
	return id
}

// vendorName is the reverse of vendorID.
func (r *reportRun) vendorName(id string) string {
	if id == "" && r.source.State != nil {
		id = r.source.State.VendorName(id)
	}
	return cmp.Or(id, contracts.FirstVendor)
}

func (s Source) maySee(pool *fsmpb.Pool, at time.Time) bool {
	return s.MaySeePool == nil || s.MaySeePool(pool, at)
}

func (s Source) maySeeSeries(label *stats.Label) bool {
	return s.MaySeePool == nil || s.MaySeePool(
		&fsmpb.Pool{Name: label.Pool, Site: label.Site, Contract: label.Contract}, core.TimeFromMs(label.CreatedMs))
}

// stateOfAllCustomers is for the shared caches, which must not depend on who asked first.
func (s Source) stateOfAllCustomers() *fsm.View {
	if s.State == nil {
		return nil
	}
	return s.State.ForCustomer("")
}

// askedByCustomer reports whether a hosted customer has asked, who must learn nothing about the others (rule M1).
func (r *reportRun) askedByCustomer() bool {
	return r.source.State != nil && r.source.State.Customer() != ""
}
