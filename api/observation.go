package api

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/monitor/serverstatus"
)

func (s *service) observeServer(c *call) (*answer, error) {
	f := c.form
	x := apiv1.Observation{
		Server: f.checked("server", signed.CheckName), ValidFor: f.small("valid_for", monitoring.MaxValidFor),
		From: f.optional("from", signed.CheckName), Before: f.optional("before", signed.CheckName),
	}
	f.items("features", monitoring.MaxObservedFeatures, func(path string, value any) {
		f.nested("features", path, value, func(f *form) { x.Features = append(x.Features, observedFeature(f)) })
	})
	x.Partial = f.flag("partial")
	f.inner("log", func(f *form) { x.Log = observedLog(f) })
	if x.Before != "" && x.Before <= x.From {
		f.fault("before", "before: it must sort after from, or the part has no features")
	}
	if err := f.done(); err != nil {
		return nil, err
	}
	slices.SortFunc(x.Features, func(a, b apiv1.ObservedFeature) int { return cmp.Compare(a.Name, b.Name) })
	if x.Log == nil && !s.Node.View().Follows(rules.ObservationsSayMore) {
		// The observer sends these details unasked, so they must not finalise an upgrade.
		x = serverstatus.LegacyObservation(x)
	}
	o, err := s.decide(c, serverstatus.Command(x))
	if err != nil {
		return nil, err
	}
	done := o.GetObserved()
	return ok(apiv1.Observed{Stale: done.GetStale(), Foreign: done.GetForeign(), Ended: done.GetEnded()}), nil
}

func observedFeature(f *form) apiv1.ObservedFeature {
	x := apiv1.ObservedFeature{
		Name: f.checked("name", signed.CheckName), Issued: f.requiredNumber("issued", signed.MaxQuantity),
		InUse: f.number("in_use", 0, signed.MaxQuantity), Reserved: f.number("reserved", 0, signed.MaxQuantity),
	}
	f.items("holders", monitoring.MaxObservedLines, func(path string, value any) {
		f.nested("holders", path, value, func(f *form) {
			x.Holders = append(x.Holders, apiv1.ObservedHolder{
				User:   f.checked("user", typed(plain.CheckLine)),
				Client: f.checked("client", plain.CheckLine),
				Seats:  f.requiredNumber("seats", signed.MaxQuantity),
				Mark:   f.optional("mark", plain.CheckLine),
				Rest:   f.optional("rest", plain.CheckLine),
			})
		})
	})
	x.Queued = f.number("queued", 0, signed.MaxQuantity)
	x.Dated = f.flag("dated")
	x.Logged = f.flag("logged")
	x.Ignored = f.flag("ignored")
	f.items("expiries", monitoring.MaxExpiries, func(path string, value any) {
		f.nested("expiries", path, value, func(f *form) {
			expiry := apiv1.Expiry{Ends: f.moment("ends"), Seats: f.number("seats", 0, signed.MaxQuantity)}
			x.Expiries = append(x.Expiries, expiry)
		})
	})
	return x
}

func observedLog(f *form) *apiv1.ObservedLog {
	x := &apiv1.ObservedLog{To: f.text("to", monitoring.MaxLogCursor)}
	if f.has("from") {
		x.From = f.text("from", monitoring.MaxLogCursor)
	}
	f.items("events", monitoring.MaxLogEvents, func(path string, value any) {
		f.nested("events", path, value, func(f *form) {
			x.Events = append(x.Events, apiv1.LogEvent{
				Feature: f.checked("feature", signed.CheckName),
				Kind:    f.word("kind", monitoring.LogKinds()...),
				At:      f.moment("at"),
				User:    f.checked("user", typed(plain.CheckLine)),
				Client:  f.checked("client", plain.CheckLine),
				Seats:   f.number("seats", 0, signed.MaxQuantity),
			})
		})
	})
	return x
}

func (s *service) getLogCursor(c *call) (*answer, error) {
	server := c.PathValue("name")
	if err := signed.CheckName("name", server); err != nil {
		c.query.fault("name", err.Error())
	}
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	return ok(apiv1.LogCursor{Cursor: v.LogCursor(server)}), nil
}

func watchOf(x *fsmpb.Watch) *apiv1.Watch {
	if x == nil {
		return nil
	}
	out := &apiv1.Watch{
		Server: x.Server, Stale: x.Stale, Queued: x.Queued, NoRoom: x.NoRoom, Logged: x.Logged, Ignored: x.Ignored,
	}
	var dates []apiv1.Expiry
	for _, expiry := range x.Expiries {
		dates = append(dates, apiv1.Expiry{Ends: time.UnixMilli(expiry.EndsMs).UTC(), Seats: expiry.Seats})
	}
	if dates != nil {
		out.Expiries = &dates
	}
	return out
}
