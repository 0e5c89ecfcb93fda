package report

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/stats"
)

// supply is what some pools offer of one line of their contracts, and what each contract grants of it.
type supply struct {
	pooled  uint64
	granted map[string]uint64
	// outdated is true if the state has only a later revision of a contract, which may grant less.
	shared, outdated bool
}

func (s Source) hasSharedPools() bool {
	return s.State != nil && slices.ContainsFunc(s.State.PoolDefinitions(), (*seats.Pool).GetShared)
}

// noteSharedPool warns if a report adds up sizes without knowing the contracts.
func (r *hourReader) noteSharedPool(definition *fsmpb.PoolRecord) {
	addsUp := r.question.SplitBy == string(stats.ByProduct) || r.question.SplitBy == string(stats.Total)
	if definition.GetPool().GetShared() && r.source.State == nil && r.question.Pool == "" &&
		(r.question.Kind == "verdict" || r.question.Kind == "usage" && addsUp) {
		r.notef("the size of several pools may count the seats of shared pools twice; ask the cluster instead of files")
	}
}

// jointSize returns how many seats some pools have together. Shared pools offer the same seats, so the sum of the sizes
// is limited to what the contracts grant. It needs a State.
func (s Source) jointSize(parts []stats.Part, at time.Time) uint64 {
	var sum, limit uint64
	supplies := map[string]*supply{}
	for _, part := range parts {
		sum += part.Size
		pool := s.State.PoolDefinition(part.Pool)
		if pool == nil || pool.Monitoring != nil || !slices.Contains(pool.Contracts(), part.Contract) {
			limit += part.Size
			continue
		}
		for _, line := range linesOf(pool, part.Product) {
			x := cmp.Or(supplies[line], &supply{granted: map[string]uint64{}})
			supplies[line] = x
			x.pooled += part.Size
			x.shared = x.shared || pool.Shared
			for _, contract := range s.State.ContractsOfPool(pool) {
				x.addContract(contract, line, at, s.Now)
			}
		}
	}
	for _, x := range supplies {
		limit += x.size()
	}
	return min(sum, limit)
}

// linesOf returns the lines of its contracts from which a pool grants a product, or all products if that is empty.
func linesOf(pool *seats.Pool, product string) (lines []string) {
	if only := cmp.Or(pool.Stock.GetUnits(), product); only != "" {
		return []string{only}
	}
	for _, listed := range pool.Products {
		lines = append(lines, listed.Name)
	}
	return lines
}

func (x *supply) addContract(c *contracts.Contract, line string, at, now time.Time) {
	if !at.Before(c.Doc.Start) && at.Before(c.Ends()) {
		x.granted[c.Key()], _ = c.LimitAt(line, at.UnixMilli())
	}
	reducedSince := c.ReducedAfterLease.Get(line) != 0 && now.Sub(at) > calc.Day
	x.outdated = x.outdated || reducedSince || c.Former != nil && at.Before(c.Doc.Start)
}

func (x *supply) size() (granted uint64) {
	if !x.shared || x.outdated || len(x.granted) == 0 {
		return x.pooled
	}
	for _, n := range x.granted {
		granted += n
	}
	return min(x.pooled, granted)
}
