package history

import (
	"bufio"
	"context"
	"encoding/hex"
	"errors"
	"io"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/humanize"
)

const (
	exportBufferSize = 64 << 10
	exportPageSize   = 1000
)

func auditExportVerb() command.Verb {
	return command.Verb{
		Name:  "export",
		Usage: "write the audit trail to a file, as JSON lines",
		Run:   auditExport,
		Flags: command.ReadFlags(
			command.StringFlag("dir",
				"read a node's data `DIRECTORY`, or a copy of its audit directory, instead of the cluster"),
			command.StringFlag("after", "only entries after entry `N`"),
			command.StringFlag("from", "only entries from `TIME` on, "+command.FromExamples),
			command.StringFlag("to", "only entries before `TIME`, or up to the end of a day or month"),
			command.ZoneFlag(),
			command.StringFlag("out", "write to `FILE`, which only you can read"),
		),
		About: "Each line is one audit entry: seq, time, index, actor, request_id, kind, outcome, the numbers behind a denial\n" +
			"(facts), the request without secrets (subject), the hash (chain), and the original entry (row). The export\n" +
			"ends with the entry that was the newest when it started.\n" +
			"`licet audit verify --file FILE` checks the file.",
	}
}

func auditExport(s *command.Session) error {
	after, err := s.Number("after", 0, humanize.MaxSafeInteger-1)
	if err != nil {
		return err
	}
	export := new(exporter)
	if s.IsSet("after") {
		export.encoder.NextSeq = after + 1
	}
	if export.from, export.to, err = s.Period(); err != nil {
		return err
	}
	dir := s.String("dir")
	if dir != "" {
		if dir, err = findAuditDirectory(dir); err != nil {
			return s.Usagef("--dir: %v", command.ShortenPathError(err))
		}
	}
	out := &command.OutputFile{Writer: command.EscapeIfTerminal(s.Out)}
	if name := s.String("out"); name != "" {
		if out, err = s.OpenOutput(name, command.SecretMode); err != nil {
			return err
		}
		defer out.Discard()
	}
	if err := export.exportTo(s, out, dir, after); err != nil {
		return err
	}
	if export.first == 0 {
		s.Note("no entries match")
	} else {
		s.Note("exported entries %d to %d", export.first, export.last)
	}
	if export.missing > 0 {
		s.Note("entries from before %s are missing (%d in total); another node may have them, "+
			"unless they were deleted because of their age", humanize.FormatTime(export.completeFrom), export.missing)
	}
	return nil
}

// exporter writes audit entries as JSON lines, while they are read from the cluster or from a node's files. Each entry
// has a chain hash, which covers all entries up to it, so the export can be verified later. The API calls an entry a
// row, and its decoded form is a trail.Write.
type exporter struct {
	out io.Writer
	// encoder.NextSeq is the number of the entry that should come next, or 0 if any entry may.
	encoder  auditfile.ExportEncoder
	from, to time.Time
	// setbacks record when the cluster's clock was set back. They correct an entry's time before it is compared with
	// from and to.
	setbacks base.ClockSetbacks
	buffer   []byte
	// first and last are the numbers of the first and the last entry written.
	first, last uint64
	// missing counts the requested entries that the source lacks. completeFrom is the time of the entry after the last
	// gap.
	missing      uint64
	completeFrom time.Time
	err          error
}

// exportTo writes the entries whose numbers are greater than after to out, and commits the file. It reads them from
// dir, or from the cluster if dir is empty.
func (e *exporter) exportTo(s *command.Session, out *command.OutputFile, dir string, after uint64) (err error) {
	// sink.Err records errors in writing, which need a different message than errors in reading.
	sink := &command.ErrorRecorder{Writer: out}
	buffered := bufio.NewWriterSize(sink, exportBufferSize)
	e.out = buffered
	if dir != "" {
		err = e.exportDirectory(dir, after)
	} else {
		err = exportCluster(s, after, e)
	}
	err = errors.Join(err, e.err)
	if err == nil {
		err = buffered.Flush()
	}
	if err == nil {
		sink.Err = out.Commit()
	}
	switch {
	case sink.Err != nil:
		return command.Failf(command.ExitInternal, "Check whether the disk is full, or choose another location.",
			"the entries could not be written: %v", command.ShortenPathError(sink.Err))
	case err != nil && dir != "":
		return command.Failf(command.ExitInternal, "", "the files can't be read: %v", command.ShortenPathError(err))
	}
	return err
}

