package api

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
)

// This file takes pools and shared resources out of service (rules V14, V15).

func (s *service) planMaintenance(c *call) (any, error) {
	window := &fsmpb.Maintenance{
		FromMs:  c.form.OptionalMillis("from"),
		UntilMs: c.form.Time("until").UnixMilli(),
		Reason:  c.form.Note("reason", plain.CheckLine),
		Where:   string(c.form.Selection("where")),
	}
	seat := c.form.OptionalName("seat")
	return s.changePool(c, &fsmpb.PlanMaintenance{Pool: c.PathValue("pool"), Window: window, Seat: seat})
}

func (s *service) cancelMaintenance(c *call) (any, error) {
	return s.changePool(c, &fsmpb.PlanMaintenance{Pool: c.PathValue("pool"), Cancel: c.pathNumber("window")})
}

// reportFault only repeats the report, because a client token must not see the pool that the outcome has.
func (s *service) reportFault(c *call) (any, error) {
	report := apiv1.FaultReport{Seat: c.form.Name("seat"), Reason: c.form.Note("reason", plain.CheckLine)}
	_, err := s.submit(c, &fsmpb.ReportFault{Pool: c.PathValue("pool"), Seat: report.Seat, Reason: report.Reason})
	return report, err
}

// withMaintenance warns of maintenance in the response to a checkout, claim or renewal. lease may be nil.
func (s *service) withMaintenance(v *fsm.View, body any, lease *fsmpb.LeaseRecord) any {
	switch body := body.(type) {
	case apiv1.CheckoutDone:
		if lease != nil {
			body.Lease.Maintenance = convert.NextMaintenance(v.PoolDefinition(lease.Pool), lease.SeatNumbers, s.nowMs)
		}
	case apiv1.Renewed:
		// The outcome of a renewal has neither the pool nor the resources.
		if l, _ := v.FindLease(body.Lease); l != nil {
			body.Maintenance = convert.NextMaintenance(v.PoolByID(l.PoolID), l.ResourceNumbers(), s.nowMs)
		}
		if body.Maintenance != nil {
			return body
		}
	}
	return body
}
