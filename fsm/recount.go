package fsm

import (
	"crypto/ed25519"
	"fmt"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// Counts and indexes are derived from the rows. Commands update them incrementally, and the state's digest doesn't
// cover them. A wrong count would therefore show only when one node rebuilds it from a snapshot, and then decides
// differently from its peers. To prevent this, nodes check their counts against the rows. After a mismatch, the leader
// has all nodes rebuild them at the same log index (rule D6).

// Miscounted returns the names of the counts and indexes that don't match the rows. It reads the whole state. It calls
// yield between rows, and stops if yield returns an error; yield may be nil.
func (v *View) Miscounted(yield func() error) ([]string, error) {
	rebuilt, err := v.rebuild(yield)
	if err != nil {
		return nil, err
	}
	var wanted []store.Derived
	rebuilt.eachDerived(func(_ string, data store.Derived) { wanted = append(wanted, data) })
	var names []string
	// Compare on a fork, because eachDerived writes to the tables' fields, and other goroutines may be reading v.
	v.Fork().eachDerived(func(name string, data store.Derived) {
		if !data.Equal(wanted[0]) {
			names = append(names, name)
		}
		wanted = wanted[1:] // both states are visited in the same order
	})
	return names, nil
}

// rebuild returns the state that Restore would build from a snapshot of t.
func (t *tables) rebuild(yield func() error) (*State, error) {
	s := New()
	s.LastIndex, s.LastTerm = t.LastIndex, t.LastTerm
	s.Now = t.Now
	s.Counters = t.Counters
	if err := s.reloadAllRows(t, yield); err != nil {
		return nil, fmt.Errorf("rebuild the state from its rows: %w", err)
	}
	return s, nil
}

// reloadAllRows loads all rows of another state into s, and checks that both then have the same digest.
func (s *State) reloadAllRows(from *tables, yield func() error) error {
	var encoder store.Encoder
	if err := s.reload(from.Meta, &encoder); err != nil {
		return err
	}
	for _, table := range from.primaryTables() {
		for r := range table.Scan {
			if yield != nil {
				if err := yield(); err != nil {
					return err
				}
			}
			if err := s.reload(r, &encoder); err != nil {
				return err
			}
		}
	}
	digest := from.Digest()
	return s.finishLoading(digest[:])
}

// reload loads a row of another state, normally by encoding and decoding it as a snapshot would. There are three
// shortcuts. Leases and audit rows can run into millions, so both states share them. A contract is copied, so that its
// signatures needn't be verified again. A pool shares its definition and its stock, which can be large.
func (s *State) reload(r store.Row, encoder *store.Encoder) error {
	switch row := r.(type) {
	case *trail.Write:
		s.trail().AddWrite(row)
	case *contracts.Contract:
		s.contracts().SetContract(store.Edit(row))
	case *pools.Pool:
		return s.seats().LoadPool(row.Proto())
	case *leases.Lease:
		p, err := s.PoolOfRecord("lease", row.ID, row.Pool)
		if err != nil {
			return err
		}
		s.LeaseTable.Rows.Set(row.ID, row)
		s.Checksum.AddHashed(row)
		s.CountLease(p, row)
	default:
		record := new(fsmpb.Record)
		if err := decodeStrictly(encoder.Record(r), record, recordShape()); err != nil {
			return err
		}
		return s.load(record, ed25519.Verify)
	}
	return nil
}

// recountAll rebuilds all counts and indexes from the rows. Holders keep their seats, even beyond a limit. Tickets that
// were waiting only because of a wrong count get their offers.
func (s *State) recountAll(o *fsmpb.Outcome) {
	rebuilt, err := s.rebuild(nil)
	if err != nil {
		o.Refusal = refusals.BadInput(err)
		return
	}
	s.tables = rebuilt.tables
	s.RecountIndex = s.LastIndex
	// Treat every pool as changed, so that its tickets are considered again.
	s.seats().RematchGroups(s.PoolTable.Rows.Values(), new(fsmpb.PoolChanged))
}
