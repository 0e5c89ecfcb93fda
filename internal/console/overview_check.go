package console

import (
	"cmp"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health"
	"github.com/licet/licet/internal/health/topology"
	"github.com/licet/licet/internal/humanize"
)

// checkContracts also finds out which contracts belong to hosted customers.
func (s *survey) checkContracts() error {
	if !s.may(roles.MayReadContracts) {
		return nil
	}
	a, err := s.api.Contracts(s.ctx, client.ContractPage{Limit: mostListed}, local)
	if err != nil {
		return err
	}
	var current []apiv1.Contract
	var found, ended page
	for _, x := range a.Value.Contracts {
		// A hosted customer sees a customer ID on their own contracts too, but lacks the right to read everything.
		hosted := x.CustomerID != "" && s.may(roles.MayRead)
		s.ownContracts[x.ID] = !hosted
		s.hosting = s.hosting || hosted
		switch {
		case hosted || x.Ended && x.Replaced || s.now.Sub(x.Ends) >= endedLately:
		case x.Ended:
			// The contract may have been left to expire on purpose.
			s.noteEnd(&ended, "warn", x)
		default:
			current = append(current, x)
		}
	}
	s.checkShortfalls(a.Value)
	s.blocked.few(&ended, false, "contracts", "/contracts")
	s.noteContracts(&found, current...)
	s.due.few(&found, a.Value.Next != "" && !s.hosting, "contracts", "/contracts")
	if s.hosting {
		return s.dueCustomers(&s.customers)
	}
	return nil
}

func (s *survey) checkPools() (err error) {
	if s.pools, err = s.allPools(); err != nil {
		return err
	}
	s.own = slices.DeleteFunc(slices.Clone(s.pools), func(x apiv1.Pool) bool {
		return s.ofCustomer(x.Definition.Contract)
	})
	for _, w := range noun.StaleServerWarnings(s.own) {
		s.blocked.note("fail", []link{{Text: "View pools", To: "/pools"}}, "%s %s", sentence(w.What), w.Next)
	}
	var ended []string
	for _, x := range s.own {
		end := x.Definition.ValidUntil
		if x.State == apiv1.PoolStateEnded && end != nil && s.now.Sub(*end).Abs() < endedLately {
			ended = append(ended, x.Definition.Name)
		}
	}
	if ended != nil {
		s.blocked.note("warn", []link{{Text: "View pools", To: "/pools"}},
			humanize.PluralWord(len(ended), "Pool %s has expired.", "Pools %s have expired."), humanize.AbbreviateList(ended))
	}
	s.fullPoolTable()
	s.noteSupplies(&s.due, s.own)
	return nil
}

// fullPools returns the pools that deny checkouts, the worst first (rule P9). Stale pools are reported by server.
func fullPools(pools []apiv1.Pool) []apiv1.Pool {
	byLevel := map[string][]apiv1.Pool{}
	for _, x := range pools {
		if level := trouble(x); level != "" && (x.Watch == nil || !x.Watch.Stale) {
			byLevel[level] = append(byLevel[level], x)
		}
	}
	slices.SortStableFunc(byLevel["warn"], func(a, b apiv1.Pool) int {
		return cmp.Compare(b.Use.Waiting, a.Use.Waiting)
	})
	return append(byLevel["fail"], byLevel["warn"]...)
}

// waitingIn counts requests, of which one person may have several (rule Q5).
func waitingIn(pools []apiv1.Pool) (n uint64) {
	for _, x := range pools {
		if noun.IsMonitored(x) || x.Watch == nil {
			n += x.Use.Waiting
		}
	}
	return n
}

func (s *survey) fullPoolTable() {
	full := fullPools(s.own)
	if len(full) == 0 {
		return
	}
	t := s.blocked.table("Pools that deny checkouts", "", "Pool", stateHead, "In use", "Waiting", "First in the queue")
	t.Ordered = true
	for _, x := range full[:min(len(full), fewNotes)] {
		name := cell{Text: x.Definition.Name, To: address("pools", x.Definition.Name)}
		t.add(name, poolState(x), noun.Usage{Used: x.Use.Used, Size: noun.PoolCapacity(x)}, x.Use.Waiting, s.firstWaiting(x))
	}
	if len(full) > fewNotes {
		t.Actions = []link{{Text: "View all " + humanize.Plural(len(full), "pool"), To: "/pools?full=true"}}
	}
}

