package core

import (
	"time"

	"github.com/licet/licet/cluster/clusterpb"
)

// Safeguards describes how well a node is prepared for disaster recovery: its backups and its recovery file. A zero
// time means never.
type Safeguards struct {
	// BackupFault and CopyFault say why the last attempt failed.
	LastBackupAt time.Time
	BackupEvery  time.Duration
	BackupFault  string
	// CopiesEnabled is set if the node is configured to copy its backups off the machine.
	CopiesEnabled         bool
	LastCopyAt            time.Time
	CopyFault             string
	RecoveryFileWrittenAt time.Time
	RecoveryFileOutdated  bool
	HasCAKey              bool
}

// Safeguards returns the status of the node's backups and recovery file, for a probe reply. It may be nil.
func (c *Core) Safeguards() *clusterpb.Safeguards {
	if c.Options.Safeguards == nil {
		return nil
	}
	s := c.Options.Safeguards()
	return &clusterpb.Safeguards{
		BackupMs:             unixMilliOrZero(s.LastBackupAt),
		BackupEveryMs:        s.BackupEvery.Milliseconds(),
		BackupFault:          s.BackupFault,
		Copies:               s.CopiesEnabled,
		CopyMs:               unixMilliOrZero(s.LastCopyAt),
		CopyFault:            s.CopyFault,
		RecoveryFileMs:       unixMilliOrZero(s.RecoveryFileWrittenAt),
		RecoveryFileOutdated: s.RecoveryFileOutdated,
		HasAuthority:         s.HasCAKey,
	}
}

// CertificateExpiryMs returns when the first of the node's certificates expires, in Unix milliseconds, or 0 if that
// is unknown.
func (c *Core) CertificateExpiryMs() int64 {
	if c.Options.CertificateEnds == nil {
		return 0
	}
	return unixMilliOrZero(c.Options.CertificateEnds())
}

func unixMilliOrZero(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}
