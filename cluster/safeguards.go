package cluster

import (
	"time"

	"github.com/licet/licet/cluster/clusterpb"
	"github.com/licet/licet/cluster/internal/core"
)

// Rollback says whether the cluster can go back to the version before its last upgrade.
type Rollback struct {
	Version string
	// ClosedBy says what closed the way back. It is empty while the way is open.
	ClosedBy string
	Closed   time.Time
}

// takeUpkeep fills in what a member says about its certificates, backups and last upgrade.
func (m *Member) takeUpkeep(r *clusterpb.ProbeReply) {
	m.CertificateEnds = timeAt(r.CertificateEndsMs)
	if s := r.Safeguards; s != nil {
		m.Safeguards = &core.Safeguards{
			Backup: timeAt(s.BackupMs), BackupEvery: time.Duration(s.BackupEveryMs) * time.Millisecond, BackupFault: s.BackupFault,
			RecoveryFile: timeAt(s.RecoveryFileMs), RecoveryFileOutdated: s.RecoveryFileOutdated, HasAuthority: s.HasAuthority,
		}
	}
	if x := r.Rollback; x != nil {
		m.Rollback = &Rollback{Version: x.Version, ClosedBy: x.ClosedBy, Closed: timeAt(x.ClosedMs)}
	}
}

func timeAt(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}
