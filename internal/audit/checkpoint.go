package audit

import (
	"bytes"
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/atomicfile"
)

const (
	// checkpointFile has a directory's checkpoints, one signed document per line. When it is full, it is renamed to
	// olderCheckpoints.
	checkpointFile   = "checkpoints"
	olderCheckpoints = "checkpoints.1"
	// maxCheckpoints bounds each of the two, in bytes; some 2,500 checkpoints.
	maxCheckpoints = 1 << 20
	// MaxCheckpointFile bounds a file of checkpoints that was kept elsewhere, in bytes.
	MaxCheckpointFile = 16 << 20
)

// Anchors prove that a chain is the cluster's own. The chain alone can't, because a trail that was forged as a whole
// has a consistent chain too.
type Anchors struct {
	// Keys are the cluster's public signing keys, also those that were replaced.
	Keys []ed25519.PublicKey
	// Kept are checkpoints that were kept elsewhere, beside those of the directories.
	Kept []string
}

// Signed is how far a directory's rows are certified.
type Signed struct {
	// Row is the last row that a checkpoint certifies. Node signed that checkpoint at Issued.
	Row    uint64    `json:"row"`
	Issued time.Time `json:"issued"`
	Node   string    `json:"node"`
	// Checkpoints counts the checkpoints that match the rows.
	Checkpoints int `json:"checkpoints"`
}

// AppendCheckpoint adds a document to those of a directory; it is on disk when it returns.
func AppendCheckpoint(dir, document string) error {
	swapping.Lock()
	defer swapping.Unlock()
	path := filepath.Join(dir, checkpointFile)
	if info, err := os.Stat(path); err == nil && info.Size() >= maxCheckpoints {
		if err := os.Rename(path, filepath.Join(dir, olderCheckpoints)); err != nil {
			return err
		}
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	text, err := io.ReadAll(io.LimitReader(f, maxCheckpoints))
	if err == nil {
		// Overwrite a line that a crash left unfinished.
		err = f.Truncate(int64(len(completeLines(text))))
	}
	if err == nil {
		_, err = f.WriteAt([]byte(document+"\n"), int64(len(completeLines(text))))
	}
	return errors.Join(err, f.Sync(), f.Close(), atomicfile.SyncDir(dir))
}

// completeLines returns a text without its unfinished last line.
func completeLines(text []byte) []byte { return text[:bytes.LastIndexByte(text, '\n')+1] }

// checkpoints reads a directory's own checkpoints.
func checkpoints(dir string) (list []string, err error) {
	for _, name := range []string{cutFile, olderCheckpoints, checkpointFile} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		list = append(list, SplitCheckpoints(string(completeLines(text)))...)
	}
	return list, nil
}

// SplitCheckpoints returns the documents of a file, one a line.
func SplitCheckpoints(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\r' })
}

// checkCheckpoints compares a directory's rows with its own checkpoints, which were read before the rows, and with
// those that were kept elsewhere. Without keys, the checkpoints certify nothing, but a mismatch still shows that
// rows were altered or removed.
func (r *Report) checkCheckpoints(own []string, a *Anchors) error {
	for i, document := range slices.Concat(own, a.Kept) {
		if err := r.checkCheckpoint(document, i < len(own), a.Keys); err != nil {
			return err
		}
	}
	return nil
}

// readCheckpoint verifies the signature if there are keys.
func readCheckpoint(document string, keys []ed25519.PublicKey) (*signed.Checkpoint, error) {
	if keys == nil {
		return signed.ReadCheckpoint(document)
	}
	return signed.VerifyCheckpoint(document, keys)
}

func (r *Report) checkCheckpoint(document string, own bool, keys []ed25519.PublicKey) error {
	c, err := readCheckpoint(document, keys)
	switch {
	case err != nil:
		r.fault(Fault{Text: fmt.Sprintf("a checkpoint is invalid: %v", err)})
		return nil
	// A copy may have been made before the checkpoint.
	case c.Row > r.Last && (own || c.Node == r.Node) && !r.copied:
		r.fault(Fault{Row: c.Row, Text: fmt.Sprintf(
			"%s missing at the end: the checkpoint of %s covers entries up to %d",
			isAre(Gap{From: r.Last + 1, To: c.Row}), c.Issued.Format(time.RFC3339), c.Row)})
		return nil
	case c.Row > r.Last || c.Row < r.First:
		return nil
	}
	return r.checkRow(c, keys != nil)
}

// checkRow compares a checkpoint with the row that it names.
func (r *Report) checkRow(c *signed.Checkpoint, genuine bool) error {
	if r.contradictsSeal(c) {
		r.fault(Fault{Row: c.Row, Text: fmt.Sprintf(
			"the compacted entries up to entry %d differ from those that the node signed at %s",
			c.Row, c.Issued.Format(time.RFC3339))})
		return nil
	}
	chain, known, err := ChainAt(r.Dir, c.Row)
	if err != nil || !known {
		return err
	}
	if hex.EncodeToString(chain[:]) != c.Chain {
		r.fault(Fault{Row: c.Row, Text: fmt.Sprintf("the entries up to entry %d don't match the checkpoint of %s: "+
			"an entry was altered, and the hash chain after it was recomputed",
			c.Row, c.Issued.Format(time.RFC3339))})
		return nil
	}
	if !genuine {
		return nil
	}
	if r.Signed == nil {
		r.Signed = new(Signed)
	}
	r.Signed.Checkpoints++
	if c.Row >= r.Signed.Row {
		r.Signed.Row = c.Row
		r.Signed.Issued = c.Issued
		r.Signed.Node = c.Node
	}
	return nil
}

func (r *Report) fault(f Fault) {
	if len(r.Damage) == maxDamage {
		r.MoreDamage++
		return
	}
	r.Damage = append(r.Damage, f)
}
