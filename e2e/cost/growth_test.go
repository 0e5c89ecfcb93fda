package cost_test

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/licet/licet/api"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report"
)

var growing = flag.Bool("growth", false, "compare steps at two sizes; needs the build of `make growth`")

const (
	declared = "testdata/growth.txt"
	// largeScale is how many times larger the second company is.
	largeScale = 10
	// spareSteps are always allowed, because a deeper B-tree can double the cost of a very cheap request.
	spareSteps = 50
)

// mayGrow has the factor by which the steps may rise in the large company. Both leave room for a logarithm.
var mayGrow = map[string]float64{"constant": 1.5, "linear": 1.5 * largeScale}

var bodyKind = new(fsmpb.Body).ProtoReflect().Descriptor().Oneofs().ByName("kind")

// declaration says how the cost of some routes and kinds of command may grow.
type declaration struct {
	names  []string
	growth string
	// actions measure it. There are none if it is only declared.
	actions []action
}

// action is an indented line of the file.
type action struct {
	line int
	text string
	// readsAllBuyers is true for a page that may grow with the number of buyers.
	readsAllBuyers bool
}

// usage is what an action has cost, and the route and the kinds of command that it has used.
type usage struct {
	steps map[string]int64
	names []string
}

func (u usage) total() (sum int64) {
	for _, n := range u.steps {
		sum += n
	}
	return sum
}

func readDeclarations(t *testing.T) (all []declaration) {
	t.Helper()
	file, err := os.ReadFile(declared)
	check(t, err)

	heading := regexp.MustCompile(`^(\w[\w ]*): (?:(constant)|(linear), because .+)$`)
	for i, line := range strings.Split(string(file), "\n") {
		text := strings.TrimSpace(line)
		switch m := heading.FindStringSubmatch(line); {
		case text == "" || text[0] == '#':
		case m != nil:
			all = append(all, declaration{names: strings.Fields(m[1]), growth: m[2] + m[3]})
		case line[0] == '\t' && all != nil:
			last := &all[len(all)-1]
			text, _, readsAllBuyers := strings.Cut(text, " # reads all buyers, because ")
			last.actions = append(last.actions, action{i + 1, text, readsAllBuyers})
		default:
			t.Fatalf("%s:%d: want `NAMES: constant` or `NAMES: linear, because REASON`", declared, i+1)
		}
	}
	return all
}

// routeNames returns each route's operationId, by its pattern for http.ServeMux.
func routeNames(t *testing.T) map[string]string {
	t.Helper()
	spec, err := openapi3.NewLoader().LoadFromData(api.OpenAPI)
	check(t, err)

	names := map[string]string{}
	for path, item := range spec.Paths.Map() {
		for method, operation := range item.Operations() {
			names[method+" "+path] = operation.OperationID
		}
	}
	return names
}

func TestEveryCostIsDeclared(t *testing.T) {
	existing := slices.AppendSeq([]string{background, page}, maps.Values(routeNames(t)))
	for i := range bodyKind.Fields().Len() {
		existing = append(existing, string(bodyKind.Fields().Get(i).Message().Name()))
	}

	var names []string
	for _, d := range readDeclarations(t) {
		names = append(names, d.names...)
	}
	for _, name := range without(existing, names) {
		t.Errorf("e2e/cost/%s must declare how the cost of %s may grow", declared, name)
	}
	for _, name := range without(names, existing) {
		t.Errorf("e2e/cost/%s declares %s, which is neither a route nor a kind of command", declared, name)
	}
}

func TestEveryPageAndReportIsMeasured(t *testing.T) {
	source, err := os.ReadFile("../../console/console.go")
	check(t, err)
	var patterns []string
	for _, route := range regexp.MustCompile(`\{path: "([^"]+)".* page: `).FindAllStringSubmatch(string(source), -1) {
		if route[1] != "/live" && route[1] != "/secret" { // one waits for a change, and the other needs a form's result
			patterns = append(patterns, route[1])
		}
	}
	for _, kind := range report.Kinds {
		patterns = append(patterns, "/v1/reports/"+kind)
	}

	mux := http.NewServeMux()
	for _, pattern := range patterns {
		mux.Handle(pattern, http.NotFoundHandler())
	}
	var measured []string
	for _, d := range readDeclarations(t) {
		for _, a := range d.actions {
			if verb, path, _ := strings.Cut(a.text, " "); verb == "open" || verb == "GET" {
				_, pattern := mux.Handler(httptest.NewRequestWithContext(t.Context(), "GET", path, nil))
				measured = append(measured, pattern)
			}
		}
	}
	if missing := without(patterns, measured); len(missing) > 0 || len(patterns) < 40 {
		t.Errorf("e2e/cost/%s must measure these of the %d pages and reports: %v", declared, len(patterns), missing)
	}
}

func TestGrowth(t *testing.T) {
	if !*growing {
		t.Skip("`make growth` runs it")
	}
	declarations := readDeclarations(t)
	var small, large map[action]usage
	// Both nodes need the same bubble, because the process's compressor has a channel.
	synctest.Test(t, func(t *testing.T) {
		nextDay := time.After(24 * time.Hour)
		small = measure(t, declarations, 1)
		<-nextDay
		large = measure(t, declarations, largeScale)
	})

	for _, d := range declarations {
		var used []string
		for _, a := range d.actions {
			used = append(used, large[a].names...)
			compare(t, a, d.growth, small[a], large[a])
		}
		if unused := without(d.names, used); d.actions != nil && len(unused) > 0 {
			t.Errorf("%s:%d: these actions don't measure %v, but %v", declared, d.actions[0].line, unused, used)
		}
	}
}