// exportDirectory exports the entries in a node's files whose numbers are greater than after.
func (e *exporter) exportDirectory(dir string, after uint64) (err error) {
	if !e.from.IsZero() || !e.to.IsZero() {
		if e.setbacks, err = auditdir.FindSetbacks(dir); err != nil {
			return err
		}
	}
	return auditdir.Walk(dir, after, e.writeEntry)
}

// writeEntry exports an entry if it is within the period, and reports whether to continue. previousHash is the
// chain hash before the entry, or nil if that is unknown.
func (e *exporter) writeEntry(entry *trail.Write, previousHash *auditfile.Hash) (more bool) {
	at := time.UnixMilli(e.setbacks.CorrectedMs(entry.Seq, entry.WallMs))
	if at.Before(e.from) {
		e.encoder.NextSeq = entry.Seq + 1
		return true
	}
	// A compacted entry stands for all numbers from its FirstSeq to its Seq, so those are not missing.
	expected := max(e.encoder.NextSeq, 1) // entries are numbered from 1
	if entry.FirstSeq() > expected {
		e.missing += entry.FirstSeq() - expected
		e.completeFrom = at
	}
	if !e.to.IsZero() && !at.Before(e.to) {
		return false
	}
	e.err = e.encodeAndWrite(entry, previousHash)
	return e.err == nil
}

// encodeAndWrite writes an entry to the output. Where possible, a header precedes the first entry. The header has
// previousHash, from which a verifier can follow the chain.
func (e *exporter) encodeAndWrite(entry *trail.Write, previousHash *auditfile.Hash) (err error) {
	e.buffer = e.buffer[:0]
	isFirst := e.first == 0
	followsGap := e.encoder.NextSeq != 0 && entry.FirstSeq() > e.encoder.NextSeq
	if isFirst && !followsGap && previousHash != nil {
		e.buffer = e.encoder.AppendHeader(e.buffer, entry.FirstSeq(), *previousHash)
	}
	if e.buffer, err = e.encoder.AppendEntry(e.buffer, entry, previousHash); err != nil {
		return err
	}
	if isFirst {
		e.first = entry.Seq
	}
	e.last = entry.Seq
	_, err = e.out.Write(e.buffer)
	return err
}

// exportCluster exports the cluster's entries whose numbers are greater than after, page by page. It stops at the entry
// that was the newest when it began. To be verifiable, an export also needs the hash that precedes its first entry,
// and the one at the end of each gap.
func exportCluster(s *command.Session, after uint64, e *exporter) error {
	// The query may call the function again during a network partition. The export then continues from here.
	position := exportPosition{seq: after}
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.AuditList], error) {
		position.seq = e.seekStart(s.Ctx(), c, position.seq, o)
		position.hash = readChainHash(s, c, position.seq, o)
		newest := uint64(0)
		for {
			query := client.AuditPage{After: &position.seq, Limit: exportPageSize, Whole: true}
			answer, err := c.Audit(s.Ctx(), query, o...)
			if err != nil {
				return nil, err
			}
			if newest == 0 { // this is the first page
				newest = answer.Value.Last
				e.setbacks = nil
				for _, x := range answer.Value.ClockSetbacks {
					setback := &fsmpb.ClockSetback{Row: x.Row, FromMs: x.From.UnixMilli(), ToMs: x.To.UnixMilli()}
					e.setbacks = append(e.setbacks, setback)
				}
			}
			more, err := e.exportPage(answer, &position, newest)
			if err != nil || !more {
				return answer, err
			}
		}
	}
	_, err := s.QueryFunc(read).Send()
	return err
}

