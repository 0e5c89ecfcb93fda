package admin

import (
	"cmp"
	"os"
	"slices"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/recovery"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/backup"
)

// backupFilter selects the backup that `licet cluster restore` takes from a directory.
type backupFilter struct {
	// into is the id of the cluster to overwrite.
	into string
	// from is the id of the cluster that wrote the backup. It is empty without --from.
	from string
	// recoveryFile has the id and the signing keys of a lost cluster. It is nil without --recovery-file.
	recoveryFile *recovery.Contents
}

// sourceCluster returns the id of the cluster that the backup is expected to come from.
func (f backupFilter) sourceCluster() string {
	if f.recoveryFile != nil {
		return cmp.Or(f.from, f.recoveryFile.Cluster)
	}
	return cmp.Or(f.from, f.into)
}

// hasSigningKey reports whether the recovery file has the key that signed a backup.
func (f backupFilter) hasSigningKey(b *backup.Backup) bool {
	currentKey := b.State.View().SigningKeys()[0]
	return f.recoveryFile.SigningKey(currentKey) != nil
}

// isCandidate reports whether a backup is worth reading. With a recovery file, a backup of another cluster may qualify
// too: a cluster that was rebuilt from that file has a new id, but still signs with the file's key.
func (f backupFilter) isCandidate(x backup.Stored) bool {
	mayShareKey := f.recoveryFile != nil && f.from == "" && x.Cluster != f.into
	return x.Cluster == f.sourceCluster() || mayShareKey
}

// findBackup reads the backup in a file, or the best one in a directory.
func (f backupFilter) findBackup(s *command.Session, name string) (*backup.Backup, []byte, error) {
	if info, err := os.Stat(name); name == "-" || err != nil || !info.IsDir() {
		return readBackup(s, name)
	}
	list, err := backup.List(name)
	if err != nil {
		return nil, nil, s.Usagef("FILE: %v", command.ShortenPathError(err))
	}
	best, reasons := f.chooseBackup(s, list)
	if best < 0 {
		return nil, nil, f.noBackupError(name, list)
	}
	// Explain why newer backups were skipped, but give each reason only once.
	for i, reason := range reasons[:best] {
		firstWithReason := slices.Index(reasons, reason) == i
		if reason != "" && firstWithReason {
			s.Note("%s is newer, but %s. To use it anyway, restore that file with --from %s",
				command.Sanitise(list[i].Path), reason, list[i].Cluster)
		}
	}
	return readBackup(s, list[best].Path)
}

// noBackupError says that a directory has no usable backup. It suggests --from if a third cluster has backups there.
func (f backupFilter) noBackupError(dir string, list []backup.Stored) error {
	next := "Specify the directory that contains the backups."
	isForeign := func(x backup.Stored) bool { return x.Cluster != f.sourceCluster() && x.Cluster != f.into }
	if i := slices.IndexFunc(list, isForeign); i >= 0 {
		next = "The directory has backups of cluster " + list[i].Cluster +
			". To restore one of them, add --from " + list[i].Cluster + "."
	}
	return command.Failf(command.ExitRefused, next, "%.200s has no intact backup of cluster %s", dir, f.sourceCluster())
}

// chooseBackup returns the index of the best backup, or -1. The list has the newest backup first. The best is the
// newest intact candidate, preferably one whose signing key is in the recovery file. reasons[i] says why list[i] was
// skipped. It is empty for an unreadable backup, which is reported at once.
func (f backupFilter) chooseBackup(s *command.Session, list []backup.Stored) (best int, reasons []string) {
	best = -1
	reasons = make([]string, len(list))
	for i, stored := range list {
		if !f.isCandidate(stored) {
			reasons[i] = "it is from cluster " + stored.Cluster
			if stored.Cluster == f.into {
				reasons[i] = "it is from the cluster that you are overwriting"
			}
			continue
		}
		switch b, _, err := readBackup(s, stored.Path); {
		case err != nil:
			s.Note("skipped a backup: %v", err)
		case stored.Cluster != f.sourceCluster() && isEmpty(b.State.View()):
			reasons[i] = "it contains no contracts or pools"
		case f.recoveryFile == nil || f.hasSigningKey(b):
			return i, reasons
		default:
			keyID := signed.KeyID(b.State.View().SigningKeys()[0])
			reasons[i] = "the recovery file does not have its signing key " + keyID
			// Fall back to the source cluster's newest backup, unless an older one has a matching key.
			if best < 0 && stored.Cluster == f.sourceCluster() {
				best = i
			}
		}
	}
	return best, reasons
}

func isEmpty(v *fsm.View) bool { return len(v.Contracts("", 1)) == 0 && len(v.Pools("", "", 1)) == 0 }