// TestGrowthWithBuyers opens every page again, in a company that stays the same while its buyers become more.
func TestGrowthWithBuyers(t *testing.T) {
	if !*growing {
		t.Skip("`make growth` runs it")
	}
	var actions []action
	for _, d := range readDeclarations(t) {
		actions = append(actions, d.actions...)
	}
	actions = slices.DeleteFunc(actions, func(a action) bool {
		return !strings.HasPrefix(a.text, "open ") && a.text != "GET /metrics"
	})

	synctest.Test(t, func(t *testing.T) {
		c := newCompany(t, 1)
		defer c.stop()
		c.routeOf = func(*http.Request) string { return "" }
		c.do(`PATCH /v1/vendors/first {"name":"west"}`)
		c.do(`PUT /v1/prices/sim {"cents":420000}`)
		go c.api.FollowCustomers(t.Context())

		const few, many = contracts.ManyCustomers, 4 * contracts.ManyCustomers
		var usages [2][]usage
		for i, buyers := range [][2]int{{fewBuyers, fewBuyers + few}, {fewBuyers + few, fewBuyers + many}} {
			c.addBuyers(buyers[0], buyers[1])
			c.wait(time.Hour) // what the console has cached expires
			c.open("/sign-in?token=" + operator)
			for _, a := range actions {
				u := c.measure(a.text)
				if len(u.names) > 1 { // recording an access is a write, which may pay for earlier ones
					u = c.measure(a.text)
				}
				usages[i] = append(usages[i], u)
			}
		}
		for i, a := range actions {
			growth := "constant"
			if a.readsAllBuyers {
				growth = "linear"
			}
			compare(t, a, growth, usages[0][i], usages[1][i])
		}
		c.checkSums(fewBuyers + many)
	})
}

// checkSums checks that the pages are still right about the buyers whom they no longer read.
func (c *company) checkSums(buyers int) {
	c.open("/sign-in?token=" + operator)
	inUse := fmt.Sprintf("%d of %d", buyers, 5*buyers)
	for _, x := range []struct {
		path, text string
		has        bool
	}{
		{"/products", inUse, true},
		{"/products/app", inUse, true},
		{"/products/app", fmt.Sprintf("%d customers have %d seats", buyers, 5*buyers), true},
		{"/products/app?pool=buyer2", "Total for chargeback", true},
		{"/reports/usage", ">farm<", true},
		{"/reports/usage", "buyer0", false},
		{"/reports/usage?customers=on", "buyer0", true},
		{"/reports/idle", "covers only your own pools", true},
	} {
		if strings.Contains(c.open(x.path), x.text) != x.has {
			c.t.Errorf("%s: has %q is %t", x.path, x.text, !x.has)
		}
	}

	const ownPools, ownContracts = 26, 13
	metrics := c.do("GET /metrics").answer.Body.String()
	for _, line := range []string{
		fmt.Sprintf(`licet_pool_seats_used{pool="_other",product="_other"} %d`, buyers),
		fmt.Sprintf(`licet_pool_seats_free{pool="_other",product="_other"} %d`, 4*buyers),
		`licet_pool_seats_used{pool="spill",product="sim"} 4`,
		`licet_contract_seats{contract="order0",product="sim"} 10000`,
		"licet_pool_series_omitted 0",
		fmt.Sprint("licet_pools ", buyers+ownPools),
		fmt.Sprint("licet_contracts ", buyers+ownContracts),
	} {
		if !strings.Contains(metrics, line+"\n") {
			c.t.Errorf("/metrics lacks %s", line)
		}
	}
}

func compare(t *testing.T, a action, growth string, from, to usage) {
	t.Helper()
	row := fmt.Sprintf("%-8s %8d %9d  line %d: %.90s", growth, from.total(), to.total(), a.line, a.text)
	switch {
	case from.total() == 0:
		t.Fatalf("%s\nnothing was counted; run `make growth`", row)
	case float64(to.total()) > mayGrow[growth]*float64(from.total())+spareSteps:
		t.Errorf("GROWS %s%s", row, steepestLines(from, to, mayGrow[growth]))
	default:
		t.Logf("ok    %s", row)
	}
}

// measure carries out all actions in a new company.
func measure(t *testing.T, declarations []declaration, scale int) map[action]usage {
	routes, mux := routeNames(t), http.NewServeMux()
	for pattern := range routes {
		mux.Handle(pattern, http.NotFoundHandler())
	}

	c := newCompany(t, scale)
	defer c.stop()
	c.routeOf = func(r *http.Request) string {
		_, pattern := mux.Handler(r)
		return routes[pattern]
	}

	usages := map[action]usage{}
	for _, d := range declarations {
		for _, a := range d.actions {
			usages[a] = c.measure(a.text)
		}
	}
	return usages
}

// steepestLines lists the lines of code that are furthest above the allowed growth.
func steepestLines(from, to usage, factor float64) (text string) {
	excess := func(line string) float64 { return float64(to.steps[line]) - factor*float64(from.steps[line]) }
	lines := slices.SortedFunc(maps.Keys(to.steps), func(a, b string) int {
		return cmp.Or(cmp.Compare(excess(b), excess(a)), cmp.Compare(a, b))
	})
	for _, line := range lines[:min(len(lines), 8)] {
		if excess(line) > 0 {
			text += fmt.Sprintf("\n%8d %9d  %s", from.steps[line], to.steps[line], line)
		}
	}
	return text
}

func without(list, others []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(name string) bool { return slices.Contains(others, name) })
}
