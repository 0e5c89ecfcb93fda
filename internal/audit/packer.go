package audit

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"time"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/audit/fold"
)

// heartbeatRetention is how long a closed file keeps its heartbeats, so that exports and readers of events catch up.
const heartbeatRetention = time.Hour

var errNoSigningKey = errors.New("there is no key to sign it with")

// Packer packs the closed files of a directory. It may run at the same time as the directory's Writer, but not as
// Erase or SaveSeatSnapshot. It is not safe for concurrent use.
type Packer struct {
	// Options must be the same as the Writer's.
	auditdir.Options
	// damaged has the files that failed their check, by their first entry. They stay for verification to report.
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
	return p.packDueFiles(withoutOpenFile(list), yield, func(i int) bool {
		// A file was closed when the next one began. After the clock was set back, that may be in the future.
		_, closedMs := list[i+1].ReadVersionAndStartTime(nil)
		return closedMs != 0 && max(nowMs-closedMs, closedMs-nowMs) >= heartbeatRetention.Milliseconds()
	})
}

// packDueFiles packs closed files, the oldest first, while closed[i] is due or the plain files take too much room.
func (p *Packer) packDueFiles(closed []auditdir.File, yield func() error, due func(i int) bool) error {
	if p.SignPack == nil {
		return nil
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
			// Each packed file continues a hash of the previous one, or starts at zero if that file is unreadable.
			previous, _ = auditfile.ReadContents(closed[i-1].PackedPath())
		}
		switch err := p.packFile(f, previous, yield); {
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
	documents, err := auditdir.ReadCheckpoints(p.Dir)
	if err != nil {
		return err
	}
	job := newPackJob(f, auditfile.Gap{From: f.FirstSeq, To: math.MaxUint64}, yield)
	for _, document := range documents {
		if c, err := signed.ReadCheckpoint(document); err == nil {
			job.checkpointed[c.Row] = true
		}
	}
	start := auditfile.Contents{
		KeptHashBefore:       previous.KeptHash,
		KeptHash:             previous.KeptHash,
		LastDiscontinuitySeq: previous.LastDiscontinuitySeq,
	}
	write := func(out io.Writer) (err error) {
		if job.out, err = auditfile.NewPackWriter(out, start); err != nil {
			return err
		}
		if err := job.readPlainFile(source); err != nil {
			return err
		}
		return job.signAndClose(p.SignPack)
	}
	if err := auditdir.Supersede(source, f.PackedPath(), cmp.Or(p.tempName, auditdir.TempName), write); err != nil {
		return err
	}
	// The file's signature also serves as a checkpoint.
	checkpointErr := auditdir.AppendCheckpoint(p.Dir, job.out.SignedCheckpoint)
	return errors.Join(checkpointErr, thinSnapshots(p.Dir, &job.out.Contents))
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

// packJob packs one file. Each entry passes through three stages: checker verifies its hash chain, folder decides
// whether to fold it, and out writes it if it remains. Folded entries are verified too, because the file's signature
// also vouches for them.
type packJob struct {
	checker      auditfile.ChainChecker
	folder       fold.Folder
	out          *auditfile.PackWriter
	checkpointed map[uint64]bool // the entries that checkpoints refer to, which are never folded
	yield        func() error
	// part has the entries to pack. known has chain hashes around it that the source may lack, by entry.
	part  auditfile.Gap
	known map[uint64]auditfile.Hash
	// eraseNames, if set, is applied to the entries of a packed source.
	eraseNames func(*trail.Write) *trail.Write
	// pendingEntry is the last entry that was read. An entry can be folded only if another entry follows, which records
	// what was folded before it. So each entry waits here for the next line.
	pendingEntry      *trail.Write
	hashBeforePending auditfile.Hash
	lastRaftIndex     uint64
	lastEntryMs       int64
	encoder           auditfile.LineEncoder
	lineBuffer        []byte
}

// readPlainFile verifies each line of a plain file, and passes its entries and gaps to the folder.
func (j *packJob) readPlainFile(source io.Reader) error {
	scanner := auditfile.NewLineScanner(source)
	for j.checker.NextSeq <= j.part.To && scanner.Scan() {
		hashBefore := j.checker.LastHash
		record, decodeErr := j.decodeLine(scanner.Text)
		if err := j.checker.AdvanceLine(scanner, record, decodeErr); err != nil {
			return fmt.Errorf("%w on line %d: %w", auditfile.ErrDamaged, scanner.LineNumber, err)
		}
		if err := cmp.Or(j.addLine(record, hashBefore), j.yield()); err != nil {
			return err
		}
	}
	if scanner.Err != nil {
		return scanner.Err
	}
	return cmp.Or(j.passPendingToFolder(nil), j.folder.Flush())
}

func (j *packJob) addLine(record auditfile.Record, hashBefore auditfile.Hash) error {
	if record.Header != nil {
		j.setHeader(*record.Header)
		return nil
	}
	record, isInPart := j.clip(record)
	if !isInPart {
		return nil
	}
	if err := j.passPendingToFolder(record.Entry); err != nil {
		return err
	}
	if record.Gap != nil {
		return j.folder.AddGap(record.Gap)
	}
	j.pendingEntry = record.Entry
	j.hashBeforePending = hashBefore
	j.out.FirstEntryMs = cmp.Or(j.out.FirstEntryMs, record.Entry.WallMs)
	return nil
}

// decodeLine is like auditfile.DecodeLine, but much faster for an entry in the form that this build writes. SkimLine
// doesn't detect edits, so its result is used only if encoding the entry again gives the same line.
func (j *packJob) decodeLine(text []byte) (auditfile.Record, error) {
	if record, err := auditfile.SkimLine(text); err == nil && record.Entry != nil {
		j.lineBuffer = j.encoder.Append(j.lineBuffer[:0], record.Entry)
		if bytes.Equal(j.lineBuffer[:len(j.lineBuffer)-1], text) {
			return record, nil
		}
	}
	return auditfile.DecodeLine(text)
}

// passPendingToFolder passes on the pending entry, if any. next is the entry on the following line. If it is nil,
// nothing could record a fold, so the pending entry is kept.
func (j *packJob) passPendingToFolder(next *trail.Write) error {
	entry := j.pendingEntry
	if entry == nil {
		return nil
	}
	j.pendingEntry = nil
	// In files of earlier releases, reports need the heartbeats to work out when leases and tickets ended.
	keep := next == nil || j.checkpointed[entry.Seq] || j.out.Version < auditfile.FoldingVersion
	return j.folder.AddEntry(entry, j.hashBeforePending, keep)
}

func (j *packJob) writeRecord(record auditfile.Record) error {
	if record.Gap != nil || record.Entry.RestoredJSON() != nil {
		j.out.LastDiscontinuitySeq = record.LastSeq()
	}
	if record.Entry != nil {
		j.lastRaftIndex = record.Entry.Index
		j.out.FirstEntryMs = cmp.Or(j.out.FirstEntryMs, record.Entry.WallMs)
		j.lastEntryMs = record.Entry.WallMs
	}
	// After a gap whose hash is unknown, the file signs the last hash that is known.
	j.out.LastHash = *cmp.Or(record.HashAfter(), j.lastKnownHash())
	j.out.LastSeq = record.LastSeq()
	j.out.KeptHash = auditfile.NextKeptHash(j.out.KeptHash, record)
	return j.out.Add(record)
}

func (j *packJob) lastKnownHash() *auditfile.Hash {
	if j.out.LastSeq == 0 {
		return (*auditfile.Hash)(&j.out.HashBefore)
	}
	return (*auditfile.Hash)(&j.out.LastHash)
}

func (j *packJob) signAndClose(sign auditdir.SignPackFunc) (err error) {
	if j.out.FirstSeq == 0 || j.out.LastSeq < j.out.FirstSeq {
		return fmt.Errorf("%w: it has no entries", auditfile.ErrDamaged)
	}
	raftIndex := max(j.lastRaftIndex, 1) // a file that holds only a gap has no index, but a checkpoint needs one
	if j.out.SignedCheckpoint, err = sign(j.out.LastSeq, raftIndex, j.out.LastHash, j.out.KeptHash); err != nil {
		return err
	}
	if j.out.SignedCheckpoint == "" {
		return errNoSigningKey
	}
	return j.out.Close()
}
