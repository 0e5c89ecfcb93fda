package fsm

import (
	"fmt"

	"github.com/licet/licet/fsm/fsmpb"
)

// Commands keep the counts and indexes up to date as they go, and the digest doesn't cover them. A
// fault there shows only when a node rebuilds them from a snapshot, and then decides differently
// from its peers. So nodes compare them with the rows, and the leader has all nodes rebuild them at
// the same place in the log (rule D6).

// Miscounted returns the names of the counts and indexes that are not what the rows give. It reads
// the whole state. It calls yield between rows, and stops at its first error; yield may be nil.
func (v *View) Miscounted(yield func() error) ([]string, error) {
	rebuilt, err := v.rebuilt(yield)
	if err != nil {
		return nil, err
	}
	// Listing the collections writes to their fields, and other goroutines may be reading v.
	return v.Fork().differences(&rebuilt.tables), nil
}

// CountedAt returns the log index at which this copy of the state last built its counts from the rows:
// that of a Recount, a snapshot or a restored backup.
func (v *View) CountedAt() uint64 { return v.countedAt }

func (t *tables) differences(other *tables) (names []string) {
	if t.totals != other.totals {
		names = append(names, "totals")
	}
	var theirs []named
	other.eachDerived(func(p named) { theirs = append(theirs, p) })
	t.eachDerived(func(p named) {
		if !p.equal(theirs[0].derived) {
			names = append(names, p.name)
		}
		theirs = theirs[1:]
	})
	return names
}

// rebuilt returns the state that Restore would build from a snapshot of t.
func (t *tables) rebuilt(yield func() error) (*State, error) {
	s := New()
	s.index, s.term, s.clock, s.counters = t.index, t.term, t.clock, t.counters
	var records encoder
	err := s.reload(t.meta, &records)
	for _, table := range t.stored() {
		table.scan(func(r row) bool {
			if err == nil && yield != nil {
				err = yield()
			}
			if err == nil {
				err = s.reload(r, &records)
			}
			return err == nil
		})
	}
	if digest := t.Digest(); err == nil {
		err = s.finishLoading(digest[:])
	}
	if err != nil {
		return nil, fmt.Errorf("rebuild the state from its rows: %w", err)
	}
	return s, nil
}

// reload loads a row of another state. Leases and audit rows can run into millions, so both states
// share them. A contract's signatures need no second check. All other rows take the way through their record.
func (s *State) reload(r row, records *encoder) error {
	switch x := r.(type) {
	case *Write:
		s.addWrite(x)
	case *Contract:
		s.setContract(edit(x))
	case *Lease:
		p, err := s.poolOf("lease", x.ID, x.Pool)
		if err != nil {
			return err
		}
		s.leases.rows.Set(x.ID, x)
		s.digest.count(x)
		s.countLease(p, x)
	default:
		record := new(fsmpb.Record)
		if err := decodeKnown(records.record(r), record, recordShape()); err != nil {
			return err
		}
		return s.load(record)
	}
	return nil
}

// recountAll replaces all counts and indexes by those that the rows give. Holders keep their seats,
// even beyond a limit, and tickets get the offers that wrong counts kept from them.
func (s *State) recountAll(o *fsmpb.Outcome) {
	rebuilt, err := s.rebuilt(nil)
	if err != nil {
		o.Refusal = invalid(err)
		return
	}
	s.tables = rebuilt.tables
	s.countedAt = s.index
	s.rematch(s.pools.rows.Values(), new(fsmpb.PoolChanged))
}

// WouldMiscount reports whether a command changes the limits of a pool in use, and the cluster's
// revision of the rules would not count that pool's seats for them.
func (v *View) WouldMiscount(c *fsmpb.Command) bool {
	if v.follows(stockRecountsLimits) || CommandName(c) != "put_pool" {
		return false
	}
	body, err := DecodeBody(c.Body)
	if err != nil {
		return false
	}
	spec, err := normalPool(body.GetPutPool().GetPool())
	old, exists := v.pools.get(spec.GetName())
	if err != nil || !exists || v.use(old).used == 0 {
		return false
	}
	v.settleTrust(spec, old)
	next := &Pool{Pool: spec}
	return (old.Stock != nil || v.needsStock(old, next)) && !countsAlike(old, next)
}
