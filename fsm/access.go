package fsm

import (
	"errors"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
)

// The reads that leave a row (rule R2).
const (
	AccessBackup   = "backup"
	AccessAccounts = "account_export"
	AccessTrail    = "audit_export"
	AccessRows     = "audit_names"
	AccessKey      = "license_key"
	AccessNames    = "report_names"
	AccessPerson   = "person"
	AccessJoin     = "join_token"
)

// MaxBackups is of how many backups the state knows.
const MaxBackups = 10_000

// takenBackup says that somebody has a copy of the state, immutable.
type takenBackup struct {
	*fsmpb.BackupRecord
	hashed
}

func (x *takenBackup) message(*encoder) (recordKind, message) { return 102, x.BackupRecord }

// noteAccess is there for its row. Backups are listed besides, as they outlive it.
func (s *State) noteAccess(o *fsmpb.Outcome, cmd *fsmpb.NoteAccess) {
	if err := errors.Join(signed.CheckName("what", cmd.What), CheckNote("of", cmd.Of)); err != nil {
		o.Refusal = invalid(err)
		return
	}
	if cmd.What == AccessBackup {
		r := &fsmpb.BackupRecord{Row: s.counters.lastWrite + 1, WallMs: s.clock.WallMs, Actor: s.actor, Node: cmd.Of}
		makeRoom(&s.digest, s.backups, MaxBackups)
		s.backups.set(&s.digest, r.Row, &takenBackup{BackupRecord: r})
	}
}

// BackupsBefore are the backups that were taken before a row, the oldest first. They must not be changed.
func (v *View) BackupsBefore(row uint64) (list []*fsmpb.BackupRecord) {
	for _, x := range v.backups.rows.Values() {
		if x.Row < row {
			list = append(list, x.BackupRecord)
		}
	}
	return list
}