// exportPosition identifies the entry after which an export from the cluster continues.
type exportPosition struct {
	seq  uint64
	hash *auditfile.Hash // the entry's chain hash, or nil if that is unknown
}

// seekStart skips the entries before --from. It advances the encoder, and returns the number of the last skipped
// entry. If the node can't search by time, it returns after unchanged, and writeEntry filters out the early
// entries.
func (e *exporter) seekStart(ctx context.Context, c *client.Client, after uint64, o []client.ReadOption) uint64 {
	if e.from.IsZero() {
		return after
	}
	a, err := c.Audit(ctx, client.AuditPage{From: e.from, Limit: 1}, o...)
	if err != nil {
		return after
	}
	// Previous is the cursor for paging backwards. It is the number at which this page, and so the period, begins.
	firstInPeriod := a.Value.Previous
	if firstInPeriod <= after+1 {
		return after // there is nothing to skip
	}
	e.encoder.NextSeq = firstInPeriod
	return firstInPeriod - 1
}

// exportPage exports the entries of a page, up to the number newest, and advances position. It reports whether another
// page is needed.
func (e *exporter) exportPage(
	answer *client.Answer[apiv1.AuditList], position *exportPosition, newest uint64,
) (more bool, err error) {
	for _, row := range answer.Value.Rows {
		entry, err := decodeFullEntry(&row)
		if err != nil {
			return false, command.Failf(command.ExitInternal,
				"Check that the client and the nodes have compatible versions.",
				"entry %d from node %s: %v", row.Seq, answer.Node, err)
		}
		var previousHash *auditfile.Hash // it is known only if the entry directly follows the position
		if entry.FirstSeq() == position.seq+1 {
			previousHash = position.hash
		}
		if entry.Seq > newest || !e.writeEntry(entry, previousHash) {
			return false, nil
		}
		*position = exportPosition{seq: entry.Seq, hash: &entry.Chain}
	}
	if answer.Value.Next > position.seq {
		// The next page begins after a gap, so the hash before its first entry is unknown.
		*position = exportPosition{seq: answer.Value.Next}
	}
	return answer.Value.Next != 0 && position.seq < newest, nil
}

// readChainHash returns the chain hash of an entry, or nil if the entry is no longer available.
func readChainHash(s *command.Session, c *client.Client, seq uint64, o []client.ReadOption) *auditfile.Hash {
	if seq == 0 {
		return new(auditfile.Hash) // the chain begins with a hash of zeros
	}
	answer, err := c.AuditRow(s.Ctx(), seq, o...)
	if err != nil {
		return nil
	}
	chain, err := hex.DecodeString(answer.Value.Chain)
	if err != nil || len(chain) != len(auditfile.Hash{}) {
		return nil
	}
	return (*auditfile.Hash)(chain)
}

// decodeFullEntry decodes the original bytes of an entry, which the hash chain covers, and checks them against the
// entry's number. If entries before it were compacted ("folded" in the API), it also restores their count and the
// chain hash that precedes the entry.
func decodeFullEntry(row *apiv1.AuditRow) (*trail.Write, error) {
	entry, err := auditfile.DecodeEntry(row.Row)
	switch {
	case err != nil:
		return nil, err
	case entry.Seq != row.Seq || row.Folded >= entry.Seq:
		return nil, errors.New("its content belongs to a different entry")
	case row.Folded == 0 && row.Repeats == 0:
		return entry, nil
	}
	entry.Fold = &trail.Fold{OmittedRows: row.Folded, Repeats: row.Repeats}
	before, err := hex.DecodeString(row.ChainBefore)
	copy(entry.Fold.PreviousChain[:], before)
	return entry, err
}
