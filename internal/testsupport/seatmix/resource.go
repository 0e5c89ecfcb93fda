package seatmix

import (
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/fsm/fsmpb"
)

// ResourceSettings holds the settings of a pool of shared resources, such as test rigs. Such a pool has one
// contract, and its seats are never idle or used by several sessions, so some of Settings don't apply.
var ResourceSettings = append(Without("standby", "follow", "purchases", "stricter seat", "idle"),
	Setting{
		Name: "names",
		Draw: func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
			p.Seats = nil
			lists := [][]string{{"a", "b", "c"}, nil, {"c", "a"}, {"d", "b", "a", "c"}, {"b"}}
			for _, name := range Pick(w.Dice, "names", lists...) {
				seat := &fsmpb.OwnSeat{Name: name}
				if bus := Pick(w.Dice, "bus", "can", "can,wifi", "", "wifi", "can"); bus != "" {
					seat.Values = []*fsmpb.SeatValue{{Name: "bus", Value: bus}}
				}
				p.Seats = append(p.Seats, seat)
				p.Size = uint64(len(p.Seats))
			}
		},
		Has: func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return len(p.Seats) > 0 && p.Seats[0].Name != "" },
	},
	Setting{
		Name: "out of service",
		Draw: func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
			if len(p.Seats) == 0 {
				p.Seats = []*fsmpb.OwnSeat{{Number: Pick[uint32](w.Dice, "number", 1, 2, 3)}}
			}
			Pick(w.Dice, "seat", p.Seats...).OutOfService = new(Pick(w.Dice, "reason", "broken", ""))
		},
		Has: func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool {
			return slices.ContainsFunc(p.Seats, func(x *fsmpb.OwnSeat) bool { return x.GetOutOfService() != "" })
		},
	},
)

// ResourcePool returns a random pool of shared resources. Most settings keep their defaults, so that requests often
// succeed.
func (w World) ResourcePool(name string) *fsmpb.Pool {
	p := &fsmpb.Pool{
		Name: name, Contract: "own:" + name, Size: 3, Products: []*fsmpb.PoolProduct{{Name: "rig"}},
		QueueLimit: 6, TtlMin: 10, TtlDefault: 100, OfferTtl: 60, TicketTtl: 600,
	}
	for i, setting := range ResourceSettings {
		// The last two settings describe the resources themselves, and are always drawn.
		describesResources := i >= len(ResourceSettings)-2
		if describesResources || w.OneIn(4, setting.Name) {
			setting.Draw(w, p, p.Products[0])
		}
	}
	return p
}

// ResourceCheckout is like Checkout for a pool of shared resources. About half of the requests name a resource,
// which the pool may lack.
func (w World) ResourceCheckout(p *fsmpb.Pool) *fsmpb.Checkout {
	request := w.Checkout(p)
	if w.OneIn(2, "a certain seat") {
		request.Count = 1
		request.Seat = fmt.Sprint(1 + w.Dice("number", 3))
		if len(p.Seats) > 0 && p.Seats[0].Name != "" && w.OneIn(2, "by name") {
			request.Seat = Pick(w.Dice, "seat", p.Seats...).Name
		}
	}
	return request
}

// SelectingCheckout is like ResourceCheckout, but half of the requests select resources by their values.
func (w World) SelectingCheckout(p *fsmpb.Pool) *fsmpb.Checkout {
	if w.OneIn(2, "no selection") {
		return w.ResourceCheckout(p)
	}
	request := w.Checkout(p)
	request.Where = Pick(w.Dice, "where", "bus=can", "bus=wifi", "bus=can", "bus=can, bus=wifi",
		"bus!=wifi", "bus~=can,wifi", "bus=wifi, plus any", "bus=can, plus bus=wifi")
	if strings.Contains(request.Where, "plus") {
		request.Count = 2
	}
	return request
}
