package api

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

const (
	// unfinishedNote tells a pool that an order has yet to start from one that somebody has stopped.
	unfinishedNote = "This pool is being set up. If this note stays, add the customer again."
	// orderQueue is how many requests may wait in a customer's first pool.
	orderQueue = 100
)

// lot is those products of a contract that fit into one pool (rule U2), with the most that can be in use of them.
type lot struct {
	products []string
	size     uint64
}

func (x lot) isIn(p fsm.PoolStatus) bool {
	return slices.ContainsFunc(x.products, func(name string) bool { return productOf(p, name) != nil })
}

func lotsOf(doc *signed.Contract) (lots []lot) {
	most, byUnits := map[string]uint64{}, map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(doc.Products)) {
		most[name] = doc.Products[name].Quantity + doc.Products[name].Overdraft
		byUnits[doc.Terms[name].Uses] = append(byUnits[doc.Terms[name].Uses], name)
	}
	for _, extra := range doc.Extra {
		most[extra.Product] += extra.Quantity
	}
	// Programs ask for the products that cost units, not for the units.
	byUnits[""] = slices.DeleteFunc(byUnits[""], func(name string) bool { return byUnits[name] != nil })
	for _, units := range slices.Sorted(maps.Keys(byUnits)) {
		for products := range slices.Chunk(byUnits[units], fsm.MaxPoolProducts) {
			size := most[units]
			for _, name := range products {
				if units == "" {
					size += most[name]
				}
			}
			lots = append(lots, lot{products, min(max(size, 1), signed.MaxQuantity)})
		}
	}
	return lots
}

func (o *order) pools() []fsm.PoolStatus { return o.state.Pools(o.contract.Key(), "", math.MaxInt) }

func (o *order) checkWish() error {
	const next = "Leave out the size. You can change a pool afterwards with `licet pool update`."
	switch lots, w := lotsOf(o.contract.Doc), o.wish; {
	case len(lots) == 0 && w.ValidUntilMs != 0:
		return unfit("valid_until",
			"Set the expiry date in the contract instead.",
			"The contract has only named users, so there is no pool to set an expiry for.")
	case !o.loaded && w.ValidUntilMs != 0 && w.ValidUntilMs <= o.Node.Wall().UnixMilli():
		return unfit("valid_until", "Choose a later time, or leave out the expiry.",
			"The pool's expiry is in the past.")
	case w.Size == 0:
	case len(lots) != 1:
		return unfit("size", next,
			"You can set a size only if the contract needs exactly one pool, but it needs %d.", len(lots))
	case w.Size > lots[0].size:
		return unfit("size", next, "A size of %d is more than the %d that the contract grants.", w.Size, lots[0].size)
	}
	return nil
}

func (o *order) putPool(requestKey string, command *fsmpb.PutPool) error {
	command.Rules = o.load.Rules
	return o.try(requestKey, &fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: command}})
}

// renewPools has a new revision change the pools that an order made. That comes before the revision is loaded, since
// from then on the request is a repeat, which must not undo what people have changed.
func (o *order) renewPools() error {
	if o.loaded {
		return nil
	}
	for _, x := range lotsOf(o.contract.Doc) {
		pools := slices.DeleteFunc(o.pools(), func(p fsm.PoolStatus) bool { return p.Deleting || !x.isIn(p) })
		if len(pools) == 0 {
			continue
		}
		p := slices.MinFunc(pools, func(a, b fsm.PoolStatus) int { return cmp.Compare(a.ID, b.ID) })
		next := proto.CloneOf(p.Pool.Pool)
		if w := o.wish; len(p.MoreContracts) > 0 && (w.Size != 0 || w.ValidUntilMs != 0) {
			return unfit("size",
				"Leave out the size and the expiry. You can change the pool afterwards with `licet pool update`.",
				"Pool %s also has seats from other contracts.", p.Name)
		}
		// A pool that has all that its contracts grant is meant to grow with them.
		if own, others := o.granted(p); p.Shared && own > 0 && p.Size >= own+others {
			next.Size = min(max(next.Size, x.size+others), signed.MaxQuantity)
		}
		if o.grantWish(next); proto.Equal(next, p.Pool.Pool) {
			continue
		}
		if err := o.putPool(o.key("renew", p.Name, p.Revision), &fsmpb.PutPool{Pool: next, Expected: p.Revision}); err != nil {
			return err
		}
	}
	return nil
}

// granted returns what the order's contract grants a pool so far, and what the pool's other contracts do.
func (o *order) granted(p fsm.PoolStatus) (own, others uint64) {
	for _, key := range p.Contracts() {
		c, _ := o.state.Contract(key)
		for _, x := range lotsOf(c.Doc) {
			switch {
			case !x.isIn(p):
			case key == o.contract.Key():
				own += x.size
			case !c.Ended:
				others += x.size
			}
		}
	}
	return own, others
}

func (o *order) grantWish(p *fsmpb.Pool) {
	p.Size, p.ValidUntilMs, p.Fixed = cmp.Or(o.wish.Size, p.Size), cmp.Or(o.wish.ValidUntilMs, p.ValidUntilMs), cmp.Or(o.wish.Fixed, p.Fixed)
}

// makePools makes shared pools without caps. The contract alone then limits each product and its borrows, whatever a
// revision changes, and the customer can promise seats to pools of her own (rule P1).
func (o *order) makePools() error {
	for i, x := range lotsOf(o.present().Doc) {
		p := &fsmpb.Pool{Name: cmp.Or(o.wish.Name, o.contract.Doc.ID), Contract: o.contract.Key(), Size: x.size, Shared: true, QueueLimit: orderQueue, Note: unfinishedNote}
		if i > 0 {
			p.Name = fmt.Sprintf("%.60s.%d", p.Name, i+1)
		}
		served := slices.ContainsFunc(o.pools(), func(other fsm.PoolStatus) bool { return x.isIn(other) || other.Name == p.Name })
		if served || o.loaded && o.state.OwnerOfName(p.Name) == o.customer {
			continue
		}
		for _, name := range x.products {
			p.Products = append(p.Products, &fsmpb.PoolProduct{Name: name, MaxCheckoutDays: fsm.MaxCheckoutDays})
		}
		o.grantWish(p)
		if err := o.putPool(o.key("make", p.Name), &fsmpb.PutPool{Pool: p, Create: true}); err != nil {
			return err
		}
	}
	return nil
}

func (o *order) startPools() error {
	for _, p := range o.pools() {
		if p.Note != unfinishedNote {
			continue
		}
		if err := o.try(o.key("start", p.Name), &fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: p.Name, Active: true}}}); err != nil {
			return err
		}
		next := proto.CloneOf(p.Pool.Pool)
		next.Note = ""
		if err := o.putPool(o.key("finish", p.Name), &fsmpb.PutPool{Pool: next}); err != nil {
			return err
		}
	}
	return nil
}
