package api

import (
	"cmp"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/monitor/serverstatus"
)

func (s *service) observeServer(c *call) (*answer, error) {
	f := c.form
	x := apiv1.Observation{
		Server: f.Text("server", signed.CheckName), ValidFor: f.Uint32("valid_for", monitoring.MaxValidFor),
		From: f.OptionalText("from", signed.CheckName), Before: f.OptionalText("before", signed.CheckName),
	}
	f.Array("features", monitoring.MaxObservedFeatures, func(path string, value any) {
		f.ParseObject("features", path, value, func(f *request.Form) { x.Features = append(x.Features, observedFeature(f)) })
	})
	x.Partial = f.Bool("partial")
	f.Object("log", func(f *request.Form) { x.Log = observedLog(f) })
	if x.Before != "" && x.Before <= x.From {
		f.Rejectf("before", "before: it must sort after from, or the part has no features")
	}
	if err := f.Finish(); err != nil {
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

func observedFeature(f *request.Form) apiv1.ObservedFeature {
	x := apiv1.ObservedFeature{
		Name: f.Text("name", signed.CheckName), Issued: f.RequiredNumber("issued", signed.MaxQuantity),
		InUse: f.Number("in_use", 0, signed.MaxQuantity), Reserved: f.Number("reserved", 0, signed.MaxQuantity),
	}
	f.Array("holders", monitoring.MaxObservedLines, func(path string, value any) {
		f.ParseObject("holders", path, value, func(f *request.Form) {
			x.Holders = append(x.Holders, apiv1.ObservedHolder{
				User:   f.Text("user", request.Normalised(plain.CheckLine)),
				Client: f.Text("client", plain.CheckLine),
				Seats:  f.RequiredNumber("seats", signed.MaxQuantity),
				Mark:   f.OptionalText("mark", plain.CheckLine),
				Rest:   f.OptionalText("rest", plain.CheckLine),
			})
		})
	})
	x.Queued = f.Number("queued", 0, signed.MaxQuantity)
	x.Dated = f.Bool("dated")
	x.Logged = f.Bool("logged")
	x.Ignored = f.Bool("ignored")
	f.Array("expiries", monitoring.MaxExpiries, func(path string, value any) {
		f.ParseObject("expiries", path, value, func(f *request.Form) {
			expiry := apiv1.Expiry{Ends: f.Time("ends"), Seats: f.Number("seats", 0, signed.MaxQuantity)}
			x.Expiries = append(x.Expiries, expiry)
		})
	})
	return x
}

func observedLog(f *request.Form) *apiv1.ObservedLog {
	x := &apiv1.ObservedLog{To: f.TextUpTo("to", monitoring.MaxLogCursor)}
	if f.Has("from") {
		x.From = f.TextUpTo("from", monitoring.MaxLogCursor)
	}
	f.Array("events", monitoring.MaxLogEvents, func(path string, value any) {
		f.ParseObject("events", path, value, func(f *request.Form) {
			x.Events = append(x.Events, apiv1.LogEvent{
				Feature: f.Text("feature", signed.CheckName),
				Kind:    f.OneOf("kind", monitoring.LogKinds()...),
				At:      f.Time("at"),
				User:    f.Text("user", request.Normalised(plain.CheckLine)),
				Client:  f.Text("client", plain.CheckLine),
				Seats:   f.Number("seats", 0, signed.MaxQuantity),
			})
		})
	})
	return x
}

func (s *service) getLogCursor(c *call) (*answer, error) {
	server := c.PathValue("name")
	if err := signed.CheckName("name", server); err != nil {
		c.query.Reject("name", err.Error())
	}
	v, err := s.view(c)
	if err != nil {
		return nil, err
	}
	return ok(apiv1.LogCursor{Cursor: v.LogCursor(server)}), nil
}
