package audit

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// heartbeatRetention is how long a closed file keeps its heartbeats (the entries of renewals and ticket keep-alives),
// so that exports and readers of events can catch up.
const heartbeatRetention = time.Hour

// errNoSigningKey says that the node has no signing key yet.
var errNoSigningKey = errors.New("there is no key to sign it with")

// Packer compacts the closed files of a directory into packed files: it drops ("folds") heartbeats and repeated
// denials, compresses the rest, and signs the result. It may run at the same time as the directory's Writer, but not as
// Erase or SaveSeatSnapshot. It is not safe for concurrent use.
type Packer struct {
	// Options must be the same as the Writer's.
	auditdir.Options
	// damaged has the files that failed their check. The key is a file's first entry. Such files stay as they are, for
	// verification to report.
	damaged  map[uint64]bool
	tempName string
}

// Pack packs the files that were closed at least an hour before nowMs, and newer ones if they take too much room.
// Earlier releases can't read packed files, so Pack does nothing until all nodes have been upgraded. yield is
// called between entries, and its error ends the work.
func (p *Packer) Pack(nowMs int64, yield func() error) error {
	list, _, err := auditdir.ListFiles(p.Dir)
	if err != nil || len(list) < 2 || !auditdir.AllowsFolding(list) {
		return err
	}
	closed := list[:len(list)-1] // the Writer still appends to the last file
	isOldEnough := func(i int) bool {
		// A file was closed when the next one began. The time is 0 if it is unknown.
		_, closedMs := list[i+1].ReadVersionAndStartTime(nil)
		// Take the absolute difference: after the clock was set back, the file seems to be closed in the future.
		ageMs := max(nowMs-closedMs, closedMs-nowMs)
		return closedMs != 0 && ageMs >= heartbeatRetention.Milliseconds()
	}
	return p.packDueFiles(closed, yield, isOldEnough)
}

// packDueFiles packs closed files, the oldest first, while they are due or the plain (unpacked) files take too much
// room. due reports whether closed[i] should be packed in any case.
func (p *Packer) packDueFiles(closed []auditdir.File, yield func() error, due func(i int) bool) error {
	if p.SignPack == nil {
		return nil // packed files can't be signed
	}
	needsPacking := func(f auditdir.File) bool { return !f.IsPacked() && !p.damaged[f.FirstSeq] }
	var plainBytes int64
	for _, f := range closed {
		if needsPacking(f) {
			plainBytes += f.Size()
		}
	}
	for i, f := range closed {
		if !needsPacking(f) {
			continue
		}
		if plainBytes <= p.MaxUnpackedBytes() && !due(i) {
			break
		}
		plainBytes -= f.Size()
		var previous auditfile.Contents
		if i > 0 {
			// Each packed file continues a hash of the previous one. If that file is unreadable, the hash starts at
			// zero.
			previous, _ = auditfile.ReadContents(closed[i-1].PackedPath())
		}
		err := p.packFile(f, previous, yield)
		switch {
		case errors.Is(err, errNoSigningKey):
			return nil // a later call packs the file, once the node has a key
		case errors.Is(err, fs.ErrNotExist): // it was packed, erased or deleted meanwhile
		case errors.Is(err, auditfile.ErrDamaged):
			if p.damaged == nil {
				p.damaged = map[uint64]bool{}
			}
			p.damaged[f.FirstSeq] = true
			return fmt.Errorf("%s was not compacted, because %w; check it with `licet audit verify`", f.Path, err)
		case err != nil:
			return err
		}
	}
	return nil
}

// packFile replaces one plain file with a packed one. previous describes the packed file before it.
func (p *Packer) packFile(f auditdir.File, previous auditfile.Contents, yield func() error) error {
	source, err := os.Open(f.Path)
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }() // it was only read
	job := &packJob{checker: auditfile.ChainChecker{NextSeq: f.FirstSeq}, yield: yield}
	if job.checkpointed, err = checkpointedSeqs(p.Dir); err != nil {
		return err
	}
	write := func(out io.Writer) error {
		if err := job.startOutput(out, f.FirstSeq, previous); err != nil {
			return err
		}
		if err := job.readPlainFile(source); err != nil {
			return err
		}
		return job.signAndClose(p.SignPack)
	}
	tempName := cmp.Or(p.tempName, auditdir.TempName)
	if err := auditdir.Supersede(source, f.PackedPath(), tempName, write); err != nil {
		return err
	}
	// The file's signature also serves as a checkpoint, a signed record of the hash chain at one entry.
	checkpointErr := auditdir.AppendCheckpoint(p.Dir, job.out.SignedCheckpoint)
	return errors.Join(checkpointErr, thinSnapshots(p.Dir, &job.out.Contents))
}

// checkpointedSeqs returns the numbers of the entries that the directory's checkpoints refer to. These entries are
// never folded.
func checkpointedSeqs(dir string) (map[uint64]bool, error) {
	documents, err := auditdir.ReadCheckpoints(dir)
	seqs := make(map[uint64]bool, len(documents))
	for _, document := range documents {
		if c, err := signed.ReadCheckpoint(document); err == nil {
			seqs[c.Row] = true
		}
	}
	return seqs, err
}

// removePlainDuplicates removes the plain files that a crash left beside their packed ones.
func removePlainDuplicates(dir string, list []auditdir.File) (err error) {
	for _, f := range list {
		if f.IsPacked() {
			err = errors.Join(err, auditdir.RemoveIfExists(filepath.Join(dir, auditdir.FileName(f.FirstSeq))))
		}
	}
	return err
}
