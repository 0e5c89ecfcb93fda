package convert

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pooling"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/display/noun"
)

// The API and the protobuf messages call the status of a monitored pool's server Watch.

// PoolStatus is like Pool, and adds what a stored record lacks: the pool's end, capacity and free seats.
func PoolStatus(status seats.PoolStatus) apiv1.Pool {
	return poolWithOutlook(status, pooling.NewOutlook(status.Tables))
}

// PoolsIn returns a function that works out and converts the status of each pool of a list, which share some work.
func PoolsIn(t *seats.Tables) func(*pools.Pool) apiv1.Pool {
	outlook := pooling.NewOutlook(t)
	return func(p *pools.Pool) apiv1.Pool { return poolWithOutlook(t.PoolStatus(p), outlook) }
}

func poolWithOutlook(status seats.PoolStatus, outlook pooling.Outlook) apiv1.Pool {
	record := &fsmpb.PoolRecord{
		Pool:      status.Pool.Pool,
		Active:    status.Active,
		Ended:     status.HasEnded,
		CreatedMs: status.CreatedMs,
		Deleting:  status.Deleting,
		Revision:  status.Revision,
		Stock:     status.Stock,
		Watch:     status.Monitoring,

		CompanyDomain: string(status.CompanyDomain),
		Maintenance:   status.Maintenance,
	}
	out := Pool(record, status.Use)
	if out.Watch != nil {
		out.Watch.Seen = &status.ObservedAt
	}
	out.Use.OfferedSeats = slices.Collect(status.Offered.Numbers)
	out.Use.HeldBackSeats = slices.Collect(status.HeldBack.Numbers)
	out.Ends = &status.Ends
	out.Expiry = &status.Expiry
	if reduction := outlook.NextShrinking(status.Pool); reduction != nil {
		out.Shrinks = &apiv1.PoolShrinking{
			Contract: reduction.Contract,
			Product:  reduction.Line,
			At:       Time(reduction.AtMs),
			From:     reduction.From,
			To:       reduction.To,
		}
	}
	out.Supply = supplyOf(status, out.Shrinks)
	addCapacityAndFreeSeats(&out.Use, status)
	return out
}

func addCapacityAndFreeSeats(poolUse *apiv1.PoolUse, status seats.PoolStatus) {
	poolCapacity, productCapacities := status.Capacities()
	poolUse.Capacity = &poolCapacity.N
	poolUse.LimitedBy = string(poolCapacity.LimitedBy)
	var mostFree uint64
	// status.Free and productCapacities are in the order of status.Products.
	for i, free := range status.Free {
		name := status.Products[i].Name
		use := poolUse.Products[name]
		use.Free = &free.Seats
		use.Reserved = free.Reserved
		use.Lingering = status.Tables.LingeringSeats(status.Pool, name)
		use.NoneFree = string(free.Why)
		use.Dropped, use.Counted = free.Dropped, free.Counted
		use.Capacity = &productCapacities[i].N
		use.LimitedBy = string(productCapacities[i].LimitedBy)
		poolUse.Products[name] = use
		mostFree = max(mostFree, free.Seats)
	}
	// The products share the pool's seats, so their free seats don't add up.
	poolUse.Free = &mostFree
}

var convertDefinition = objectConverter(
	noun.PoolDefinitionFields, reflect.TypeFor[fsmpb.Pool](), reflect.TypeFor[apiv1.PoolDefinition](),
)

