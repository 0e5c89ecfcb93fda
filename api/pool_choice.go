package api

import (
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
)

// This file supports checkouts that name no pool, for which licet chooses one.

// readPoolChoice reads a checkout's vendor and vendor keys, or returns nil if it has neither. Until
// preparePoolChoice has run, Vendor holds a name and not an id.
func readPoolChoice(f *request.Form) *fsmpb.Choice {
	vendor := f.OptionalText("vendor", signed.CheckName)
	keys := f.Texts("vendor_keys", base.MaxVendorKeys, signed.CheckKeyID)
	switch {
	case vendor != "":
		return &fsmpb.Choice{Vendor: &vendor, VendorKeys: keys}
	case keys != nil:
		return &fsmpb.Choice{VendorKeys: keys}
	}
	return nil
}

// preparePoolChoice completes the Choice of each checkout that names no pool, so that the state machine can choose
// among the caller's pools (rule K8). It removes the Choice from the other checkouts.
func (s *service) preparePoolChoice(c *call, checkouts ...*fsmpb.Checkout) error {
	for _, checkout := range checkouts {
		if checkout == nil {
			continue
		}
		requested := checkout.Choice
		checkout.Choice = nil
		if checkout.Pool != "" {
			// The vendor keys still say which contracts can prove the seats to the program (rule C6). A call has only
			// one list of trusted keys, so they are ignored in a batch of several checkouts.
			if len(checkouts) == 1 {
				c.trustedVendorKeys = requested.GetVendorKeys()
			}
			continue
		}
		v, err := s.viewForPoolChoice(c, requested.GetVendor())
		if err != nil {
			return err
		}
		checkout.Choice = seats.ChoiceOf(c.principal)
		checkout.Choice.VendorKeys = slices.Sorted(slices.Values(requested.GetVendorKeys()))
		if name := requested.GetVendor(); name != "" {
			// An unknown name is the id of no vendor, so it finds no pool.
			id, _ := v.VendorIDByName(name)
			checkout.Choice.Vendor = &id
		}
	}
	return nil
}

// viewForPoolChoice returns a view that is recent enough to look up the vendor. It fails until the upgrade that added
// pool selection is finalised, because finalising it here would let any client prevent a rollback.
func (s *service) viewForPoolChoice(c *call, vendor string) (*fsm.View, error) {
	v := s.Node.View()
	if v.HasRule(rules.LicetChoosesPools) && vendor == "" {
		return v, nil
	}
	// This node may not have heard of the vendor or the finalised upgrade yet, so read the latest state.
	latest, _, err := s.Node.Read(c.ctx, ReadConsistency{})
	if problems.IsIsolated(err) && v.HasRule(rules.LicetChoosesPools) {
		return v, nil // the node may still serve the request by itself (rule S7)
	}
	if err != nil || latest.HasRule(rules.LicetChoosesPools) {
		return latest, err
	}
	p := problems.Newf(apiv1.CodeUnsupported,
		"The cluster can't choose a pool for you until the upgrade is finalised, a day after the last node was "+
			"upgraded. Nothing was changed.")
	p.Next = "Until then, name the pool."
	return nil, p
}

// explainPoolChoice shows the response of each pool that licet would try.
func (s *service) explainPoolChoice(c *call, v *fsm.View, checkout *fsmpb.Checkout) (*response, error) {
	list, refusal := v.ExplainChoice(checkout, c.actor, s.Node.Wall().UnixMilli())
	if refusal != nil {
		return nil, problems.FromRefusal(refusal)
	}
	var out apiv1.Explanation
	for _, pool := range list {
		explanation := convert.Explanation(pool.Conditions)
		out.Pools = append(out.Pools, apiv1.PoolAnswer{
			Pool:       pool.Pool,
			Granted:    explanation.Granted,
			Conditions: explanation.Conditions,
		})
		if pool.Chosen {
			out.Pool = pool.Pool
			out.Granted = explanation.Granted
			out.Conditions = explanation.Conditions
		}
	}
	return okResponse(out), nil
}
