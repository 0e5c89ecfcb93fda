package fsm

import "slices"

// replacePool stores next in place of old, which may be nil. It updates the indexes and counts that
// depend on the definition.
func (s *State) replacePool(old, next *Pool) {
	if old == nil {
		s.setPool(next)
		s.indexPool(next)
		return
	}
	s.revise(old.Contracts()...)
	stocked := old.Stock != nil || next.Stock != nil
	if s.unindexPool(old); old.Contract != next.Contract && stocked {
		s.chargeAll(old)
	}
	s.setPool(next)
	if s.indexPool(next); old.Contract != next.Contract && !stocked {
		s.moveUse(old.Contract, next)
	}
	if !countsAlike(old, next) && (!stocked || s.follows(stockRecountsLimits)) {
		s.recount(next)
	}
}

// setPool stores a pool without reindexing it. Use replacePool if the definition has changed.
func (s *State) setPool(p *Pool) {
	p.names = namesOfPool(p.Pool)
	s.revise(p.Contracts()...)
	s.pools.set(&s.digest, p.Name, p)
	u := new(poolUse)
	if old := s.use(p); old != nil {
		u = edit(old)
	}
	u.pool = p
	s.uses.Set(p.ID, u)
}

// indexPool adds a pool to the indexes. It counts the pool's promised and reserved seats, and the
// used seats of a shared pool.
func (t *tables) indexPool(p *Pool) {
	for _, key := range p.Contracts() {
		t.poolsOf.keys.Set(ownedName{key, p.Name})
	}
	if p.ValidUntilMs != 0 && !p.Ended {
		t.due.keys.Set(poolDeadline(p))
	}
	t.indexProducts(comes, p)
	t.countPool(p, 1)
	t.indexRules(comes, p)
	t.relane(p)
	t.markEnding(p)
}

func (t *tables) unindexPool(p *Pool) {
	for _, key := range p.Contracts() {
		t.poolsOf.keys.Delete(ownedName{key, p.Name})
	}
	t.due.keys.Delete(poolDeadline(p))
	t.ending.Delete(p.Name)
	t.indexProducts(goes, p)
	t.countPool(p, -1)
	t.indexRules(goes, p)
}

// countPool adds a pool to the counts that depend on its definition. A negative sign takes it out.
func (t *tables) countPool(p *Pool, sign int64) {
	for _, x := range p.Products {
		u, own := t.use(p).edit(x.Name)
		unused := p.unusedSeats(x, own.out)
		if own.unused = unused; sign < 0 {
			own.unused = 0
		}
		add(&u.unused, sign*int64(unused)) //nolint:gosec // G115: a quantity, or a sum of them, is far below 2^63
		t.setUse(u, own)
	}
	for of, n := range p.allotments {
		d := edit(t.draw(of.contract, of.line))
		if p.Stock != nil {
			add(&d.stocks, sign)
		}
		if !p.Shared {
			add(&d.promised, sign*int64(n)) //nolint:gosec // G115: as above
		}
		t.setDraw(of.contract, of.line, d)
	}
	t.use(p).eachDrawn(func(contract, line string, used uint64) {
		d := edit(t.draw(contract, line))
		add(d.beyondPromise(p), sign*int64(beyond(used, p.promiseIn(contract, line)))) //nolint:gosec // G115: as above
		t.setDraw(contract, line, d)
	})
	for _, u := range t.use(p).products {
		t.countSharedQueue(p, u.product, sign*int64(u.waiting)) //nolint:gosec // G115: as above
	}
	t.setQueues(p, sign > 0 && t.use(p).waiting > 0)
	if ms := p.Stock.GetDueMs(); ms != 0 {
		updateIndex(&t.due, direction(sign), deadline{ms: ms, kind: stockChanges, name: p.Name})
	}
}

// contractPools returns the pools of a contract, sorted by name.
func (t *tables) contractPools(contract string) []*Pool { return t.poolsIn(t.poolsOf, contract) }

func (t *tables) poolsIn(x index[ownedName], owner string) []*Pool {
	return slices.Collect(rowsBy(t.pools, x, ownedName{owner, ""}, func(k ownedName) (string, bool) { return k.name, k.owner == owner }))
}

func namesOfPools(list []*Pool) []string { return mapped(list, func(p *Pool) string { return p.Name }) }
