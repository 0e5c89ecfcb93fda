package audit

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip"
	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/audit/auditdir"
	"github.com/licet/licet/internal/audit/auditfile"
)

// snapshotNameFormat is the format of a snapshot's file name, with its Seq and WallMs. The file has the groups, pools,
// leases and tickets as fsmpb.Outcome messages, the type in which audit entries describe them too. Each message follows
// its length, and the whole file is compressed with gzip.
const snapshotNameFormat = "seats-%020d-%d.gz"

// SeatSnapshot is a file with the pools, leases and tickets as they were after an audit entry. A report starts from a
// snapshot, and so needs only the later entries.
type SeatSnapshot struct {
	// Seq and WallMs are the number and the time of that entry.
	Seq    uint64
	WallMs int64
	dir    string
	// correctionMs is what WithCorrectedTime subtracted from WallMs. The file's name has the uncorrected time.
	correctionMs int64
}

// WithCorrectedTime returns the snapshot with a corrected time, if it was taken while the cluster's clock was ahead and
// the clock has been set back since (rule D5).
func (s SeatSnapshot) WithCorrectedTime(setbacks base.ClockSetbacks) SeatSnapshot {
	ms := setbacks.CorrectedMs(s.Seq, s.WallMs)
	s.correctionMs += s.WallMs - ms
	s.WallMs = ms
	return s
}

// Path returns the snapshot's file.
func (s SeatSnapshot) Path() string {
	return filepath.Join(s.dir, fmt.Sprintf(snapshotNameFormat, s.Seq, s.WallMs+s.correctionMs))
}

// ListSeatSnapshots returns the snapshots in an audit directory, the oldest first. If dir is instead a file of exported
// entries, the list is empty.
func ListSeatSnapshots(dir string) (list []SeatSnapshot) {
	entries, _ := os.ReadDir(dir) // reading the audit trail will report the error
	for _, e := range entries {
		snapshot := SeatSnapshot{dir: dir}
		if !strings.HasPrefix(e.Name(), "seats-") {
			continue
		}
		_, err := fmt.Sscanf(e.Name(), snapshotNameFormat, &snapshot.Seq, &snapshot.WallMs)
		// Sscanf ignores trailing text, so check that the numbers give exactly this name.
		if err == nil && filepath.Base(snapshot.Path()) == e.Name() {
			list = append(list, snapshot)
		}
	}
	return list
}

// SaveSeatSnapshot writes a snapshot of a view, and deletes the snapshots whose entries are gone. It calls yield after
// each message, so that the caller can pause or stop the work. It must not run at the same time as Erase.
func SaveSeatSnapshot(dir string, view *fsm.View, yield func() error) (SeatSnapshot, error) {
	snapshot := SeatSnapshot{WallMs: view.Clock().WallMs, dir: dir}
	snapshot.Seq, _, _ = view.Chain() // the number of the last audit entry
	dropErr := dropOldSnapshots(dir)
	owners := []string{""} // groups belong to the cluster, or to a customer that has a contract
	for _, contract := range view.Contracts("", math.MaxInt) {
		owners = append(owners, contract.Customer())
	}
	slices.Sort(owners)
	writeErr := snapshot.write(func(put func(*fsmpb.Outcome) error) error {
		for _, owner := range slices.Compact(owners) {
			for _, g := range view.CustomerGroups(owner, "", math.MaxInt) {
				group := &fsmpb.GroupChanged{Customer: g.Customer, Group: g.Name, Size: g.Size(), Added: g.Members}
				if err := cmp.Or(put(&fsmpb.Outcome{Result: &fsmpb.Outcome_Group{Group: group}}), yield()); err != nil {
					return err
				}
			}
		}
		for outcome := range view.Seats {
			if err := cmp.Or(put(outcome), yield()); err != nil {
				return err
			}
		}
		return nil
	})
	return snapshot, errors.Join(dropErr, writeErr)
}

