package api

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/audit/auditindex"
)

// ownerHistory collects from the audit trail which customer owned each pool and instance (rule R4).
type ownerHistory struct {
	*fsm.Owners
	// searched is the last row that was looked at.
	searched uint64
}

// readOwnerHistory continues reading up to a view's last row. Unlike the search for traces it must not
// stop early, or the name would stay in the rows of a removed instance. To be fast enough, it reads
// only the blocks that have relevant rows.
func (s *service) readOwnerHistory(c *call, v *fsm.View, d *ownerHistory, yield func() error) error {
	d.SetView(v)
	kinds := d.Kinds()
	searches := make([]*auditindex.Search, len(kinds))
	for i, kind := range kinds {
		searches[i] = s.Node.TrailIndex().Search(kind)
	}
	defer func() {
		for _, x := range searches {
			x.Close()
		}
	}()
	for last, _, _ := v.Chain(); d.searched < last; {
		to := last
		lacks := true
		for _, x := range searches {
			part := x.Part(d.searched + 1)
			to = min(to, part.To)
			lacks = lacks && part.CanSkip
		}
		if lacks {
			d.searched = to
			continue
		}
		rows, err := s.Node.Trail(c.ctx, v, d.searched, auditindex.BlockEntries)
		if err := cmp.Or(err, yield()); err != nil {
			return err
		}
		d.searched = last
		for _, w := range rows {
			d.searched = w.Seq
			if slices.Contains(kinds, w.KindName()) {
				d.AddRow(w)
			}
		}
	}
	d.Finish()
	return nil
}

// beginPersonSearch limits a customer to one search for a person at a time, because a dry run
// doesn't use up their quota.
func (s *service) beginPersonSearch(c *call) (done func(), err error) {
	customer := c.principal.Scope.Customer
	if _, busy := s.searchers.LoadOrStore(customer, true); busy && customer != "" {
		p := problems.Newf(apiv1.CodeOverloaded, "This node is already searching for the data of one of your users.")
		p.Next = "Try again when that search has finished, which takes at most a minute."
		p.RetryAfter = time.Second
		return nil, p
	}
	return func() { s.searchers.Delete(customer) }, nil
}
