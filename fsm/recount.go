package fsm

import (
	"crypto/ed25519"
	"fmt"

	"github.com/licet/licet/fsm/base"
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
	s := v.Fork()
	rebuilt, err := s.rebuild(yield)
	if err != nil {
		return nil, err
	}
	var names []string
	for i, x := range s.collections() {
		data, ok := x.Collection.(store.Derived)
		if ok && !data.Equal(rebuilt.collections()[i].Collection.(store.Derived)) {
			names = append(names, x.Name)
		}
	}
	return names, nil
}

// rebuild returns the state that Restore would build from a snapshot of s.
func (s *State) rebuild(yield func() error) (*State, error) {
	next := loaderOf(New(), ed25519.Verify)
	next.LastIndex, next.LastTerm = s.LastIndex, s.LastTerm
	next.Now = s.Now
	next.Counters = s.Counters
	if err := next.reloadAllRows(s, yield); err != nil {
		return nil, fmt.Errorf("rebuild the state from its rows: %w", err)
	}
	return next.State, nil
}

// reloadAllRows loads all rows of another state into s, and checks that both then have the same digest.
func (s loader) reloadAllRows(from *State, yield func() error) error {
	if err := s.reload(base.MetaKind, from.Meta); err != nil {
		return err
	}
	for _, table := range from.storedTables() {
		for r := range table.Scan {
			if yield != nil {
				if err := yield(); err != nil {
					return err
				}
			}
			if err := s.reload(table.Kind(), r); err != nil {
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
func (s loader) reload(kind store.RecordKind, r store.Row) error {
	switch row := r.(type) {
	case *trail.Write:
		s.trail().AddWrite(row)
	case *contracts.Contract:
		s.contracts().SetContract(store.Edit(row))
	case *pools.Pool:
		return s.seats().LoadPool(row.Proto())
	case *leases.Lease:
		s.RowsAreHashed = true
		s.seats().ReloadLease(row)
		s.RowsAreHashed = false
	default:
		record := new(fsmpb.Record)
		if err := decodeStrictly(s.encoder.Record(kind, r), record, recordShape()); err != nil {
			return err
		}
		return s.load(record)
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
	s.copyFrom(&rebuilt.tables)
	s.RecountIndex = s.LastIndex
	// Treat every pool as changed, so that its tickets are considered again.
	s.seats().RematchGroups(s.PoolTable().Values(), new(fsmpb.PoolChanged))
}
