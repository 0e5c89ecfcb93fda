package seats

import (
	"slices"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
)

// A monitored pool mirrors a feature of a FlexNet or RLM server. An observer regularly sends an observation: the new
// events in that server's log, and a cursor that says how far it has read. SightingTable has what each pool keeps of
// its last observation. This file records the logged requests that got no seat, and keeps events from counting twice.
//
// A job is a program that checks out from licet first, and then from the server. An external lease stands for a
// checkout that went only to the server.

// Substituted is the reason for a monitored server's denial after which the program got another feature.
const Substituted refusals.Code = "got_another_feature"

// RecordLoggedRequest adds a denial or a queue event to the command's outcome. A denial also counts in the pool's
// usage. The kinds that end in SEEN come from a monitored server's log. An OUTAGE_DENIAL comes from one of licet's own
// nodes, which reports afterwards what it denied during a network partition.
func (s *State) RecordLoggedRequest(p *Pool, logged *fsmpb.LogEvent, kind fsmpb.SeatEvent, code refusals.Code) {
	ask := &fsmpb.Checkout{Product: logged.Feature, User: plain.Lower(logged.User), Client: logged.Client}
	switch kind {
	case fsmpb.SeatEvent_SEAT_EVENT_DENIAL_SEEN, fsmpb.SeatEvent_SEAT_EVENT_OUTAGE_DENIAL:
		s.noteDenial(p, ask, refusals.New(code), min(logged.AtMs, s.Now.WallMs))
	case fsmpb.SeatEvent_SEAT_EVENT_QUEUEING_SEEN:
		// Show in the user's earlier denials that they are now waiting for a seat.
		s.markDenialsQueued(p, ask.Product, ask.User)
	}
	if s.Recorder.Outcome == nil {
		return // seat changes are not being recorded
	}
	change := s.Recorder.add()
	*change = fsmpb.SeatChange{
		Event: kind, Lacks: string(code), Asked: logged.Seats,
		Pool: p.Name, Product: logged.Feature, User: logged.User, Client: logged.Client, SinceMs: logged.AtMs,
	}
	s.Recorder.addSize(change)
}

// FindLogCursor returns how far a server's log has been read, and the pool that stores this. The cursor is nil if
// the log has never been read, and the pool is nil if the server has no pools.
func (t *Tables) FindLogCursor(server string) (*fsmpb.LogCursor, *Pool) {
	for p := range t.PoolsOfServer(server) {
		if cursor := t.LastObservation(p).GetCursor(); cursor != nil {
			return cursor, p
		}
	}
	return nil, lists.First(t.PoolsOfServer(server))
}

// LogCursor returns the observer's cursor in a server's log, or "" if the log has never been read.
func (t *Tables) LogCursor(server string) string {
	cursor, _ := t.FindLogCursor(server)
	return cursor.GetText()
}

// SetLogCursor stores in a pool how far its server's log has been read.
func (s *State) SetLogCursor(p *Pool, cursor *fsmpb.LogCursor) {
	next := store.Clone(s.LastObservation(p))
	next.Cursor = cursor
	s.SetObservation(p, next)
}

// ClearLogCursors deletes the log cursors of a restored backup. If Monday's backup is restored on Friday, its cursors
// would ask for four days of events that the audit trail may already have. Without a cursor, recording starts afresh at
// the present time.
func (s *State) ClearLogCursors() {
	for _, last := range s.SightingTable.Rows.Values() {
		if last.Cursor != nil {
			s.SetLogCursor(s.PoolByID(last.Pool), nil)
		}
	}
}

// maxEndedJobs is how many users of jobs a pool remembers from one observation to the next.
const maxEndedJobs = 1000

// rememberEndedJob keeps a short job from counting twice. If Ann's job starts and ends between two observations, licet
// has counted its lease, and the next observation brings the same checkout from the log. The lease is gone by then, so
// Jobs keeps a hash of her login, by which that observation recognises the checkout as a job's.
func (s *State) rememberEndedJob(p *Pool, l *Lease) {
	logIsRead := p.Monitoring.Logged
	if !logIsRead || l.IsExternal() {
		return
	}
	last := s.LastObservation(p)
	login := store.Hash64(LoginOf(l.User))
	if len(last.Jobs) < maxEndedJobs && !slices.Contains(last.Jobs, login) {
		next := store.Clone(last)
		next.Jobs = append(slices.Clip(last.Jobs), login)
		s.SetObservation(p, next)
	}
}
