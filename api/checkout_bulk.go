package api

import (
	"errors"
	"fmt"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// bulk runs many checkouts, renewals and returns as one write.
func (s *service) bulk(c *call) (*answer, error) {
	b := readBulk(c.form)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	if err := s.checkAdopted(c, b.asks...); err != nil {
		return nil, err
	}
	if err := s.preparePoolChoice(c, b.asks...); err != nil {
		return nil, err
	}
	if len(b.items) > 1 {
		if err := s.spend(c, len(b.items)); err != nil {
			return nil, err
		}
	}
	for i, ask := range b.asks {
		if ask == nil {
			continue
		}
		handle, err := s.newHandle(c, i)
		if err != nil {
			return nil, err
		}
		b.handles[i] = handle
		ask.Holder = holder(handle)
		b.sent[i] = spelling.SentNamesOf(ask)
		c.setMayRevoke(ask)
	}
	cluster, err := s.clusterForBorrows(c, b.asks...)
	if err != nil {
		return nil, err
	}
	o, err := s.decide(c, &fsmpb.Body{Kind: &fsmpb.Body_Bulk{Bulk: &fsmpb.Bulk{Items: b.items}}})
	if err != nil {
		return nil, err
	}
	outcomes := o.GetBulk().GetOutcomes()
	if len(outcomes) != len(b.items) {
		return nil, fmt.Errorf("a bulk request of %d items has %d outcomes at index %d",
			len(b.items), len(outcomes), o.Index)
	}
	done := apiv1.BulkDone{Results: make([]apiv1.BulkResult, len(outcomes))}
	for i, each := range outcomes {
		if done.Results[i], err = s.bulkResult(c, cluster, b, i, each); err != nil {
			return nil, err
		}
		if err := s.addSeatValues(c, o.Index, done.Results[i].Lease); err != nil {
			return nil, err
		}
	}
	return ok(done), nil
}

// bulkItems holds the items of a bulk request, in order. The other slices run parallel to items,
// and are only filled in for checkouts.
type bulkItems struct {
	items   []*fsmpb.Body
	asks    []*fsmpb.Checkout
	handles []string
	sent    []spelling.SentNames
}

func readBulk(f *request.Form) *bulkItems {
	b := new(bulkItems)
	f.Array("items", fsm.MaxBulk, func(path string, value any) {
		f.ParseObject("items", path, value, func(inner *request.Form) {
			item, ask := readBulkItem(inner)
			b.items = append(b.items, item)
			b.asks = append(b.asks, ask)
			b.handles = append(b.handles, "")
			b.sent = append(b.sent, spelling.SentNames{})
		})
	})
	if len(b.items) == 0 && len(f.Faults) == 0 {
		f.Rejectf("items", "items: at least one item is required")
	}
	return b
}

func readBulkItem(f *request.Form) (item *fsmpb.Body, ask *fsmpb.Checkout) {
	item = new(fsmpb.Body)
	f.Object("checkout", func(inner *request.Form) {
		ask = readCheckout(inner)
		item.Kind = &fsmpb.Body_Checkout{Checkout: ask}
	})
	f.Object("renew", func(inner *request.Form) {
		renewal := readRenewal(inner)
		renewal.Lease = inner.RequiredNumber("lease", request.MaxID)
		item.Kind = &fsmpb.Body_Renew{Renew: renewal}
	})
	f.Object("check_in", func(inner *request.Form) {
		checkIn := &fsmpb.CheckIn{Holder: readHandleHash(inner), Lease: inner.RequiredNumber("lease", request.MaxID)}
		item.Kind = &fsmpb.Body_CheckIn{CheckIn: checkIn}
	})
	if len(f.Fields) != 1 {
		f.Rejectf("items", "it has %d fields, but must have exactly one of checkout, renew and check_in", len(f.Fields))
	}
	return item, ask
}

func (s *service) bulkResult(
	c *call, cluster string, b *bulkItems, i int, o *fsmpb.Outcome,
) (r apiv1.BulkResult, err error) {
	if o.Refusal != nil {
		p := problems.FromRefusal(o.Refusal).Body(c.writer.id)
		return apiv1.BulkResult{Problem: &p}, nil
	}
	if b.asks[i] != nil {
		done, err := s.granted(c, cluster, b.sent[i], b.handles[i], o)
		return apiv1.BulkResult{Lease: done.Lease, Ticket: done.Ticket}, err
	}
	switch x := o.GetResult().(type) {
	case *fsmpb.Outcome_Lease:
		renewed := convert.Renewal(x.Lease)
		r.Renewed = &renewed
	case *fsmpb.Outcome_LeaseEnded:
		r.Returned = &apiv1.LeaseEnded{
			Lease:   x.LeaseEnded.Lease,
			Already: x.LeaseEnded.Already,
			Kept:    x.LeaseEnded.Kept,
		}
	default:
		err = errors.New("an item of a bulk request has a result of an unknown type")
	}
	return r, err
}