func (v *visit) firstWaiting(x apiv1.Pool) cell {
	if x.Use.Waiting == 0 {
		return cell{}
	}
	a, err := v.api.Tickets(v.ctx, x.Definition.Name, 0, fewNotes, local)
	if err != nil {
		return cell{}
	}
	for _, t := range a.Value.Tickets {
		if t.State == apiv1.TicketStateWaiting {
			return phrase{v.personLink(t.User)}.then(", for " + humanize.FormatElapsed(v.now.Sub(t.Since))).cell()
		}
	}
	return cell{}
}

func (s *survey) checkInstances() error {
	a, err := s.api.Instances(s.ctx, client.InstancePage{Limit: mostListed}, local)
	if err != nil {
		return err
	}
	var short, over page
	contracts := map[string]*apiv1.Contract{}
	for _, x := range a.Value.Instances {
		if s.ofCustomer(x.Contract) {
			continue
		}
		for _, words := range excess(x) {
			over.note("fail", []link{{Text: "View users", To: address("instances", x.Serial), Of: x.Name}}, "%s", words)
		}
		s.noteShortages(&short, x, contracts)
	}
	s.blocked.few(&short, false, "instances", "/instances")
	s.due.few(&over, a.Value.Next != 0 && !s.hosting, "instances", "/instances")
	return nil
}

// checkCluster reports a network partition, the essential health checks, and failed notifications.
func (s *survey) checkCluster() error {
	if s.hosted() {
		return nil
	}
	a, err := s.api.Status(s.ctx)
	if err != nil {
		return err
	}
	s.noteRides(&s.alarms, a.Value)
	snapshot := &health.Snapshot{Nodes: []health.Node{{Value: &a.Value}}}
	if !s.may(roles.MayRead) {
		a.Value.History = nil // the audit trail doesn't concern this visitor
		s.noteHealth(snapshot)
		return nil
	}
	if snapshot.Members, err = s.members(); err != nil {
		s.alarms.note("fail", nil, "%s", say(err))
	} else {
		s.nodes = []keyFigure{countHealthyNodes(snapshot.Members)}
	}
	s.noteHealth(snapshot)
	return s.checkDeliveries()
}

func countHealthyNodes(members topology.Cluster) keyFigure {
	healthy := len(members.Healthy())
	value := noun.FormatValue(healthy) + " of " + noun.FormatValue(len(members))
	count := keyFigure{Value: value, Of: "nodes healthy", To: "/cluster"}
	if healthy < len(members) {
		count.Level = "fail"
	}
	return count
}

// healthHeadings introduce the findings of each health check on the overview.
var healthHeadings = map[string]string{
	"time":     "The time is wrong: ",
	"links":    "A link is broken: ",
	"history":  "Old audit entries will be deleted too soon: ",
	"backups":  "Check the backups: ",
	"recovery": "Check the recovery file: ",
}

// noteHealth adds one note for each thing to do, however many nodes need it.
func (s *survey) noteHealth(snapshot *health.Snapshot) {
	var report health.Report
	report.CheckEssentials(snapshot, s.may(roles.MayAdminister))
	problems := slices.DeleteFunc(report.Findings, func(f health.Finding) bool { return f.Result == health.Passed })
	for _, group := range grouped(problems, func(f health.Finding) string { return f.Next }) {
		var details []string
		for _, finding := range group {
			details = append(details, finding.Detail)
		}
		first := group[0]
		level := string(first.Result)
		text := healthHeadings[first.Check] + humanize.JoinNonEmpty("; ", details...)
		switch first.Check {
		case "members":
			s.alarms.note(level, []link{{Text: "View health checks", To: "/cluster/checks"}},
				"%s The other sites keep working.", sentence(text))
		case "time", "links":
			s.alarms.advise(level, text, first.Next)
		default:
			s.due.advise(level, text, first.Next)
		}
	}
}

func (s *survey) checkDeliveries() error {
	for _, state := range []string{"dead", "waiting"} {
		first := client.DeliveryPage{State: state, NumberPage: client.NumberPage{Limit: pageRows}}
		a, err := s.api.Deliveries(s.ctx, first, local)
		if err != nil {
			return err
		}
		// Whoever sent a failed test has seen the failure.
		failed := func(x apiv1.Delivery) bool { return x.Reason != "" && x.Kind != "test" }
		if i := slices.IndexFunc(a.Value.Deliveries, failed); i >= 0 {
			x := a.Value.Deliveries[i]
			s.due.note("warn", []link{{Text: "View notifications", To: "/cluster/deliveries"}},
				"A notification to %s couldn't be delivered.", cmp.Or(x.Address, x.Webhook))
			break
		}
	}
	return nil
}
