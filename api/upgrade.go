package api

import (
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
)

// This file rejects new features during a rolling upgrade. Until the upgrade is finalised, the cluster follows the
// earlier revision of the rules, so that it can be rolled back.

// newerCheckoutFields are the fields of a checkout that were added by a later revision of the rules.
var newerCheckoutFields = []struct {
	// field and feature name the field in error messages.
	field, feature string
	since          rules.Change
	isUsedBy       func(*fsmpb.Checkout) bool
}{
	{"a cost centre", "cost centres", rules.LeasesKeepTheirOrigin, isSet((*fsmpb.Checkout).GetCostCentre)},
	{"a resource name", "requests for a specific resource", rules.ResourcesHaveNames, isSet((*fsmpb.Checkout).GetSeat)},
	{"a job name", "job names", rules.ResourcesHaveNames, isSet((*fsmpb.Checkout).GetJob)},
	{"a priority", "priorities", rules.TicketsHavePriorities, isSet((*fsmpb.Checkout).GetHeadStart)},
	{
		"a lease to replace",
		"checkouts that replace a lease",
		rules.CheckoutsReplaceLeases,
		isSet((*fsmpb.Checkout).GetReplaces),
	},
	{"seat_numbers", "requests for several specific resources", rules.HoldersLearnOfRestores, hasSeatNumbers},
	{"a fingerprint", "locking or moving borrowed seats", rules.BorrowsHaveLocks, hasLockOrMove},
	{"a host to move from", "moves from a named host", rules.MovesNameMachines, isSet((*fsmpb.Checkout).GetMoveFrom)},
}

func hasSeatNumbers(checkout *fsmpb.Checkout) bool {
	return len(checkout.GetReplaces().GetSeatNumbers()) > 0
}

func hasLockOrMove(checkout *fsmpb.Checkout) bool {
	return checkout.GetFingerprint() != "" || checkout.GetPortable() || checkout.GetMove()
}

func isSet[T comparable](get func(*fsmpb.Checkout) T) func(*fsmpb.Checkout) bool {
	var unset T
	return func(checkout *fsmpb.Checkout) bool { return get(checkout) != unset }
}

// checkFieldsSupported rejects newerCheckoutFields until the upgrade that added them is finalised. Older versions
// can't read such a field, so it would stop a non-voter and prevent a rollback.
func (s *service) checkFieldsSupported(c *call, checkouts ...*fsmpb.Checkout) error {
	for _, newer := range newerCheckoutFields {
		if !slices.ContainsFunc(checkouts, newer.isUsedBy) {
			continue
		}
		if err := s.requireSupport(c, newer.since, newer.feature, "send the request without "+newer.field); err != nil {
			return err
		}
	}
	return nil
}

// requireSupport rejects a feature until the upgrade is finalised, because using it would prevent a rollback.
func (s *service) requireSupport(c *call, change rules.Change, feature, workaround string) error {
	if adopted, err := s.clusterSupports(c, change); adopted || err != nil {
		return err
	}
	if s.Node.View().ClusterID() == "" {
		return problems.NotInitialised()
	}
	p := problems.Newf(apiv1.CodeUnsupported,
		"The cluster doesn't support %s until the upgrade is finalised, a day after the last node was "+
			"upgraded. Nothing was changed.", feature)
	p.Next = "Until then, " + workaround + "."
	return p
}

// clusterSupports reports whether the cluster follows a change of the rules.
func (s *service) clusterSupports(c *call, change rules.Change) (bool, error) {
	if s.Node.View().HasRule(change) {
		return true, nil
	}
	// This node may be behind.
	v, _, err := s.Node.Read(c.ctx, ReadConsistency{})
	return err == nil && v.HasRule(change), err
}
