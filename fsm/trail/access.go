package trail

import (
	"errors"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// The kinds of read that leave a row in the audit trail (rule R2).
const (
	AccessBackup   = "backup"          // a backup
	AccessAccounts = "account_export"  // an export of an instance's accounts
	AccessTrail    = "audit_export"    // an export of the audit trail
	AccessRows     = "audit_names"     // audit rows with real names, if reports are set to use pseudonyms
	AccessKey      = "license_key"     // an instance's license key
	AccessNames    = "report_names"    // a report with real names
	AccessPerson   = "person"          // all data about one person
	AccessJoin     = "join_token"      // a token with which a node can join the cluster
	AccessCustomer = "customer_export" // an export of a hosted customer's data
)

// MaxBackups is the maximum number of backups that the state remembers.
const MaxBackups = 10_000

// TakenBackup records that somebody took a backup. It is immutable.
type TakenBackup struct {
	*fsmpb.BackupRecord
	store.Hashed
}

// Message implements store.Row.
func (x *TakenBackup) Message(*store.Encoder) (store.RecordKind, store.Message) {
	return store.KindBackup, x.BackupRecord
}

// NoteAccess applies a command that records a read of sensitive data (rule R2). cmd.What is one of the kinds above, and
// cmd.Of names the object that was read. The state machine writes the audit row afterwards, as for other commands, so
// NoteAccess has little to do but validate the command.
func (s *State) NoteAccess(o *fsmpb.Outcome, cmd *fsmpb.NoteAccess) {
	if err := errors.Join(signed.CheckName("what", cmd.What), plain.CheckNote("of", cmd.Of)); err != nil {
		o.Refusal = refusals.BadInput(err)
		return
	}
	if cmd.What == AccessBackup {
		s.rememberBackup(cmd.Of)
	}
}

// rememberBackup records that the current command's sender took a backup from a node. Backups have a table of their
// own, because a backup can outlive its audit row.
func (s *State) rememberBackup(node string) {
	auditRow := s.Counters.LastAuditRow + 1 // the number that this command's audit row will get
	record := &fsmpb.BackupRecord{Row: auditRow, WallMs: s.Now.WallMs, Actor: s.Actor, Node: node}
	store.DropOldestIfFull(&s.Checksum, s.BackupTable, MaxBackups)
	s.BackupTable.Set(&s.Checksum, auditRow, &TakenBackup{BackupRecord: record})
}

// BackupsBefore returns the backups that were taken before an audit row, oldest first. The caller must not change them.
func (t *Tables) BackupsBefore(row uint64) (list []*fsmpb.BackupRecord) {
	for _, x := range t.BackupTable.Rows.Values() {
		if x.Row < row {
			list = append(list, x.BackupRecord)
		}
	}
	return list
}
