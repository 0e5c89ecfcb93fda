package report

import (
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
)

// follow takes the pools that a command has created or changed for their contracts (rules M11, P11).
func (l *Ledger) follow(o *fsmpb.Outcome) {
	for _, x := range o.Followed {
		switch {
		case x.Pool == nil:
		case x.Id != 0:
			l.define(x, false)
		default:
			// A record without an ID has only the fields that follow the contracts.
			next := proto.CloneOf(l.pool(x.Pool.Name).PoolRecord)
			next.Stock = x.Stock
			next.Pool.Size = x.Pool.Size
			next.Pool.ValidUntilMs = x.Pool.ValidUntilMs
			next.Pool.Contract = x.Pool.Contract
			next.Pool.MoreContracts = x.Pool.MoreContracts
			for _, product := range x.Pool.Products {
				if (&seats.Pool{Pool: next.Pool}).Product(product.Name) == nil {
					next.Pool.Products = append(next.Pool.Products, product)
				}
			}
			l.define(next, false)
		}
	}
}
