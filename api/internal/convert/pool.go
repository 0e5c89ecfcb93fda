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

func PoolStatus(x seats.PoolStatus) apiv1.Pool {
	record := &fsmpb.PoolRecord{
		Pool:      x.Pool.Pool,
		Active:    x.Active,
		Ended:     x.Over,
		CreatedMs: x.CreatedMs,
		Deleting:  x.Deleting,
		Revision:  x.Revision,
		Stock:     x.Stock,
		Watch:     x.Watch,
	}
	out := Pool(record, x.Use)
	if out.Watch != nil {
		out.Watch.Seen = &x.Seen
	}
	out.Ends = &x.Ends
	out.Supply = supplyOf(x)
	out.Use.Free = new(uint64)
	whole, each := x.Capacities()
	out.Expiry = &x.Expiry
	out.Use.Capacity = &whole.N
	out.Use.LimitedBy = string(whole.LimitedBy)
	for i, free := range x.Free {
		use := out.Use.Products[x.Products[i].Name]
		use.Free = &free.Seats
		use.Reserved = free.Reserved
		use.NoneFree = string(free.Why)
		use.Dropped = free.Dropped
		use.Capacity = &each[i].N
		use.LimitedBy = string(each[i].LimitedBy)
		out.Use.Products[x.Products[i].Name] = use
		*out.Use.Free = max(*out.Use.Free, free.Seats)
	}
	return out
}

var showDefinition = objectConverter(
	noun.PoolDefinitionFields, reflect.TypeFor[fsmpb.Pool](), reflect.TypeFor[apiv1.PoolDefinition](),
)

// Pool converts a pool and its current use for the API.
func Pool(x *fsmpb.PoolRecord, use *fsmpb.PoolUse) apiv1.Pool {
	queued := x.GetWatch().GetQueued()
	out := apiv1.Pool{
		Revision: x.GetRevision(), State: apiv1.PoolStateInactive, Created: time.UnixMilli(x.GetCreatedMs()).UTC(),
		Use: apiv1.PoolUse{
			Used: use.GetUsed(), Offered: use.GetOffered(), Waiting: use.GetWaiting() + queued,
			Products: make(map[string]apiv1.ProductUse),
		},
	}
	showDefinition(reflect.ValueOf(x.GetPool()).Elem(), reflect.ValueOf(&out.Definition).Elem())
	out.Definition.TrustCallerGroups = new((&seats.Pool{Pool: x.GetPool()}).TrustsCaller())
	out.Units = x.GetStock().GetUnits()
	out.Watch = watchOf(x.GetWatch())
	costs := base.QuantitiesFromProto(x.GetStock().GetCosts())
	for _, p := range use.GetProducts() {
		out.Use.Products[p.Name] = apiv1.ProductUse{
			Used:     p.Used,
			Offered:  p.Offered,
			Borrowed: p.Borrowed,
			Cost:     costs.Get(p.Name),
			Waiting:  p.Waiting + queued,
		}
	}
	switch {
	case x.GetDeleting():
		out.State = apiv1.PoolStateDeleting
	case x.GetEnded():
		out.State = apiv1.PoolStateEnded
	case x.GetActive():
		out.State = apiv1.PoolStateActive
	}
	return out
}

// supplyOf converts what each contract supplies to a pool. It returns nil for a pool with only one
// contract.
func supplyOf(x seats.PoolStatus) *apiv1.PoolSupply {
	if len(x.Supplies) == 0 {
		return nil
	}
	out := &apiv1.PoolSupply{Now: x.Has}
	for _, c := range x.Supplies {
		out.Contracts = append(out.Contracts, apiv1.PoolContract{
			Contract: c.Contract,
			Start:    time.UnixMilli(c.StartMs).UTC(),
			Expiry:   &c.Expiry,
			Ends:     time.UnixMilli(c.EndsMs).UTC(),
			Proven:   c.Proven,
			Allotted: c.Allotted.Map(),
			Used:     c.Used.Map(),
			Unlike:   c.Unlike,
		})
	}
	if s := x.Shrinks; s != nil {
		out.Shrinks = &apiv1.PoolShrinking{
			Contract: s.Contract,
			Product:  s.Line,
			At:       time.UnixMilli(s.AtMs).UTC(),
			From:     s.From,
			To:       s.To,
		}
	}
	return out
}

func watchOf(x *fsmpb.Watch) *apiv1.Watch {
	if x == nil {
		return nil
	}
	out := &apiv1.Watch{
		Server: x.Server, Stale: x.Stale, Queued: x.Queued, NoRoom: x.NoRoom, Logged: x.Logged, Ignored: x.Ignored,
	}
	var dates []apiv1.Expiry
	for _, expiry := range x.Expiries {
		dates = append(dates, apiv1.Expiry{Ends: time.UnixMilli(expiry.EndsMs).UTC(), Seats: expiry.Seats})
	}
	if dates != nil {
		out.Expiries = &dates
	}
	return out
}

// StandbySeats lists a pool's standby seats by product and site.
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

func Group(v *fsm.View, g *seats.Group) apiv1.Group {
	return apiv1.Group{
		Name:     g.Name,
		Size:     g.Size(),
		Revision: g.Revision(),
		Pools:    append([]string{}, v.PoolsNaming(g)...),
	}
}

func GroupMembers(m *fsmpb.Members) *apiv1.GroupMembers {
	return &apiv1.GroupMembers{Users: m.GetUsers(), Machines: m.GetMachines(), Networks: m.GetNetworks()}
}
