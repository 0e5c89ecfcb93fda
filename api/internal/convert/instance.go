package convert

import (
	"cmp"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
)

// Instance converts an instance for the API, without its license key. An instance is one installation of an
// application with named users, whose licenses are counted by area.
func Instance(instance accounts.InstanceStatus) apiv1.Instance {
	excess := instance.Excess()
	out := apiv1.Instance{
		Serial:          instance.Serial,
		Contract:        instance.Contract,
		Name:            instance.Name,
		Site:            instance.Site,
		Note:            instance.Note,
		DormantDays:     instance.DormantDays,
		SendersDisagree: instance.Disputed,
		State:           apiv1.InstanceStateActive,
		Areas:           instanceAreas(instance, excess),
		KeyRevision:     instance.KeyRevision,
		Revision:        instance.Revision(),
		Expiry:          instance.Expiry,
		GraceDays:       instance.GraceDays,
		Ends:            instance.LicenseKey("").Ends(),
		Created:         time.UnixMilli(instance.CreatedMs).UTC(),
	}
	for _, report := range instance.Senders {
		out.Senders = append(out.Senders, apiv1.SenderReport{
			Sender:   report.Sender,
			Active:   base.QuantitiesFromProto(report.Active).Map(),
			Reported: time.UnixMilli(report.ReportedMs).UTC(),
		})
	}
	if instance.ActivatedMs != 0 {
		at := time.UnixMilli(instance.ActivatedMs).UTC()
		out.Activated = &at
		out.ActivatedRevision = &instance.ActivatedRevision
	}
	switch {
	case instance.Ended:
		out.State = apiv1.InstanceStateEnded
	case len(excess) > 0:
		out.State = apiv1.InstanceStateOverAllocation
	case instance.ActivatedMs == 0:
		out.State = apiv1.InstanceStateNotActivated
	}
	return out
}

// instanceAreas combines an instance's lists of quantities into one entry for each area. excess has the number of users
// that each area must remove.
func instanceAreas(instance accounts.InstanceStatus, excess base.Quantities) map[string]apiv1.InstanceArea {
	areas := make(map[string]apiv1.InstanceArea, len(instance.Allocation))
	for _, quantity := range instance.Allocation {
		areas[quantity.Name] = apiv1.InstanceArea{Allocation: quantity.N}
	}
	for _, quantity := range instance.Active {
		areas[quantity.Name] = apiv1.InstanceArea{
			Allocation: instance.Allocation.Get(quantity.Name),
			Active:     &quantity.N,
			MustRemove: excess.Get(quantity.Name),
		}
	}
	for _, quantity := range instance.Blocked {
		area := areas[quantity.Name]
		if area.Active == nil {
			area.Active = new(uint64) // an area with only blocked users shows 0 active ones
		}
		area.Blocked = quantity.N
		areas[quantity.Name] = area
	}
	// Adjusted has the areas whose effective limit is below or above their allocation.
	for _, quantity := range instance.AdjustedLimits {
		area := areas[quantity.Name]
		if quantity.N < area.Allocation {
			area.Limit = &quantity.N
		} else {
			area.Overdraft = quantity.N - area.Allocation
		}
		areas[quantity.Name] = area
	}
	return areas
}

// InstanceWithShortages is like Instance, and adds how many users wait for a license in each area.
func InstanceWithShortages(v *fsm.View, instance accounts.InstanceStatus) apiv1.Instance {
	out := Instance(instance)
	for name, area := range out.Areas {
		shortage := v.Shortage(instance.Serial, name)
		area.Waiting = shortage.Waiting
		area.ShortSince = OptionalTime(shortage.SinceMs)
		out.Areas[name] = area
	}
	return out
}

// LicenseRequest converts a customer's request for more seats or named users.
func LicenseRequest(r *accounts.LicenseRequest) apiv1.LicenseRequest {
	return apiv1.LicenseRequest{
		ID:       r.ID,
		Contract: r.Contract,
		Area:     cmp.Or(r.Area, r.Product), // the API requires an area, so a request for seats repeats its product
		Seats:    r.Seats,
		From:     r.From,
		Note:     r.Note,
		State:    r.StateName(),
		Opened:   time.UnixMilli(r.OpenedMs).UTC(),
		Closed:   OptionalTime(r.ClosedMs),
		Revision: r.Revision,
		Answer:   r.Answer,
		Product:  r.Product,
	}
}
