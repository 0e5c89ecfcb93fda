package history

import (
	"bufio"
	"errors"
	"io"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
	"github.com/licet/licet/internal/humanize"
)

const exportBufferSize = 64 << 10

func auditExportVerb() command.Verb {
	return command.Verb{
		Name:  "export",
		Usage: "write the audit trail to a file, as JSON lines",
		Run:   auditExport,
		Flags: command.ReadFlags(
			&cli.StringFlag{
				Name:  "dir",
				Usage: "read a node's data `DIRECTORY`, or a copy of its audit directory, instead of the cluster",
			},
			&cli.StringFlag{Name: "after", Usage: "only entries after entry `N`"},
			&cli.StringFlag{Name: "from", Usage: "only entries from `TIME` on: 2026-12-31T18:00:00Z, or 2026-12-31"},
			&cli.StringFlag{Name: "to", Usage: "only entries before `TIME`, or up to the end of a date"},
			&cli.StringFlag{Name: "out", Usage: "write to `FILE`, which only you can read"},
		),
		About: "Each line is one audit entry: seq, time, index, actor, request_id, kind, outcome, the numbers behind a denial\n" +
			"(facts), the request without secrets (subject), the hash (chain), and the original entry (row). The export\n" +
			"ends with the entry that was the newest when it started.\n" +
			"`licet audit verify --file FILE` checks the file.",
	}
}

func auditExport(s *command.Session) error {
	export, after, err := newExporter(s)
	if err != nil {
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
			return command.SaveError(name, err)
		}
		defer out.Discard()
	}
	if err := export.exportTo(s, out, dir, after); err != nil {
		return err
	}
	export.printSummary(s)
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

// newExporter reads the flags. The export begins after the entry with the returned number.
func newExporter(s *command.Session) (e *exporter, after uint64, err error) {
	e = new(exporter)
	if s.IsSet("after") {
		if after, err = humanize.ParseUint(s.String("after"), 0, humanize.MaxSafeInteger-1); err != nil {
			return nil, 0, s.Usagef("--after: %v", err)
		}
		e.encoder.NextSeq = after + 1
	}
	const startOfDay, endOfDay = false, true // what a date without a time means
	if s.IsSet("from") {
		if e.from, err = s.TimeFlag("from", startOfDay); err != nil {
			return nil, 0, err
		}
	}
	if s.IsSet("to") {
		if e.to, err = s.TimeFlag("to", endOfDay); err != nil {
			return nil, 0, err
		}
		if !e.from.Before(e.to) {
			return nil, 0, s.Usagef("--from must be before --to")
		}
	}
	return e, after, nil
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
	e.countGapBefore(entry, at)
	if !e.to.IsZero() && !at.Before(e.to) {
		return false
	}
	e.err = e.encodeAndWrite(entry, previousHash)
	return e.err == nil
}

// countGapBefore counts the entries that are missing directly before an entry with the time at. A compacted entry
// stands for all numbers from its FirstSeq to its Seq, so those are not missing.
func (e *exporter) countGapBefore(entry *trail.Write, at time.Time) {
	expected := max(e.encoder.NextSeq, 1) // entries are numbered from 1
	if entry.FirstSeq() > expected {
		e.missing += entry.FirstSeq() - expected
		e.completeFrom = at
	}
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

// printSummary says what was exported, and what could not be.
func (e *exporter) printSummary(s *command.Session) {
	if e.first == 0 {
		s.Note("no entries match")
	} else {
		s.Note("exported entries %d to %d", e.first, e.last)
	}
	if e.missing > 0 {
		s.Note("entries from before %s are missing (%d in total); another node may have them, "+
			"unless they were deleted because of their age", humanize.FormatTime(e.completeFrom), e.missing)
	}
}
