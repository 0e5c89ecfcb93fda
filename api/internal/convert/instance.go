package convert

import (
	"cmp"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
)

// Instance converts an instance for the API, without its license key.
func Instance(x accounts.InstanceStatus) apiv1.Instance {
	excess := x.Excess()
	out := apiv1.Instance{
		Serial:          x.Serial,
		Contract:        x.Contract,
		Name:            x.Name,
		Site:            x.Site,
		Note:            x.Note,
		DormantDays:     x.DormantDays,
		SendersDisagree: x.Disputed,
		State:           apiv1.InstanceStateActive,
		Areas:           make(map[string]apiv1.InstanceArea, len(x.Allocation)),
		KeyRevision:     x.KeyRevision,
		Revision:        x.Revision(),
		Expiry:          x.Expiry,
		GraceDays:       x.GraceDays,
		Ends:            x.LicenseKey("").Ends(),
		Created:         time.UnixMilli(x.CreatedMs).UTC(),
	}
	for _, r := range x.Senders {
		out.Senders = append(out.Senders, apiv1.SenderReport{
			Sender:   r.Sender,
			Active:   base.QuantitiesFromProto(r.Active).Map(),
			Reported: time.UnixMilli(r.ReportedMs).UTC(),
		})
	}
	for _, q := range x.Allocation {
		out.Areas[q.Name] = apiv1.InstanceArea{Allocation: q.N}
	}
	for _, q := range x.Active {
		out.Areas[q.Name] = apiv1.InstanceArea{
			Allocation: x.Allocation.Get(q.Name),
			Active:     &q.N,
			MustRemove: excess.Get(q.Name),
		}
	}
	for _, q := range x.Blocked {
		area := out.Areas[q.Name]
		if area.Active == nil {
			area.Active = new(uint64)
		}
		area.Blocked = q.N
		out.Areas[q.Name] = area
	}
	for _, q := range x.Adjusted {
		area := out.Areas[q.Name]
		if q.N < area.Allocation {
			area.Limit = &q.N
		} else {
			area.Overdraft = q.N - area.Allocation
		}
		out.Areas[q.Name] = area
	}
	if x.ActivatedMs != 0 {
		at := time.UnixMilli(x.ActivatedMs).UTC()
		out.Activated = &at
		out.ActivatedRevision = &x.ActivatedRevision
	}
	switch {
	case x.Ended:
		out.State = apiv1.InstanceStateEnded
	case len(excess) > 0:
		out.State = apiv1.InstanceStateOverAllocation
	case x.ActivatedMs == 0:
		out.State = apiv1.InstanceStateNotActivated
	}
	return out
}

// InstanceWithShortages is like Instance, and adds how many users wait for a license in each area.
func InstanceWithShortages(v *fsm.View, x accounts.InstanceStatus) apiv1.Instance {
	out := Instance(x)
	for name, area := range out.Areas {
		short := v.Shortage(x.Serial, name)
		area.Waiting = short.Waiting
		area.ShortSince = OptionalTime(short.SinceMs)
		out.Areas[name] = area
	}
	return out
}

func LicenseRequest(r *accounts.LicenseRequest) apiv1.LicenseRequest {
	return apiv1.LicenseRequest{
		ID:       r.ID,
		Contract: r.Contract,
		Area:     cmp.Or(r.Area, r.Product),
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