// Pool converts a pool and its current use for the API.
func Pool(record *fsmpb.PoolRecord, use *fsmpb.PoolUse) apiv1.Pool {
	queuedAtServer := record.GetWatch().GetQueued() // a monitored server has a queue of its own
	out := apiv1.Pool{
		Revision: record.GetRevision(),
		State:    apiv1.PoolStateInactive,
		Created:  Time(record.GetCreatedMs()),
		Use: apiv1.PoolUse{
			Used:     use.GetUsed(),
			Offered:  use.GetOffered(),
			Waiting:  use.GetWaiting() + queuedAtServer,
			Products: make(map[string]apiv1.ProductUse),
		},
	}
	convertDefinition(reflect.ValueOf(record.GetPool()).Elem(), reflect.ValueOf(&out.Definition).Elem())
	pool := pools.Pool{Pool: record.GetPool()}
	out.Definition.TrustCallerGroups = new(pool.TrustsCaller())
	out.CompanyDomain = record.GetCompanyDomain()
	out.Watch = monitoringOf(record.GetWatch())
	out.Maintenance = Maintenance(record.GetPool(), record.GetMaintenance())
	// In a pool of units, the stock names them, and says how many a seat of each product costs.
	out.Units = record.GetStock().GetUnits()
	costs := base.QuantitiesFromProto(record.GetStock().GetCosts())
	for _, product := range use.GetProducts() {
		out.Use.Products[product.Name] = apiv1.ProductUse{
			Used:     product.Used,
			Offered:  product.Offered,
			Borrowed: product.Borrowed,
			Cost:     costs.Get(product.Name),
			Waiting:  product.Waiting + queuedAtServer,
		}
	}
	switch {
	case record.GetDeleting():
		out.State = apiv1.PoolStateDeleting
	case record.GetEnded():
		out.State = apiv1.PoolStateEnded
	case record.GetActive():
		out.State = apiv1.PoolStateActive
	}
	return out
}

// supplyOf converts what each contract supplies to a pool. It returns nil for a pool with only one contract.
func supplyOf(status seats.PoolStatus, shrinks *apiv1.PoolShrinking) *apiv1.PoolSupply {
	if len(status.Supplies) == 0 {
		return nil
	}
	out := &apiv1.PoolSupply{Now: status.SuppliedSeats, Shrinks: shrinks}
	for _, supply := range status.Supplies {
		out.Contracts = append(out.Contracts, apiv1.PoolContract{
			Contract: supply.Contract,
			Start:    Time(supply.StartMs),
			Expiry:   &supply.Expiry,
			Ends:     Time(supply.EndsMs),
			Proven:   supply.Proven,
			Allotted: supply.Allotted.Map(),
			Used:     supply.Used.Map(),
			// products whose seats this contract defines differently, and so doesn't supply
			Unlike: supply.IncompatibleProducts,
		})
	}
	return out
}

// monitoringOf converts the status of a monitored pool's server. It returns nil for other pools.
func monitoringOf(watch *fsmpb.Watch) *apiv1.Watch {
	if watch == nil {
		return nil
	}
	out := &apiv1.Watch{
		Server:  watch.Server,
		Stale:   watch.Stale,
		Queued:  watch.Queued,
		NoRoom:  watch.NoRoom,
		Logged:  watch.Logged,
		Ignored: watch.Ignored,
	}
	var dates []apiv1.Expiry
	for _, expiry := range watch.Expiries {
		dates = append(dates, apiv1.Expiry{Ends: Time(expiry.EndsMs), Seats: expiry.Seats})
	}
	out.Expiries = OptionalList(dates)
	out.Permanent = watch.Permanent
	return out
}

// StandbySeats lists, by product and site, the seats that a pool sets aside for use during a network partition.
// spent has the standby leases that this node can't grant.
func StandbySeats(v *fsm.View, p *pools.Pool, spent []uint64) (list []apiv1.StandbySeats) {
	for _, product := range p.Products {
		for _, site := range product.Standby {
			entry := apiv1.StandbySeats{Product: product.Name, Site: site.Name}
			entry.Ready, entry.Unconfirmed = v.StandbySeats(p, product.Name, site.Name, spent)
			list = append(list, entry)
		}
	}
	return list
}

// Group converts a group without its members, and adds the pools that refer to it.
func Group(v *fsm.View, g *groups.Group) apiv1.Group {
	return apiv1.Group{
		Name:     g.Name,
		Size:     g.Size(),
		Revision: g.Revision(),
		Pools:    append([]string{}, v.PoolsNaming(g)...), // never nil, so that JSON has [] instead of null
	}
}

// GroupWithMembers is like Group, and adds the members.
func GroupWithMembers(v *fsm.View, g *groups.Group) apiv1.Group {
	out := Group(v, g)
	out.Members = GroupMembers(g.Members)
	return out
}

// GroupMembers converts the users, hosts and networks of a group.
func GroupMembers(m *fsmpb.Members) *apiv1.GroupMembers {
	return &apiv1.GroupMembers{Users: m.GetUsers(), Machines: m.GetMachines(), Networks: m.GetNetworks()}
}

// In field names, Anchor is a lease's home node, Ride is its extension of a lease, and Watched means monitored.