// write replaces the snapshot's file with the outcomes that produce passes to put.
func (s SeatSnapshot) write(produce func(put func(*fsmpb.Outcome) error) error) error {
	return auditdir.Replace(s.Path(), func(w io.Writer) error {
		compressor, err := gzip.NewWriterLevel(w, gzip.BestSpeed)
		if err != nil {
			return err
		}
		var buffer []byte
		err = produce(func(outcome *fsmpb.Outcome) error {
			// This is the format of protodelim, without its allocations.
			size := outcome.SizeVT()
			buffer = protowire.AppendVarint(buffer[:0], uint64(size)) //nolint:gosec // G115: a length is not negative
			prefixSize := len(buffer)
			buffer = slices.Grow(buffer, size)[:prefixSize+size]
			if _, err := outcome.MarshalToSizedBufferVTStrict(buffer[prefixSize:]); err != nil {
				return err
			}
			_, err := compressor.Write(buffer)
			return err
		})
		return errors.Join(err, compressor.Close())
	})
}

// Read visits the snapshot's groups, and then its pools, leases and tickets, in the form that fsm.View.Seats yields.
func (s SeatSnapshot) Read(visit func(*fsmpb.Outcome) error) error {
	source, err := os.Open(s.Path())
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }() // it was only read
	decompressor, err := gzip.NewReader(source)
	if err != nil {
		return fmt.Errorf("%s: %w; delete the file", s.Path(), err)
	}
	in := bufio.NewReader(decompressor)
	for {
		outcome := new(fsmpb.Outcome)
		err := protodelim.UnmarshalOptions{MaxSize: fsm.MaxRecordBytes}.UnmarshalFrom(in, outcome)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%s: %w; delete the file", s.Path(), err)
		}
		if err := visit(outcome); err != nil {
			return err
		}
	}
}

// dropOldSnapshots deletes the snapshots that are useless because the entries directly after them were deleted.
func dropOldSnapshots(dir string) error {
	list, _, err := auditdir.ListFiles(dir)
	if err != nil || len(list) == 0 {
		return err
	}
	return dropSnapshots(dir, func(s SeatSnapshot) bool { return s.Seq+1 < list[0].FirstSeq })
}

// thinSnapshots deletes most snapshots within the range of an audit file that has been packed. Packing drops the lease
// renewals, so a whole day's entries are then quick to read, and one snapshot a day is enough.
//
// A report can't replay across a discontinuity in the trail, which is a gap or a restored backup. So all snapshots
// stay, up to and including the first one after the last discontinuity.
func thinSnapshots(dir string, packed *auditfile.Contents) (err error) {
	var lastKept SeatSnapshot
	for _, snapshot := range ListSeatSnapshots(dir) {
		outsideFile := snapshot.Seq < packed.FirstSeq || snapshot.Seq > packed.LastSeq
		firstOfDay := lastKept.Seq == 0 || dayOf(lastKept.WallMs) != dayOf(snapshot.WallMs)
		if outsideFile || firstOfDay || lastKept.Seq < packed.LastDiscontinuitySeq {
			lastKept = snapshot
		} else {
			err = errors.Join(err, auditdir.RemoveIfExists(snapshot.Path()))
		}
	}
	return err
}

// dropSnapshots deletes the snapshots that drop selects, and any temporary file that a crash left behind.
func dropSnapshots(dir string, drop func(SeatSnapshot) bool) error {
	err := auditdir.RemoveIfExists(filepath.Join(dir, auditdir.TempName))
	for _, snapshot := range ListSeatSnapshots(dir) {
		if drop(snapshot) {
			err = errors.Join(err, auditdir.RemoveIfExists(snapshot.Path()))
		}
	}
	return err
}

// eraseNamesInSnapshots rewrites the snapshots that were taken before the newest request to erase a name.
func (e Erasure) eraseNamesInSnapshots(dir string) error {
	for _, snapshot := range ListSeatSnapshots(dir) {
		if snapshot.Seq >= e.NameEraser.Last() {
			break
		}
		if err := e.CopySnapshot(snapshot, dir); err != nil {
			return err
		}
	}
	return nil
}

// CopySnapshot copies a snapshot into a directory, which may be its own, without the erased names.
func (e Erasure) CopySnapshot(snapshot SeatSnapshot, dir string) error {
	target := snapshot
	target.dir = dir
	return target.write(func(put func(*fsmpb.Outcome) error) error {
		return snapshot.Read(func(outcome *fsmpb.Outcome) error {
			e.NameEraser.EraseOutcome(outcome, snapshot.Seq)
			return cmp.Or(put(outcome), e.Yield())
		})
	})
}
