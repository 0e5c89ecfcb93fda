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

// preparePoolChoice lets the state machine choose among the caller's pools, for each checkout that names
// none (rule K8). A checkout that names its pool needs no vendor, but its keys still say which contracts can
// prove its seats (rule C6).
func (s *service) preparePoolChoice(c *call, asks ...*fsmpb.Checkout) error {
	for _, ask := range asks {
		if ask == nil {
			continue
		}
		requested := ask.Choice
		ask.Choice = nil
		if ask.Pool != "" {
			if len(asks) == 1 {
				c.trustedKeys = requested.GetVendorKeys()
			}
			continue
		}
		v, err := s.viewForChoice(c, requested.GetVendor())
		if err != nil {
			return err
		}
		ask.Choice = seats.ChoiceOf(c.principal)
		ask.Choice.VendorKeys = slices.Sorted(slices.Values(requested.GetVendorKeys()))
		if name := requested.GetVendor(); name != "" {
			// An unknown name is the id of no vendor, so it finds no pool.
			id, _ := v.VendorNamed(name)
			ask.Choice.Vendor = &id
		}
	}
	return nil
}

// viewForChoice returns a view that knows the vendor, if the cluster does. It fails until the
// upgrade that added pool selection is finalised: finalising it here would let any client prevent a
// rollback.
func (s *service) viewForChoice(c *call, vendor string) (*fsm.View, error) {
	v := s.Node.View()
	if v.Follows(rules.LicetChoosesPools) && vendor == "" {
		return v, nil
	}
	// This node may be behind.
	latest, _, err := s.Node.Read(c.ctx, Read{})
	if problems.IsIsolated(err) && v.Follows(rules.LicetChoosesPools) {
		return v, nil // the node may still serve the request by itself (rule S7)
	}
	if err != nil || latest.Follows(rules.LicetChoosesPools) {
		return latest, err
	}
	p := problems.Newf(apiv1.CodeUnsupported,
		"The cluster can't choose a pool for you until the upgrade is finalised, a day after the last node was "+
			"upgraded. Nothing was changed.")
	p.Next = "Until then, name the pool."
	return nil, p
}

// explainChoice shows the answer of each pool that licet would try.
func (s *service) explainChoice(c *call, v *fsm.View, ask *fsmpb.Checkout) (*answer, error) {
	list, refused := v.ExplainChoice(ask, c.actor, s.Node.Wall().UnixMilli())
	if refused != nil {
		return nil, problems.FromRefusal(refused)
	}
	var all apiv1.Explanation
	for _, pool := range list {
		x := convert.Explanation(pool.Conditions)
		all.Pools = append(all.Pools, apiv1.PoolAnswer{Pool: pool.Pool, Granted: x.Granted, Conditions: x.Conditions})
		if pool.Chosen {
			all.Pool = pool.Pool
			all.Granted = x.Granted
			all.Conditions = x.Conditions
		}
	}
	return ok(all), nil
}
