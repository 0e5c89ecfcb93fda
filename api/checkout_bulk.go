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

// This file serves bulk requests, which save log entries for callers that manage many seats.

// bulk runs many checkouts, renewals and checkins as one write.
func (s *service) bulk(c *call) (*response, error) {
	batch := readBulk(c.form)
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	if err := s.checkFieldsSupported(c, batch.checkouts...); err != nil {
		return nil, err
	}
	if err := s.preparePoolChoice(c, batch.checkouts...); err != nil {
		return nil, err
	}
	if len(batch.items) > 1 {
		if err := s.chargeRateLimit(c, len(batch.items)); err != nil {
			return nil, err
		}
	}
	for i, checkout := range batch.checkouts {
		if checkout == nil {
			continue
		}
		handle, err := s.newHandle(c, i)
		if err != nil {
			return nil, err
		}
		batch.handles[i] = handle
		checkout.Holder = hashHandle(handle)
		batch.sentNames[i] = spelling.SentNamesOf(checkout)
		c.setMayRevoke(checkout)
	}
	clusterID, err := s.clusterIDForBorrows(c, batch.checkouts...)
	if err != nil {
		return nil, err
	}
	outcome, err := s.runCommand(c, &fsmpb.Body{Kind: &fsmpb.Body_Bulk{Bulk: &fsmpb.Bulk{Items: batch.items}}})
	if err != nil {
		return nil, err
	}
	outcomes := outcome.GetBulk().GetOutcomes()
	if len(outcomes) != len(batch.items) {
		return nil, fmt.Errorf("a bulk request of %d items has %d outcomes at index %d",
			len(batch.items), len(outcomes), outcome.Index)
	}
	out := apiv1.BulkDone{Results: make([]apiv1.BulkResult, len(outcomes))}
	for i, itemOutcome := range outcomes {
		if out.Results[i], err = s.bulkResult(c, clusterID, batch, i, itemOutcome); err != nil {
			return nil, err
		}
		if err := s.addResourceValues(c, outcome.Index, out.Results[i].Lease); err != nil {
			return nil, err
		}
	}
	return okResponse(out), nil
}

// bulkItems holds the items of a bulk request, in order. The other slices run parallel to items,
// and are only filled in for checkouts.
type bulkItems struct {
	items     []*fsmpb.Body
	checkouts []*fsmpb.Checkout
	handles   []string
	sentNames []spelling.SentNames
}

// readBulk reads the items of a bulk request.
func readBulk(f *request.Form) *bulkItems {
	batch := new(bulkItems)
	f.Array("items", fsm.MaxBulk, func(path string, value any) {
		f.ParseObject("items", path, value, func(inner *request.Form) {
			item, checkout := readBulkItem(inner)
			batch.items = append(batch.items, item)
			batch.checkouts = append(batch.checkouts, checkout)
			batch.handles = append(batch.handles, "")
			batch.sentNames = append(batch.sentNames, spelling.SentNames{})
		})
	})
	if len(batch.items) == 0 && len(f.Faults) == 0 {
		f.Rejectf("items", "items: at least one item is required")
	}
	return batch
}

// readBulkItem reads one checkout, renewal or checkin. checkout is nil unless the item is one.
func readBulkItem(f *request.Form) (item *fsmpb.Body, checkout *fsmpb.Checkout) {
	item = new(fsmpb.Body)
	f.Object("checkout", func(inner *request.Form) {
		checkout = readCheckout(inner)
		item.Kind = &fsmpb.Body_Checkout{Checkout: checkout}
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
	return item, checkout
}

// bulkResult converts the outcome of item i. A denied item gets a problem, and doesn't fail the request.
func (s *service) bulkResult(
	c *call, clusterID string, batch *bulkItems, i int, outcome *fsmpb.Outcome,
) (result apiv1.BulkResult, err error) {
	if outcome.Refusal != nil {
		p := problems.FromRefusal(outcome.Refusal).Body(c.exchange.id)
		return apiv1.BulkResult{Problem: &p}, nil
	}
	if batch.checkouts[i] != nil {
		done, err := s.checkoutResult(c, clusterID, batch.sentNames[i], batch.handles[i], outcome)
		return apiv1.BulkResult{Lease: done.Lease, Ticket: done.Ticket}, err
	}
	switch x := outcome.GetResult().(type) {
	case *fsmpb.Outcome_Lease:
		renewed := convert.Renewal(x.Lease)
		result.Renewed = &renewed
	case *fsmpb.Outcome_LeaseEnded:
		result.Returned = &apiv1.LeaseEnded{
			Lease:   x.LeaseEnded.Lease,
			Already: x.LeaseEnded.Already,
			Kept:    x.LeaseEnded.Kept,
		}
	default:
		err = errors.New("an item of a bulk request has a result of an unknown type")
	}
	return result, err
}
