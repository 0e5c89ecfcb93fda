package dayrecord

import (
	"cmp"
	"math"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/report/events"
	"github.com/licet/licet/internal/report/internal/calc"
	"github.com/licet/licet/internal/report/internal/varint"
)

// This file encodes and decodes the events that a day record keeps for a pool, such as grants and denials. An event has
// two parts: numbers that differ each time, and details (its kind and its request), which recur whenever the same user
// asks for the same product.

// AppendEvent encodes an event of a day: its time, IDs and count, and then its details as one string. Many events
// have the same details.
func AppendEvent(b []byte, date time.Time, event *events.Event) []byte {
	message, leaseMessage := marshalEventMessages(event)
	//nolint:gosec // G115: a time before midnight wraps around here, and wraps back when it is decoded
	sinceMs := uint64(event.At.UnixMilli() - date.UnixMilli())
	// Only a SeatTimeUsed event stores Seats, and it has no Repeats, so the two share one number.
	count := event.Repeats + uint64(max(event.Seats, 0))
	b = varint.AppendNumbers(b, sinceMs, event.LeaseID, event.TicketID, count)
	details := varint.AppendNumbers(nil, uint64(max(event.Kind, 0)), event.UnitsPerSeat)
	details = varint.AppendText(details, string(event.Reason))
	details = varint.AppendText(details, message)
	details = varint.AppendText(details, leaseMessage)
	return varint.AppendText(b, details)
}

// marshalEventMessages returns the protobuf messages in an event's details. message is the pool's definition or the
// checkout request. Only a grant has a leaseMessage. Marshalling these messages can't fail.
func marshalEventMessages(event *events.Event) (message, leaseMessage []byte) {
	switch event.Kind {
	case events.PoolDefined:
		message, _ = event.Definition.MarshalVTStrict()
	case events.SeatTimeUsed:
		message, _ = event.Checkout.MarshalVTStrict()
	case events.Granted:
		leaseMessage = marshalSeatSharing(event)
		message, _ = events.EssentialFields(event.Checkout).MarshalVTStrict()
	case events.Denied, events.Queued, events.ServerQueued, events.ServerDequeued:
		message, _ = events.EssentialFields(event.Checkout).MarshalVTStrict()
	default:
	}
	return message, leaseMessage
}

// marshalSeatSharing encodes the fields of a granted lease that say which seats it has, and how it shares them.
func marshalSeatSharing(event *events.Event) []byte {
	lease := event.LeaseRecord
	// A lease on an unnamed host ("localhost") never shares its seat. Neither does a borrow, so both are stored as
	// Borrow.
	unshared := lease.Borrow
	if !unshared && lease.Seat == "" {
		unshared = names.Machine(event.Host) == "localhost"
	}
	record := &fsmpb.LeaseRecord{
		Seat:        lease.Seat,
		Sessions:    lease.Sessions,
		SeatNumbers: lease.SeatNumbers,
		Borrow:      unshared,
	}
	message, _ := record.MarshalVTStrict()
	return message
}

// Decoder decodes one pool's events. It caches them by their details, so that it unmarshals equal details only once.
type Decoder struct {
	Pool            string
	eventsByDetails map[string]*events.Event
}

// Decode visits the events of a decompressed page. Each event is valid only during the call.
func (d *Decoder) Decode(data []byte, date time.Time, visit func(*events.Event)) error {
	const maxCached = 100_000
	if d.eventsByDetails == nil || len(d.eventsByDetails) > maxCached {
		d.eventsByDetails = map[string]*events.Event{}
	}
	in := varint.Reader{Data: data}
	midnight := date.UnixMilli()
	for len(in.Data) > 0 {
		ms := in.Uint64()
		lease := in.Uint64()
		ticket := in.Uint64()
		count := in.Uint64()
		details := in.Bytes()
		event := d.eventsByDetails[string(details)]
		if event == nil {
			event = &events.Event{Pool: d.Pool}
			if err := decodeDetails(event, details); err != nil {
				return err
			}
			d.eventsByDetails[string(details)] = event
		}
		event.At = calc.TimeFromMs(midnight + int64(ms)) //nolint:gosec // G115: see AppendEvent
		event.LeaseID = lease
		event.TicketID = ticket
		if event.Kind == events.SeatTimeUsed {
			event.Seats = int64(count & math.MaxInt64)
		} else {
			event.Repeats = count
		}
		event.CarriedOver = event.At.Before(date)
		visit(event)
	}
	return nil
}

func decodeDetails(event *events.Event, details []byte) error {
	in := varint.Reader{Data: details}
	event.Kind = events.Kind(in.Int48())
	event.UnitsPerSeat = in.Uint64()
	event.Reason = refusals.Code(in.Bytes())
	if event.Kind == events.PoolDefined {
		event.Definition = &fsmpb.PoolRecord{Pool: new(fsmpb.Pool)}
		return event.Definition.UnmarshalVT(in.Bytes())
	}
	event.Checkout = new(fsmpb.Checkout)
	event.LeaseRecord = new(fsmpb.LeaseRecord)
	err := cmp.Or(event.Checkout.UnmarshalVT(in.Bytes()), event.LeaseRecord.UnmarshalVT(in.Bytes()))
	event.Product = event.Checkout.Product
	event.User = event.Checkout.User
	event.Host = event.Checkout.Client
	return err
}
