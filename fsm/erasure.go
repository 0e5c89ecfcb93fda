package fsm

import "github.com/licet/licet/fsm/fsmpb"

// An erasure takes old history and forgotten names out of the rows that the state holds (rules R3, R4). The leader's
// Expire commands do it, a bounded part each. When it has ended, each node does the same on its disk.

// erasedAtOnce is how many rows of the audit trail one command looks at.
const erasedAtOnce = 1000

// beginErasure has the rows after one searched for names.
func (s *State) beginErasure(searched uint64) {
	last := s.meta.Erasure
	s.setErasure(&fsmpb.Erasure{Running: true, Searched: searched, Index: last.GetIndex(), WallMs: last.GetWallMs()})
}

func (s *State) setErasure(e *fsmpb.Erasure) {
	m := edit(s.meta)
	m.Erasure = e
	s.setMeta(m)
}

// retentionDue is the next midnight (UTC) after the last erasure.
func (t *tables) retentionDue() (ms int64, ok bool) {
	return (t.meta.Erasure.GetWallMs()/dayMs + 1) * dayMs, t.meta.Settings.RetentionDays != ForEver
}

// RetainedFrom is the wall time before which history is deleted.
func (t *tables) RetainedFrom() int64 {
	if t.meta.Settings.RetentionDays == ForEver {
		return 0
	}
	return t.clock.WallMs - int64(t.meta.Settings.RetentionDays)*dayMs //nolint:gosec // G115: it was held to its bounds when it was read
}

// Erased is the index of the entry that ended the last erasure; 0 if there was none, or if one is running.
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
		names := s.eraser(rows[0].Seq)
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
		if !ok || w.WallMs >= s.RetainedFrom() {
			return false
		}
		s.forget(w)
	}
	return true
}

// replaceWrite leaves the digest alone: both rows have the same chain.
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

// dropOldRecords goes through tables that are bounded.
func (s *State) dropOldRecords() {
	from := s.RetainedFrom()
	for _, x := range s.notices.rows.Values() {
		if x.WallMs < from {
			s.notices.delete(&s.digest, x.ID)
			s.dropDeliveries(x.ID)
		}
	}
	for _, x := range s.revoked.rows.Values() {
		if x.RevokedMs < from {
			s.revoked.delete(&s.digest, x.ID)
		}
	}
	for _, x := range s.requests.rows.Values() {
		if x.State != RequestOpen && x.ClosedMs < from {
			s.dropRequest(x)
		}
	}
	for _, x := range s.backups.rows.Values() {
		// The backup may still exist, so only the name of who took it goes.
		if x.WallMs < from && x.Actor != nobody {
			s.backups.set(&s.digest, x.Row, &takenBackup{BackupRecord: &fsmpb.BackupRecord{Row: x.Row, WallMs: x.WallMs, Actor: nobody, Node: x.Node}})
		}
	}
}
