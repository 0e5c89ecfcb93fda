package report

import (
	"errors"
	"slices"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/stats"
)

// This file reads a day's stored statistics without revealing pools that the user may not see. The day has several
// series of hours. Each has a label, whose Level is one bit that says what the series covers: a single pool (PerPool,
// PerPoolProduct) or a sum of pools, such as a site (any bit of SumLevels).
//
// Suppose that the user may see pools A and B, but not X:
//
//	a site with  its sum
//	A and B      is returned
//	X            is dropped
//	A and X      would reveal X's usage, so readDay fails, and the report leaves out the day
//
// A sum can be judged only after all pools. So readDay first accepts the sums, while noting the visibility of their
// pools, and dropHiddenSums then applies the table.

// errSumHasHiddenPools means that a stored sum over several pools, such as a site's, includes both pools that the user
// may see and others.
var errSumHasHiddenPools = errors.New("the sum includes other pools")

// readDay reads a stored day's series that belong in the report. A user who may see only some pools gets a sum only
// if they may see all pools in it.
func (r *hourReader) readDay(date time.Time) (*stats.StoredDay, error) {
	// r.storedLevels has the levels that the report needs. Any others are scanned only for their labels.
	levelsToScan := r.storedLevels
	maySeePool := r.source.MaySeePool   // nil if the user may see all pools
	onlyPools := r.source.customerPools // nil reads all pools
	if maySeePool != nil && levelsToScan&stats.SumLevels != 0 {
		// A stored sum doesn't list its pools. To find them, also look at the label of every single pool, including the
		// hidden ones.
		levelsToScan |= stats.PerPool | stats.PerPoolProduct
		onlyPools = nil
	}
	sums := sumVisibility{maySeePool: maySeePool, hasVisible: map[stats.Label]bool{}, hasHidden: map[stats.Label]bool{}}
	// selectSeries sees the label of each series in the file. On the way, it fills in sums and r.poolFound.
	selectSeries := func(label *stats.Label) bool {
		if r.question.Pool != "" && label.Pool != r.question.Pool {
			return false
		}
		accepted := sums.noteAndAccept(label)
		r.poolFound = r.poolFound || accepted
		levelWanted := label.Level&r.storedLevels != 0
		productWanted := r.question.Product == "" || label.Product == r.question.Product
		return accepted && levelWanted && productWanted
	}
	stored, err := r.source.Stats.readDay(r.source.Path, date, levelsToScan, onlyPools, selectSeries)
	if err != nil || maySeePool == nil {
		return stored, err
	}
	return sums.dropHiddenSums(stored)
}

// sumVisibility tracks which sums include pools that the user may see, and which include hidden pools.
type sumVisibility struct {
	maySeePool            func(*fsmpb.Pool, time.Time) bool
	hasVisible, hasHidden map[stats.Label]bool
}

// noteAndAccept reports whether the user may see a label's pool, and notes that for the sums that include the pool.
// It returns true for the label of a sum, which can be judged only after all pools.
func (s sumVisibility) noteAndAccept(label *stats.Label) bool {
	if s.maySeePool == nil || label.Level&stats.SumLevels != 0 {
		return true
	}
	pool := &fsmpb.Pool{Name: label.Pool, Site: label.Site, Contract: label.Contract}
	visible := s.maySeePool(pool, calc.TimeFromMs(label.CreatedMs))
	sums := stats.LabelsOf(&fsmpb.PoolRecord{Pool: pool}, label.Product)[1:] // the first label is the pool's own
	for _, sum := range sums {
		s.hasVisible[sum] = s.hasVisible[sum] || visible
		s.hasHidden[sum] = s.hasHidden[sum] || !visible
	}
	return visible
}

// dropHiddenSums removes from a day the sums that have only hidden pools. It returns errSumHasHiddenPools if a
// remaining sum includes a hidden pool.
func (s sumVisibility) dropHiddenSums(stored *stats.StoredDay) (*stats.StoredDay, error) {
	stored.Series = slices.DeleteFunc(stored.Series, func(series stats.Series) bool {
		return series.Level&stats.SumLevels != 0 && !s.hasVisible[series.Label]
	})
	if slices.ContainsFunc(stored.Series, func(series stats.Series) bool { return s.hasHidden[series.Label] }) {
		return nil, errSumHasHiddenPools
	}
	return stored, nil
}