// Lease converts a lease for the API, without its handle or borrow token.
func Lease(status *fsmpb.LeaseStatus) apiv1.Lease {
	lease := status.GetLease()
	// OptionalList would allocate.
	var numbers, partNumbers *[]uint32
	if len(lease.GetSeatNumbers()) > 0 {
		numbers = &lease.SeatNumbers
	}
	if len(status.GetPartNumbers()) > 0 {
		partNumbers = &status.PartNumbers
	}
	var sharedWith *[]uint64
	if len(status.GetSharedWith()) > 0 {
		sharedWith = &status.SharedWith
	}
	seatCount := max(lease.GetCount(), 1) // a connection to a project has a count of 0
	// In a LeaseStatus, Anchorage describes a revocation. The seats stay until the holder or the home node confirms it.
	revocation := lease.GetAnchorage()
	return apiv1.Lease{
		SeatNumbers: numbers,
		OwnSeats:    namedSeats(status),
		PartNumbers: partNumbers,
		Job:         lease.GetJob(),
		Watched:     status.GetWatched(),
		Outside:     lease.GetOutside(),
		ID:          lease.GetId(),
		Pool:        lease.GetPool(),
		Product:     lease.GetProduct(),
		User:        lease.GetUser(),
		Client:      lease.GetClient(),
		Count:       lease.GetCount(),
		Project:     lease.GetProject(),
		Reservation: lease.GetReservation(),
		Reserved:    lease.GetReserved(),
		TTL:         lease.GetTtl(),
		Since:       Time(lease.GetSinceMs()),
		Ends:        Time(status.GetEndsMs()),
		Borrow:      lease.GetBorrow(),
		Lingering:   lease.GetLingering(),
		Renewals:    lease.GetRenewals(),
		CostCentre:  lease.GetCostCentre(),
		Units:       seatCount * lease.GetCharge().GetCost(),
		Contracts:   contractsOfCharge(lease.GetCharge()),
		Locked:      lease.GetLocked(),
		Replaced:    status.GetReplaced(),
		SharedWith:  sharedWith,
		Moved:       status.GetMoved(),
		Seat:        lease.GetSeat(),
		Idle:        lease.GetIdle(),
		IdleAfter:   status.GetIdleAfter(),
		Warned:      lease.GetWarned(),
		Anchor:      HomeSite(status.GetAnchor()),
		RideUntil:   PartitionGraceEnd(status.GetAnchor()),
		Riding:      status.GetAnchor().GetRiding(),
		Revoked:     revocation != nil && (status.GetAnchor() != nil || revocation.AwaitsHolder),
	}
}

// namedSeats returns the shared resources, such as test rigs, that a lease holds. It returns nil if the pool has none.
func namedSeats(status *fsmpb.LeaseStatus) *[]apiv1.LentSeat {
	if len(status.GetSeatNames()) == 0 {
		return nil
	}
	list := make([]apiv1.LentSeat, len(status.SeatNames))
	for i, name := range status.SeatNames {
		list[i] = apiv1.LentSeat{Number: status.Lease.SeatNumbers[i], Name: name}
	}
	return &list
}

func contractsOfCharge(charge *fsmpb.Charge) string {
	var keys []string
	for _, x := range charge.GetContracts() {
		keys = append(keys, x.Name)
	}
	return strings.Join(keys, ", ")
}

// Renewal converts a renewed lease for the API. It raises a TTL of 0 to 1 second, the minimum that earlier releases
// promised. That does no harm: the TTL is 0 only after a warning that has told the holder when the lease will end.
func Renewal(status *fsmpb.LeaseStatus) apiv1.Renewed {
	out := apiv1.Renewed{
		Lease:     status.GetLease().GetId(),
		TTL:       max(status.GetLease().GetTtl(), 1),
		Renewals:  status.GetLease().GetRenewals(),
		Ends:      Time(status.GetEndsMs()),
		IdleAfter: status.GetIdleAfter(),
		Warned:    status.GetLease().GetWarned(),
		Anchor:    HomeSite(status.GetAnchor()),
	}
	if home := status.GetAnchor(); home.GetRideFor() != 0 { // the isolated home node has extended the lease by itself
		out.CutOff = out.Anchor
		out.RideFor = home.RideFor
		out.RideUntil = PartitionGraceEnd(home)
	}
	return out
}

// HomeSite returns the site of a lease's home node, or "" if it has none.
func HomeSite(a *fsmpb.AnchorStatus) string {
	site, _, _ := leases.SplitHomeNodeName(a.GetNode())
	return site
}

