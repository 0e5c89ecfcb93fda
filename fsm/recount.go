package fsm

import (
	"fmt"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// Commands keep the counts and indexes up to date as they go, and the digest doesn't cover them. A
// bug there shows only when a node rebuilds them from a snapshot, and then decides differently
// from its peers. So nodes compare them with the rows, and the leader has all nodes rebuild them at
// the same place in the log (rule D6).

// Miscounted returns the names of the counts and indexes that are not what the rows give. It reads
// the whole state. It calls yield between rows, and stops at its first error; yield may be nil.
func (v *View) Miscounted(yield func() error) ([]string, error) {
	rebuilt, err := v.rebuild(yield)
	if err != nil {
		return nil, err
	}
	// Listing the collections writes to their fields, and other goroutines may be reading v.
	return v.Fork().differences(&rebuilt.tables), nil
}

// differences returns the names of the counts and indexes in which t and other differ.
func (t *tables) differences(other *tables) (names []string) {
	var otherData []store.Derived
	other.eachDerived(func(_ string, data store.Derived) { otherData = append(otherData, data) })
	t.eachDerived(func(name string, data store.Derived) {
		if !data.Equal(otherData[0]) {
			names = append(names, name)
		}
		otherData = otherData[1:]
	})
	return names
}

// rebuild returns the state that Restore would build from a snapshot of t.
func (t *tables) rebuild(yield func() error) (*State, error) {
	s := New()
	s.LastIndex, s.LastTerm = t.LastIndex, t.LastTerm
	s.Now = t.Now
	s.Counters = t.Counters
	var records store.Encoder
	err := s.reload(t.Meta, &records)
	for _, table := range t.stored() {
		table.Scan(func(r store.Row) bool {
			if err == nil && yield != nil {
				err = yield()
			}
			if err == nil {
				err = s.reload(r, &records)
			}
			return err == nil
		})
	}
	if err == nil {
		digest := t.Digest()
		err = s.finishLoading(digest[:])
	}
	if err != nil {
		return nil, fmt.Errorf("rebuild the state from its rows: %w", err)
	}
	return s, nil
}

// reload loads a row of another state. Leases and audit rows can run into millions, so both states
// share them. A contract's signatures need no second check. All other rows are encoded and
// decoded, as in a snapshot.
func (s *State) reload(r store.Row, records *store.Encoder) error {
	switch x := r.(type) {
	case *trail.Write:
		s.trail().AddWrite(x)
	case *contracts.Contract:
		s.contracts().SetContract(store.Edit(x))
	case *seats.Lease:
		p, err := s.seats().PoolOfRecord("lease", x.ID, x.Pool)
		if err != nil {
			return err
		}
		s.LeaseTable.Rows.Set(x.ID, x)
		s.Checksum.AddHashed(x)
		s.CountLease(p, x)
	default:
		record := new(fsmpb.Record)
		if err := decodeKnown(records.Record(r), record, recordShape()); err != nil {
			return err
		}
		return s.load(record)
	}
	return nil
}

// recountAll replaces all counts and indexes by those that the rows give. Holders keep their seats,
// even beyond a limit, and tickets get the offers that wrong counts kept from them.
func (s *State) recountAll(o *fsmpb.Outcome) {
	rebuilt, err := s.rebuild(nil)
	if err != nil {
		o.Refusal = refusals.BadInput(err)
		return
	}
	s.tables = rebuilt.tables
	s.RecountIndex = s.LastIndex
	s.seats().RematchGroups(s.PoolTable.Rows.Values(), new(fsmpb.PoolChanged))
}

// WouldMiscount reports whether a command changes the limits of a pool in use, and the cluster's
// revision of the rules would not count that pool's seats for them.
func (v *View) WouldMiscount(c *fsmpb.Command) bool {
	if v.Follows(rules.StockRecountsLimits) || trail.CommandName(c) != "put_pool" {
		return false
	}
	body, err := DecodeBody(c.Body)
	if err != nil {
		return false
	}
	spec, err := seats.NormalPool(body.GetPutPool().GetPool())
	old, exists := v.PoolTable.Get(spec.GetName())
	if err != nil || !exists || v.UseOf(old).Used == 0 {
		return false
	}
	v.ResolveTrust(spec, old)
	next := &seats.Pool{Pool: spec}
	return (old.Stock != nil || v.NeedsStock(old, next)) && !seats.CountsAlike(old, next)
}
