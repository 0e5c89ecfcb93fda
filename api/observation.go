package api

import (
	"cmp"
	"slices"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/monitor/serverstatus"
)

func (s *service) observeServer(c *call) (any, error) {
	f := c.form
	observation := apiv1.Observation{
		Server:   f.Name("server"),
		ValidFor: f.Uint32("valid_for", monitoring.MaxValidFor),
		From:     f.OptionalName("from"),
		Before:   f.OptionalName("before"),
	}
	f.Objects("features", monitoring.MaxObservedFeatures, func(f *request.Form) {
		observation.Features = append(observation.Features, readObservedFeature(f))
	})
	observation.Partial = f.Bool("partial")
	f.Object("log", func(f *request.Form) { observation.Log = readObservedLog(f) })
	// A long report comes in parts. From and Before give the range of feature names that this part covers.
	if observation.Before != "" && observation.Before <= observation.From {
		f.Rejectf("before", "before: it must sort after from, or the part has no features")
	}
	if err := f.Finish(); err != nil {
		return nil, err
	}
	slices.SortFunc(observation.Features, func(a, b apiv1.ObservedFeature) int { return cmp.Compare(a.Name, b.Name) })
	outcome, err := s.runCommand(c, serverstatus.Command(observation))
	if err != nil {
		return nil, err
	}
	result := outcome.GetObserved()
	return apiv1.Observed{Stale: result.GetStale(), Foreign: result.GetForeign(), Ended: result.GetEnded()}, nil
}

// proposeObservation proposes only what has changed since the last status. If this node was behind, or another observer
// came first, it then proposes the whole command (rule O11).
func (s *service) proposeObservation(c *call, command *fsmpb.Command, body *fsmpb.Body) (*fsmpb.Outcome, error) {
	if short := s.Node.View().ShortenObservation(command, body.GetObserve()); short != nil {
		outcome, err := s.proposeWithinQuota(c, short, body)
		if !outcome.GetObserved().GetSendWhole() {
			return outcome, err
		}
	}
	return s.proposeWithinQuota(c, command, body)
}

func readObservedFeature(f *request.Form) apiv1.ObservedFeature {
	feature := apiv1.ObservedFeature{
		Name:     f.Name("name"),
		Issued:   f.RequiredNumber("issued", signed.MaxQuantity),
		InUse:    f.Number("in_use", 0, signed.MaxQuantity),
		Reserved: f.Number("reserved", 0, signed.MaxQuantity),
	}
	f.Objects("holders", monitoring.MaxObservedLines, func(f *request.Form) {
		feature.Holders = append(feature.Holders, apiv1.ObservedHolder{
			User:   f.Text("user", request.CheckPerson),
			Client: f.Text("client", plain.CheckLine),
			Seats:  f.RequiredNumber("seats", signed.MaxQuantity),
			Mark:   f.OptionalText("mark", plain.CheckLine),
			Rest:   f.OptionalText("rest", plain.CheckLine),
		})
	})
	feature.Queued = f.Number("queued", 0, signed.MaxQuantity)
	feature.Dated = f.Bool("dated")
	feature.Logged = f.Bool("logged")
	feature.Ignored = f.Bool("ignored")
	f.Objects("expiries", monitoring.MaxExpiries, func(f *request.Form) {
		expiry := apiv1.Expiry{Ends: f.Time("ends"), Seats: f.Number("seats", 0, signed.MaxQuantity)}
		feature.Expiries = append(feature.Expiries, expiry)
	})
	return feature
}

// readObservedLog reads the events from the monitored server's log, between two cursors.
func readObservedLog(f *request.Form) *apiv1.ObservedLog {
	log := &apiv1.ObservedLog{To: f.TextUpTo("to", monitoring.MaxLogCursor)}
	if f.Has("from") {
		log.From = f.TextUpTo("from", monitoring.MaxLogCursor)
	}
	f.Objects("events", monitoring.MaxLogEvents, func(f *request.Form) {
		log.Events = append(log.Events, apiv1.LogEvent{
			Feature: f.Name("feature"),
			Kind:    f.OneOf("kind", monitoring.LogKinds()...),
			At:      f.Time("at"),
			User:    f.Text("user", request.CheckPerson),
			Client:  f.Text("client", plain.CheckLine),
			Seats:   f.Number("seats", 0, signed.MaxQuantity),
		})
	})
	return log
}

// getLogCursor returns how far the log of a monitored server has been read (rule O8).
func (s *service) getLogCursor(c *call) (any, error) {
	server := c.PathValue("name")
	if err := signed.CheckName("name", server); err != nil {
		c.query.Reject("name", err.Error())
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	return apiv1.LogCursor{Cursor: v.LogCursor(server)}, nil
}