// PartitionGraceEnd returns until when a lease's home node may extend it, or nil if the lease has no home node.
func PartitionGraceEnd(a *fsmpb.AnchorStatus) *time.Time {
	if a == nil {
		return nil
	}
	return new(Time(a.UntilMs))
}

// Ticket converts a ticket for the API, without its handle.
func Ticket(status *fsmpb.TicketStatus) apiv1.Ticket {
	ticket := status.GetTicket()
	checkout := ticket.GetAsk()
	out := apiv1.Ticket{
		ID:           ticket.GetId(),
		Pool:         checkout.GetPool(),
		Product:      checkout.GetProduct(),
		User:         checkout.GetUser(),
		Client:       checkout.GetClient(),
		Count:        checkout.GetCount(),
		Units:        status.GetUnits(),
		Project:      checkout.GetProject(),
		State:        apiv1.TicketStateWaiting,
		Ahead:        status.GetAhead(),
		Position:     status.GetAhead() + 1,
		Seat:         checkout.GetSeat(),
		Where:        checkout.GetWhere(),
		Job:          checkout.GetJob(),
		OutOfService: status.GetOutOfService(),
		HeadStart:    checkout.GetHeadStart(),
		MovedToFront: status.GetMovedToFront(),
		AnyPool:      ticket.GetChoice() != nil,
		Since:        Time(ticket.GetSinceMs()),
		Ends:         Time(status.GetEndsMs()),

		OutOfServiceUntil: OptionalTime(status.GetOutOfServiceUntilMs()),

		ProductPosition: status.GetProductPosition(),
		TicketTTL:       status.GetTicketTtl(),
		TTLDefault:      status.GetTtlDefault(),
	}
	// The pace of the whole queue says nothing about a product that hardly anybody in it waits for.
	isRare := out.ProductPosition != 0 && out.ProductPosition*10 < out.Position
	if ms := uint64(status.GetWaitMs()); ms > 0 && !isRare { //nolint:gosec // G115: a wait is not negative
		out.EstimatedWait = (ms + 999) / 1000 // in seconds, rounded up
	}
	if ticket.GetOffered() {
		out.State = apiv1.TicketStateOffered
		out.Ahead = 0
		out.Position = 0
	}
	return out
}

// Project converts an open project, which holds a project token.
func Project(project *fsmpb.ProjectRecord) apiv1.Project {
	return apiv1.Project{
		Pool:        project.GetPool(),
		Project:     project.GetProject(),
		Product:     project.GetProduct(),
		Connections: project.GetConnections(),
		Since:       Time(project.GetSinceMs()),
		Reservation: project.GetReservation(),
	}
}

// Explanation converts the conditions that a checkout must meet. The checkout would be granted if all of them hold.
func Explanation(conditions []seats.Condition) apiv1.Explanation {
	list := List(conditions, Condition)
	isUnmet := func(x apiv1.Condition) bool { return x.Outcome != apiv1.ConditionOutcomeHolds }
	return apiv1.Explanation{Granted: !slices.ContainsFunc(list, isUnmet), Conditions: list}
}

// Condition converts one condition of a checkout. A failed condition has the details of the denial.
func Condition(condition seats.Condition) apiv1.Condition {
	out := apiv1.Condition{Name: condition.Name, Outcome: apiv1.ConditionOutcomeHolds}
	switch {
	case !condition.Checked:
		out.Outcome = apiv1.ConditionOutcomeNotChecked
	case condition.Refusal != nil:
		p := problems.FromRefusal(condition.Refusal)
		if hint := condition.Refusal.Hint; p.Code == apiv1.CodeQueueAhead && hint != "" {
			p = p.WithFact("kept_in_limit", apiv1.Text(hint)) // this denial has a hint only then (rule W3)
		}
		out.Outcome = apiv1.ConditionOutcomeFails
		out.Code = p.Code
		out.Detail = p.Detail
		out.Next = p.Next
		out.Facts = p.Facts
	}
	return out
}

// FirstFailure converts the first condition that fails. The result has no code if none does.
func FirstFailure(conditions []seats.Condition) apiv1.Condition {
	for _, condition := range conditions {
		if failure := Condition(condition); failure.Code != "" {
			return failure
		}
	}
	return apiv1.Condition{}
}
