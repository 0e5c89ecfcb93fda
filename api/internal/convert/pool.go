package convert

import (
	"reflect"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/display/noun"
)

// This file converts pools of seats, and the groups in their rules, from the state machine's types to the API's.
// A monitored pool mirrors another license server. The API and the protobuf messages call that server's status Watch.

// PoolStatus is like Pool, and adds what a stored record lacks: the pool's end, capacity and free seats.
func PoolStatus(status seats.PoolStatus) apiv1.Pool {
	record := &fsmpb.PoolRecord{
		Pool:      status.Pool.Pool,
		Active:    status.Active,
		Ended:     status.HasEnded,
		CreatedMs: status.CreatedMs,
		Deleting:  status.Deleting,
		Revision:  status.Revision,
		Stock:     status.Stock,
		Watch:     status.Monitoring,
	}
	out := Pool(record, status.Use)
	if out.Watch != nil {
		out.Watch.Seen = &status.ObservedAt
	}
	out.Ends = &status.Ends
	out.Expiry = &status.Expiry
	out.Supply = supplyOf(status)
	addCapacityAndFreeSeats(&out.Use, status)
	return out
}

// addCapacityAndFreeSeats fills in the capacity and the free seats of a pool, and of each of its products.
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
		use.NoneFree = string(free.Why)
		use.Dropped = free.Dropped
		use.Capacity = &productCapacities[i].N
		use.LimitedBy = string(productCapacities[i].LimitedBy)
		poolUse.Products[name] = use
		mostFree = max(mostFree, free.Seats)
	}
	// The products share the pool's seats, so their free seats don't add up.
	poolUse.Free = &mostFree
}

// convertDefinition copies a pool's settings from an fsmpb.Pool to an apiv1.PoolDefinition, by reflection.
var convertDefinition = objectConverter(
	noun.PoolDefinitionFields, reflect.TypeFor[fsmpb.Pool](), reflect.TypeFor[apiv1.PoolDefinition](),
)

// Pool converts a pool and its current use for the API.
func Pool(record *fsmpb.PoolRecord, use *fsmpb.PoolUse) apiv1.Pool {
	// A monitored pool mirrors another license server, which has a queue of its own.
	queuedAtServer := record.GetWatch().GetQueued()
	out := apiv1.Pool{
		Revision: record.GetRevision(),
		State:    apiv1.PoolStateInactive,
		Created:  time.UnixMilli(record.GetCreatedMs()).UTC(),
		Use: apiv1.PoolUse{
			Used:     use.GetUsed(),
			Offered:  use.GetOffered(),
			Waiting:  use.GetWaiting() + queuedAtServer,
			Products: make(map[string]apiv1.ProductUse),
		},
	}
	convertDefinition(reflect.ValueOf(record.GetPool()).Elem(), reflect.ValueOf(&out.Definition).Elem())
	pool := seats.Pool{Pool: record.GetPool()}
	out.Definition.TrustCallerGroups = new(pool.TrustsCaller())
	out.Watch = monitoringOf(record.GetWatch())
	// Some pools count units instead of seats. The stock names the units, and says how many a seat of each product
	// costs.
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

// supplyOf converts what each contract supplies to a pool. It returns nil for a pool with only one
// contract.
func supplyOf(status seats.PoolStatus) *apiv1.PoolSupply {
	if len(status.Supplies) == 0 {
		return nil
	}
	out := &apiv1.PoolSupply{Now: status.SuppliedSeats}
	for _, supply := range status.Supplies {
		out.Contracts = append(out.Contracts, apiv1.PoolContract{
			Contract: supply.Contract,
			Start:    time.UnixMilli(supply.StartMs).UTC(),
			Expiry:   &supply.Expiry,
			Ends:     time.UnixMilli(supply.EndsMs).UTC(),
			Proven:   supply.Proven,
			Allotted: supply.Allotted.Map(),
			Used:     supply.Used.Map(),
			// products whose seats this contract defines differently, and so doesn't supply
			Unlike: supply.IncompatibleProducts,
		})
	}
	if reduction := status.NextShrinking; reduction != nil {
		out.Shrinks = &apiv1.PoolShrinking{
			Contract: reduction.Contract,
			Product:  reduction.Line,
			At:       time.UnixMilli(reduction.AtMs).UTC(),
			From:     reduction.From,
			To:       reduction.To,
		}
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
		dates = append(dates, apiv1.Expiry{Ends: time.UnixMilli(expiry.EndsMs).UTC(), Seats: expiry.Seats})
	}
	if dates != nil {
		out.Expiries = &dates
	}
	return out
}

// StandbySeats lists, by product and site, the seats that a pool sets aside for use during a network partition.
// granted has the standby leases that this node has granted but not yet reported.
func StandbySeats(v *fsm.View, p *seats.Pool, granted []uint64) (list []apiv1.StandbySeats) {
	for _, product := range p.Products {
		for _, site := range product.Standby {
			entry := apiv1.StandbySeats{Product: product.Name, Site: site.Name}
			entry.Ready, entry.Unconfirmed = v.StandbySeats(p, product.Name, site.Name, granted)
			list = append(list, entry)
		}
	}
	return list
}

// Group converts a group without its members, and adds the pools that refer to it.
func Group(v *fsm.View, g *seats.Group) apiv1.Group {
	return apiv1.Group{
		Name:     g.Name,
		Size:     g.Size(),
		Revision: g.Revision(),
		Pools:    append([]string{}, v.PoolsNaming(g)...), // never nil, so that JSON has [] instead of null
	}
}

// GroupMembers converts the users, hosts and networks of a group.
func GroupMembers(m *fsmpb.Members) *apiv1.GroupMembers {
	return &apiv1.GroupMembers{Users: m.GetUsers(), Machines: m.GetMachines(), Networks: m.GetNetworks()}
}
