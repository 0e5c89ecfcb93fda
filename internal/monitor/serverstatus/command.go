package serverstatus

import (
	"cmp"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/internal/input/names"
)

// LegacyObservation reduces an observation to the fields that release 0.4.0 knows. It omits ignored features, so
// their pools become stale.
func LegacyObservation(observation apiv1.Observation) apiv1.Observation {
	basic := apiv1.Observation{
		Server:   observation.Server,
		ValidFor: observation.ValidFor,
		From:     observation.From,
		Before:   observation.Before,
	}
	for _, f := range observation.Features {
		if !f.Ignored {
			basic.Features = append(basic.Features, apiv1.ObservedFeature{
				Name: f.Name, Issued: f.Issued, InUse: f.InUse, Reserved: f.Reserved, Holders: f.Holders,
			})
		}
	}
	return basic
}

// Command converts an observation, which reports a monitored server's status through the API, to a command for the
// state machine. The features must be sorted.
func Command(observation apiv1.Observation) *fsmpb.Body {
	cmd := &fsmpb.Observe{
		Server:   observation.Server,
		ValidFor: cmp.Or(observation.ValidFor, monitoring.DefaultValidFor),
		From:     observation.From,
		Before:   observation.Before,
		Partial:  observation.Partial,
	}
	for _, f := range observation.Features {
		cmd.Features = append(cmd.Features, featureToProto(f))
	}
	if observation.Log != nil {
		cmd.Log = &fsmpb.ObservedLog{From: observation.Log.From, To: observation.Log.To}
		for _, e := range observation.Log.Events {
			cmd.Log.Events = append(cmd.Log.Events, eventToProto(e))
		}
	}
	return &fsmpb.Body{Kind: &fsmpb.Body_Observe{Observe: cmd}}
}

func featureToProto(f apiv1.ObservedFeature) *fsmpb.ObservedFeature {
	feature := &fsmpb.ObservedFeature{
		Name: f.Name, Issued: f.Issued, InUse: f.InUse, Reserved: f.Reserved,
		Queued: f.Queued, Dated: f.Dated || len(f.Expiries) > 0, Logged: f.Logged, Ignored: f.Ignored,
	}
	for _, h := range f.Holders {
		feature.Lines = append(feature.Lines, holderToProto(h))
	}
	for _, expiry := range f.Expiries {
		feature.Expiries = append(feature.Expiries, &fsmpb.Expiry{EndsMs: expiry.Ends.UnixMilli(), Seats: expiry.Seats})
	}
	return feature
}

func eventToProto(e apiv1.LogEvent) *fsmpb.LogEvent {
	return &fsmpb.LogEvent{
		Feature: e.Feature, Kind: e.Kind, AtMs: e.At.UnixMilli(), User: names.Person(e.User), Client: e.Client,
		Seats: e.Seats,
	}
}

// holderToProto normalises a holder's names like those of a checkout, so that the state machine can compare them
// (rule N1).
func holderToProto(h apiv1.ObservedHolder) *fsmpb.ObservedLine {
	line := &fsmpb.ObservedLine{
		Key:    hashOf(h.User, h.Client, h.Rest, h.Mark), // Mark tells a user's checkouts apart
		Seats:  h.Seats,
		User:   names.Person(h.User),
		Client: h.Client,
	}
	// The server prints "USER HOST ...", so "Ann Adler ws-1 /dev/tty" arrives as the User "Ann", the Client "Adler" and
	// the Rest "ws-1 /dev/tty". Words keeps "Adler ws-1", so that the full name can still be matched. The slash begins
	// the display, since no user or host has one.
	rest, _, _ := strings.Cut(h.Rest, "/")
	if words := truncateName(names.Person(h.Client + " " + rest)); words != h.Client {
		line.Words = words
	}
	return line
}
