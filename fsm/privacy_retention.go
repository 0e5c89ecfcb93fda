package fsm

import (
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
)

// An erasure removes two things from the state: history that is past the retention period, and the names of people whom
// licet was asked to forget (rules R3, R4). The leader's Expire commands do the work in batches. When the erasure has
// finished, each node erases the same data from its disk.
//
// The rows of the audit trail have the type trail.Write, and are stored in WriteTable.

// erasureBatch is the number of audit rows that one command examines.
const erasureBatch = 1000

// nextErasureMs returns when the next daily erasure is due: at the first midnight (UTC) after the last one. ok is false
// if history is kept for ever.
func (t *tables) nextErasureMs() (ms int64, ok bool) {
	lastDay := t.Meta.Erasure.GetWallMs() / base.DayMs
	return (lastDay + 1) * base.DayMs, t.Meta.Settings.RetentionDays != base.ForEver
}

// RetainedFromMs returns the wall time before which history is deleted.
func (t *tables) RetainedFromMs() int64 {
	if t.Meta.Settings.RetentionDays == base.ForEver {
		return 0
	}
	days := int64(t.Meta.Settings.RetentionDays) //nolint:gosec // G115: the setting's bounds have been checked
	return t.Now.WallMs - days*base.DayMs
}

// LastErasureIndex returns the log index at which the last erasure finished. It returns 0 if there was none or one is
// running.
func (v *View) LastErasureIndex() uint64 {
	if v.Meta.Erasure.GetRunning() {
		return 0
	}
	return v.Meta.Erasure.GetIndex()
}

// continueErasure does the next batch of an erasure that is running or due. It first drops old audit
// rows, then erases names from the remaining ones, and finally drops other old records.
func (s *State) continueErasure() {
	dueMs, historyExpires := s.nextErasureMs()
	isDue := historyExpires && dueMs <= s.Now.WallMs
	if !isDue && !s.Meta.Erasure.GetRunning() {
		return
	}
	lastSearchedRow := s.Meta.Erasure.GetSearched()
	workRemains := s.dropOldAuditRows()
	if !workRemains {
		lastSearchedRow, workRemains = s.eraseNamesAfterRow(lastSearchedRow)
	}
	if workRemains {
		// The next Expire command continues from here.
		s.base().RunErasureAfterRow(lastSearchedRow)
		return
	}
	s.dropOldRecords()
	finished := &fsmpb.Erasure{Searched: lastSearchedRow, Index: s.LastIndex, WallMs: s.Now.WallMs}
	s.base().SetErasure(finished)
}

// eraseNamesAfterRow erases the names of forgotten people from the next batch of audit rows. It returns the last row
// that has been searched, and whether more rows must be searched.
func (s *State) eraseNamesAfterRow(after uint64) (lastSearched uint64, more bool) {
	rows := store.RowsAfter(s.WriteTable, after, erasureBatch)
	if len(rows) == 0 {
		return after, false
	}
	eraser := s.Eraser(rows[0].Seq) // for the people who were forgotten since that row
	for _, row := range rows {
		s.replaceAuditRow(row, eraser.EraseRow(row))
	}
	lastSearched = rows[len(rows)-1].Seq
	return lastSearched, lastSearched < eraser.LastForgettingRow
}

// dropOldAuditRows drops a batch of audit rows past the retention period, and reports whether more may be left.
func (s *State) dropOldAuditRows() (more bool) {
	for range erasureBatch {
		_, oldest, ok := s.WriteTable.Rows.Min()
		if !ok || s.CorrectedWallMs(oldest) >= s.RetainedFromMs() {
			return false
		}
		s.trail().DropWrite(oldest)
	}
	return true
}

// replaceAuditRow replaces an audit row with its erased copy. The state's checksum needs no update, because the copy
// keeps the original's value in the audit trail's hash chain.
func (s *State) replaceAuditRow(old, next *trail.Write) {
	if old == next {
		return // the row has no name to erase
	}
	s.WriteTable.Rows.Set(next.Seq, next)
	s.WriteBytes += next.MemoryBytes() - old.MemoryBytes()
	// RequestIndex finds the row that answers a retried request. The erased copy may no longer be able to answer.
	if seq, ok := s.RequestIndex.Get(old.Key); ok && seq == old.Seq && !next.CanAnswerRetry() {
		s.RequestIndex.Delete(old.Key)
	}
}

// dropOldRecords applies the retention period to denials, notices, revoked tokens, closed requests and
// backups. These tables are bounded, so it scans them whole.
func (s *State) dropOldRecords() {
	cutoffMs := s.RetainedFromMs()
	s.seats().DropDenials(func(d *seats.Denial) bool { return d.LastMs < cutoffMs })
	for _, x := range s.NoticeTable.Rows.Values() {
		if x.WallMs < cutoffMs {
			s.notices().DropNotice(x.ID)
		}
	}
	for _, x := range s.RevokedTokenTable.Rows.Values() {
		if x.RevokedMs < cutoffMs {
			s.tokens().ForgetRevokedToken(x.ID)
		}
	}
	for _, x := range s.RequestTable.Rows.Values() {
		if x.State != accounts.RequestOpen && x.ClosedMs < cutoffMs {
			s.accounts().DropLicenseRequest(x)
		}
	}
	for _, x := range s.BackupTable.Rows.Values() {
		// The backup may still exist, so keep the record and erase only the actor.
		if x.WallMs < cutoffMs && x.Actor != base.ErasedName {
			r := &fsmpb.BackupRecord{Row: x.Row, WallMs: x.WallMs, Actor: base.ErasedName, Node: x.Node}
			s.BackupTable.Set(&s.Checksum, x.Row, &trail.TakenBackup{BackupRecord: r})
		}
	}
}
