package console

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/health/topology"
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
		// A hosted customer's own contracts have the id too.
		hosted := x.CustomerID != "" && s.may(roles.MayRead)
		s.ownContracts[x.ID], s.hosting = !hosted, s.hosting || hosted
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
	for _, w := range noun.StaleServers(s.own) {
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
			either(len(ended) == 1, "Pool %s has expired.", "Pools %s have expired."), noun.Some(ended))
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
		n += either(noun.Monitored(x) || x.Watch == nil, x.Use.Waiting, 0)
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
		t.add(name, poolState(x), noun.Use{Used: x.Use.Used, Size: noun.Has(x)}, x.Use.Waiting, s.firstWaiting(x))
	}
	if len(full) > fewNotes {
		t.Actions = []link{{Text: "View all " + noun.Count(len(full), "pool"), To: "/pools?full=true"}}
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
			return phrase{v.personLink(t.User)}.then(", for " + noun.Lasting(v.now.Sub(t.Since))).cell()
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

// checkCluster reports a network partition, a wrong time, and a history that is too short.
func (s *survey) checkCluster() error {
	if s.hosted() {
		return nil
	}
	a, err := s.api.Status(s.ctx)
	if err != nil {
		return err
	}
	s.noteRides(&s.alarms, a.Value)
	if a.Value.TimeAheadMs != 0 {
		what, next := noun.WrongTime(a.Value.TimeAheadMs)
		s.alarms.advise("fail", "The time is wrong: "+what, next)
	}
	if !s.may(roles.MayRead) {
		return nil
	}
	if a.Value.History != nil {
		if what, next := noun.Reach(a.Value.ID, a.Value.History); next != "" {
			s.due.advise("warn", "Old audit entries will be deleted too soon: "+what, next)
		}
	}
	s.checkNodes()
	return s.checkDeliveries()
}

func (s *survey) checkNodes() {
	members, err := s.members()
	if err != nil {
		s.alarms.note("fail", nil, "%s", say(err))
		return
	}
	checks := []link{{Text: "View health checks", To: "/cluster/checks"}}
	down := topology.Cluster(members).Where(func(m apiv1.Member) bool { return !m.Healthy }).IDs()
	var expiring []string
	for _, m := range members {
		if ends := m.CertificateEnds; ends != nil && time.Until(*ends) < noun.CertificateSoon {
			expiring = append(expiring, "node "+m.ID+" on "+ends.In(s.zone).Format("2 Jan 2006"))
		}
	}
	s.nodes = []keyFigure{{
		Value: noun.Text(len(members)-len(down)) + " of " + noun.Text(len(members)), Of: "nodes healthy",
		Level: either(down == nil, "", "fail"), To: "/cluster",
	}}
	if down != nil {
		s.alarms.note("fail", checks, either(len(down) == 1, "Node %s is", "Nodes %s are")+
			" unreachable. The other sites keep working.", noun.Some(down))
	}
	noteLinks(&s.alarms, members)
	if expiring != nil {
		s.due.note("warn", checks, "Certificates expire soon: %s.", noun.Some(expiring))
	}
	s.checkSafeguards(members)
}

// checkSafeguards has one note for each thing to do, however many nodes need it.
func (s *survey) checkSafeguards(members []apiv1.Member) {
	lines := noun.Safeguards(members, time.Now())
	if s.may(roles.MayAdminister) {
		lines = append(lines, noun.NotCopied(members)...)
	}
	lines = slices.DeleteFunc(lines, func(x noun.Upkeep) bool { return x.Next == "" })
	for _, same := range grouped(lines, func(x noun.Upkeep) string { return x.Next }) {
		var what []string
		for _, x := range same {
			what = append(what, x.What)
		}
		check := either(same[0].Check == "backups", "backups", "recovery file")
		s.due.advise("warn", "Check the "+check+": "+noun.Joined("; ", what...), same[0].Next)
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
