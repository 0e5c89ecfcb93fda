package fsm

import "github.com/licet/licet/fsm/fsmpb"

// An erasure removes old history and forgotten names from the state (rules R3, R4). The leader's
// Expire commands do the work in batches. When it has finished, each node erases the same data from
// its disk.

// erasedAtOnce is the number of audit rows that one command examines.
const erasedAtOnce = 1000

// beginErasure starts or continues the search for names, after the given audit row.
func (s *State) beginErasure(searched uint64) {
	last := s.meta.Erasure
	s.setErasure(&fsmpb.Erasure{Running: true, Searched: searched, Index: last.GetIndex(), WallMs: last.GetWallMs()})
}

func (s *State) setErasure(e *fsmpb.Erasure) {
	m := edit(s.meta)
	m.Erasure = e
	s.setMeta(m)
}

// retentionDue returns the first midnight (UTC) after the last erasure. ok is false if history is
// kept for ever.
func (t *tables) retentionDue() (ms int64, ok bool) {
	return (t.meta.Erasure.GetWallMs()/dayMs + 1) * dayMs, t.meta.Settings.RetentionDays != ForEver
}

// RetainedFrom returns the wall time before which history is deleted.
func (t *tables) RetainedFrom() int64 {
	if t.meta.Settings.RetentionDays == ForEver {
		return 0
	}
	return t.clock.WallMs - int64(t.meta.Settings.RetentionDays)*dayMs //nolint:gosec // G115: it was held to its bounds when it was read
}

// Erased returns the log index at which the last erasure finished. It returns 0 if there was none
// or one is running.
func (v *View) Erased() uint64 {
	if v.meta.Erasure.GetRunning() {
		return 0
	}
	return v.meta.Erasure.GetIndex()
}

func (s *State) continueErasure() {
	if due, ok := s.retentionDue(); !s.meta.Erasure.GetRunning() && (!ok || due > s.clock.WallMs) {
		return
	}
	searched := s.meta.Erasure.GetSearched()
	if s.dropOldWrites() {
		s.beginErasure(searched)
		return
	}
	rows := rowsAfter(s.writes, searched, erasedAtOnce)
	if len(rows) > 0 {
		names := s.Eraser(rows[0].Seq)
		for _, w := range rows {
			s.replaceWrite(w, names.Row(w))
		}
		if searched = rows[len(rows)-1].Seq; searched < names.last {
			s.beginErasure(searched)
			return
		}
	}
	s.dropOldRecords()
	s.setErasure(&fsmpb.Erasure{Searched: searched, Index: s.index, WallMs: s.clock.WallMs})
}

func (s *State) dropOldWrites() (more bool) {
	for range erasedAtOnce {
		_, w, ok := s.writes.rows.Min()
		if !ok || s.dateOf(w) >= s.RetainedFrom() {
			return false
		}
		s.forget(w)
	}
	return true
}

// replaceWrite replaces an audit row with its erased copy. The digest stays the same, because both
// have the same chain value.
func (s *State) replaceWrite(old, next *Write) {
	if old == next {
		return
	}
	s.writes.rows.Set(next.Seq, next)
	s.writeBytes += next.bytes() - old.bytes()
	if seq, ok := s.answers.Get(old.key); ok && seq == old.Seq && !next.answers() {
		s.answers.Delete(old.key)
	}
}

// dropOldRecords applies the retention period to notices, revoked tokens, closed requests and
// backups. These tables are bounded, so it scans them whole.
func (s *State) dropOldRecords() {
	from := s.RetainedFrom()
	for _, x := range s.notices.rows.Values() {
		if x.WallMs < from {
			s.dropNotice(x.ID)
		}
	}
	for _, x := range s.revoked.rows.Values() {
		if x.RevokedMs < from {
			s.forgetRevoked(x.ID)
		}
	}
	for _, x := range s.requests.rows.Values() {
		if x.State != RequestOpen && x.ClosedMs < from {
			s.dropRequest(x)
		}
	}
	for _, x := range s.backups.rows.Values() {
		// The backup may still exist, so keep the record and erase only the actor.
		if x.WallMs < from && x.Actor != nobody {
			s.backups.set(&s.digest, x.Row, &takenBackup{BackupRecord: &fsmpb.BackupRecord{Row: x.Row, WallMs: x.WallMs, Actor: nobody, Node: x.Node}})
		}
	}
}
