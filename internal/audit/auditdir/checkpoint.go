package auditdir

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/atomicfile"
	"github.com/licet/licet/internal/audit/auditfile"
)

// A checkpoint is a document in which a node signs the hash chain up to an entry.
const (
	// checkpointFile has a directory's checkpoints, one signed document per line. When it is full, it is renamed to
	// olderCheckpointFile.
	checkpointFile      = "checkpoints"
	olderCheckpointFile = "checkpoints.1"
	// maxCheckpointBytes bounds each of the two files. It is enough for about 2,500 checkpoints.
	maxCheckpointBytes = 1 << 20
	// MaxExternalCheckpointBytes bounds a file of checkpoints that was kept elsewhere, in bytes.
	MaxExternalCheckpointBytes = 16 << 20
)

// AppendCheckpoint adds a signed checkpoint to a directory, and syncs it to disk.
func AppendCheckpoint(dir, document string) error {
	replaceMu.Lock()
	defer replaceMu.Unlock()
	path := filepath.Join(dir, checkpointFile)
	if info, err := os.Stat(path); err == nil && info.Size() >= maxCheckpointBytes {
		if err := os.Rename(path, filepath.Join(dir, olderCheckpointFile)); err != nil {
			return err
		}
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	err = writeCheckpointLine(f, document)
	return errors.Join(err, f.Sync(), f.Close(), atomicfile.SyncDir(dir))
}

// writeCheckpointLine writes a document after the file's last complete line. It overwrites a line that a crash left
// unfinished.
func writeCheckpointLine(f *os.File, document string) error {
	text, err := io.ReadAll(io.LimitReader(f, maxCheckpointBytes))
	if err != nil {
		return err
	}
	end := int64(len(auditfile.CompleteLines(text)))
	if err := f.Truncate(end); err != nil {
		return err
	}
	_, err = f.WriteAt([]byte(document+"\n"), end)
	return err
}

// ReadCheckpoints reads a directory's own checkpoints.
func ReadCheckpoints(dir string) (list []string, err error) {
	for _, name := range []string{DeletionCheckpointFile, olderCheckpointFile, checkpointFile} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		list = append(list, SplitCheckpoints(string(auditfile.CompleteLines(text)))...)
	}
	return list, nil
}

// SplitCheckpoints splits the text of a checkpoint file into its documents, one for each line.
func SplitCheckpoints(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\r' })
}

// DeletionCheckpointFile holds the signed checkpoint of the last entry that was deleted at the end of its retention
// period.
const DeletionCheckpointFile = "cut"

// ReadDeletionCheckpoint returns the checkpoint in DeletionCheckpointFile. If it can't be read, the result is empty,
// and verification reports the deleted entries as missing.
func ReadDeletionCheckpoint(dir string) signed.Checkpoint {
	text, _ := os.ReadFile(filepath.Join(dir, DeletionCheckpointFile))
	if c, err := signed.ReadCheckpoint(strings.TrimSpace(string(text))); err == nil {
		return *c
	}
	return signed.Checkpoint{}
}
