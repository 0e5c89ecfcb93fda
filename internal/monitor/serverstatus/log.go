package serverstatus

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/monitoring"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/monitor/serverlog"
)

// LogBatches converts the new entries of a server's debug log to batches of events, each of which fits into one request
// to the cluster. There is always at least one batch, and they must be sent in order.
func (s Status) LogBatches(server string, update *serverlog.Update) []*apiv1.ObservedLog {
	// maxLogBytes is the room in a request. A batch needs some of it for From and To, its two positions in the log.
	const bytesPerBatch = maxLogBytes - 2*monitoring.MaxLogCursor
	products := s.productsOf(server, update.Features)
	batch := &apiv1.ObservedLog{From: update.StartCursor}
	bytesLeft := bytesPerBatch
	batches := []*apiv1.ObservedLog{batch}
	for i, logEntry := range update.Entries {
		kind := logEntry.Kind.Name()
		if kind == "" || products[logEntry.FeatureIndex] == "" {
			continue
		}
		holder := update.Holders[logEntry.HolderIndex]
		event := apiv1.LogEvent{
			Feature: products[logEntry.FeatureIndex],
			Kind:    kind,
			At:      time.Unix(max(logEntry.At, 1), 0).UTC(),
			Seats:   uint64(logEntry.Seats),
			User:    userName(holder.User),
			Client:  machineName(holder.Host),
		}
		size := sizeInBatch(event)
		if size > bytesLeft {
			batch.To = update.CursorBefore(i)
			batch = &apiv1.ObservedLog{From: batch.To}
			bytesLeft = bytesPerBatch
			batches = append(batches, batch)
		}
		batch.Events = append(batch.Events, event)
		bytesLeft -= size
	}
	batch.To = update.CursorBefore(len(update.Entries))
	return batches
}

// sizeInBatch returns how many of a batch's bytes an event uses up. A batch has three limits: its size as protobuf, its
// size as JSON, and its number of events. The event is charged for the limit of which it takes the largest share.
func sizeInBatch(event apiv1.LogEvent) int {
	const minSize = maxLogBytes/monitoring.MaxLogEvents + 1 // keeps a batch within MaxLogEvents

	text, _ := json.Marshal(event) // the time is in range, and the rest can always be encoded
	jsonSize := len(text)/2 + 1    // halved, because the limit for JSON is twice as high
	protoSize := eventToProto(event).SizeVT() + frameBytes
	return max(protoSize, jsonSize, minSize)
}

// Find returns the feature that a log's lines are about, or nil. FlexNet ignores the case of a feature's name.
func (s Status) Find(daemon, name string) *Feature {
	for i, f := range s.Features {
		if !strings.EqualFold(f.Name, name) {
			continue
		}
		daemonUnknown := len(f.Daemons) != 1
		if daemonUnknown || strings.EqualFold(f.Daemons[0], daemon) {
			return &s.Features[i]
		}
	}
	return nil
}

// productsOf returns licet's product name for each feature of a log, or "" if that name would be invalid. Features that
// this status doesn't list get a name too, because the cluster may already have a pool for them.
func (s Status) productsOf(server string, features []serverlog.Feature) []string {
	products := make([]string, len(features))
	for i, logged := range features {
		name := logged.Name
		if f := s.Find(logged.Daemon, logged.Name); f != nil {
			name = f.FullName()
		}
		name = productName(server, name)
		if signed.CheckName("name", name) == nil {
			products[i] = name
		}
	}
	return products
}
