package fsm_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

const snapshotHead = len(fsm.SnapshotMagic) + 4

// restoreFails checks that Restore rejects a snapshot with one of its two documented errors.
func restoreFails(t *testing.T, snapshot []byte, what string, a ...any) error {
	t.Helper()
	s, err := fsm.Restore(bytes.NewReader(snapshot))
	if s != nil || !errors.Is(err, store.ErrSnapshotDamaged) && !errors.Is(err, store.ErrSnapshotVersion) {
		t.Fatalf("%s: state %t, error %v", fmt.Sprintf(what, a...), s != nil, err)
	}
	return err
}

func TestSnapshotOfNothing(t *testing.T) {
	s := CheckRestored(t, fsm.New())
	if s.View().ClusterID() != "" {
		t.Error("an empty state was restored to something")
	}
}

func TestSnapshotTruncated(t *testing.T) {
	whole := SnapshotBytes(t, busy(t).State.View())
	frames := frameEnds(t, whole)
	if len(frames) < 10 {
		t.Fatalf("only %d frames", len(frames))
	}
	cuts := []int{0, 1, len(fsm.SnapshotMagic), snapshotHead - 1, snapshotHead, snapshotHead + 1}
	for _, end := range frames {
		cuts = append(cuts, end-1, end-9, end, end+1, end+4, end+8)
	}
	for at := 2; at < len(whole); at += 7 {
		cuts = append(cuts, at)
	}
	for _, at := range cuts {
		if at >= len(whole) {
			continue
		}
		err := restoreFails(t, whole[:at], "cut after %d bytes", at)
		if !errors.Is(err, store.ErrSnapshotDamaged) {
			t.Fatalf("cut after %d bytes: %v", at, err)
		}
	}
}

// frameEnds returns the offset at which each frame ends.
func frameEnds(t TB, snapshot []byte) (ends []int) {
	for at := snapshotHead; at < len(snapshot); {
		at += 8 + int(binary.BigEndian.Uint32(snapshot[at:]))
		ends = append(ends, at)
	}
	if ends[len(ends)-1] != len(snapshot) {
		t.Fatal("the frames do not fill the snapshot")
	}
	return ends
}

// Restore detects a flipped bit or byte at any position.
func TestSnapshotFlipped(t *testing.T) {
	whole := SnapshotBytes(t, busy(t).State.View())
	for at := range whole {
		flip := byte(0xff)
		if at%2 == 1 {
			flip = 1 << (at / 2 % 8)
		}
		damaged := slices.Clone(whole)
		damaged[at] ^= flip
		_ = restoreFails(t, damaged, "byte %d xor %x", at, flip)
	}
}

func TestSnapshotTrailing(t *testing.T) {
	whole := SnapshotBytes(t, busy(t).State.View())
	for _, more := range [][]byte{{0}, []byte("more"), whole, whole[snapshotHead:]} {
		_ = restoreFails(t, slices.Concat(whole, more), "%d bytes more", len(more))
	}
}

func TestSnapshotVersions(t *testing.T) {
	whole := SnapshotBytes(t, busy(t).State.View())
	for _, version := range []uint32{0, fsm.SnapshotVersion + 1, math.MaxUint32} {
		newer := slices.Clone(whole)
		binary.BigEndian.PutUint32(newer[len(fsm.SnapshotMagic):], version)
		if err := restoreFails(t, newer, "version %d", version); !errors.Is(err, store.ErrSnapshotVersion) {
			t.Errorf("version %d: %v", version, err)
		}
	}
}

// frame encodes one frame with a valid checksum.
func frame(payload []byte) []byte {
	b := binary.BigEndian.AppendUint32(nil, uint32(len(payload)))
	b = binary.BigEndian.AppendUint32(b, crc32.Checksum(payload, fsm.Castagnoli))
	return append(b, payload...)
}

func messageFrame(t *testing.T, m proto.Message) []byte {
	t.Helper()
	b, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return frame(b)
}

// forge builds a snapshot from the records, and sets their number in the header.
func forge(t *testing.T, header *fsmpb.SnapshotHeader, records ...[]byte) []byte {
	t.Helper()
	header.Records = uint64(len(records))
	b := binary.BigEndian.AppendUint32([]byte(fsm.SnapshotMagic), fsm.SnapshotVersion)
	return slices.Concat(b, messageFrame(t, header), slices.Concat(records...))
}

// records splits a snapshot into its header and its record frames.
func records(t TB, snapshot []byte) (*fsmpb.SnapshotHeader, [][]byte) {
	ends := frameEnds(t, snapshot)
	header := new(fsmpb.SnapshotHeader)
	if err := proto.Unmarshal(snapshot[snapshotHead+8:ends[0]], header); err != nil {
		t.Fatal(err)
	}
	var all [][]byte
	for i := 1; i < len(ends); i++ {
		all = append(all, snapshot[ends[i-1]:ends[i]])
	}
	return header, all
}

// Restore rejects an inconsistent snapshot, even with valid checksums.
func TestSnapshotForged(t *testing.T) {
	whole := SnapshotBytes(t, busy(t).State.View())
	header, good := records(t, whole)
	if !bytes.Equal(forge(t, store.Clone(header), good...), whole) {
		t.Fatal("the test's own encoding differs")
	}
	stranger := MustSign(t, NewContract("forged", 1, map[string]uint64{"primary": 9}), StrangerKey)
	newer := protowire.AppendBytes(protowire.AppendTag(nil, 99, protowire.BytesType), []byte("new"))
	record := func(r *fsmpb.Record) []byte { return messageFrame(t, r) }
	instance := func(serial uint64, contract string) []byte {
		return record(&fsmpb.Record{Kind: &fsmpb.Record_Instance{Instance: &fsmpb.InstanceRecord{Serial: serial, Contract: contract}}})
	}
	for name, c := range map[string]struct {
		records [][]byte
		want    error
	}{
		"unknown kind": {append(good[:len(good):len(good)], frame(newer)), store.ErrSnapshotVersion},
		"unknown field": {
			append(good[:len(good):len(good)],
				slices.Concat(frame(append(good[0][8:len(good[0]):len(good[0])], newer...)))), store.ErrSnapshotVersion,
		},
		"no kind":     {append(good[:len(good):len(good)], frame(nil)), store.ErrSnapshotVersion},
		"no protobuf": {append(good[:len(good):len(good)], frame([]byte("no protobuf"))), store.ErrSnapshotDamaged},
		"unsigned contract": {
			[][]byte{
				good[0], record(&fsmpb.Record{
					Kind: &fsmpb.Record_Contract{Contract: &fsmpb.ContractRecord{Document: "free for all"}},
				}),
			}, store.ErrSnapshotDamaged,
		},
		"stranger's contract": {
			[][]byte{
				good[0], record(&fsmpb.Record{
					Kind: &fsmpb.Record_Contract{Contract: &fsmpb.ContractRecord{Document: stranger}},
				}),
			}, store.ErrSnapshotDamaged,
		},
		"contract before meta": {[][]byte{good[2], good[0]}, store.ErrSnapshotDamaged},
		"contract twice":       {slices.Concat(good[:3], good[2:]), store.ErrSnapshotDamaged},
		"instance twice":       {slices.Concat(good[:5], good[4:]), store.ErrSnapshotDamaged},
		"instance on its own":  {[][]byte{good[0], instance(1, "none")}, store.ErrSnapshotDamaged},
		"short vendor key": {
			[][]byte{
				record(&fsmpb.Record{Kind: &fsmpb.Record_Meta{Meta: &fsmpb.MetaRecord{VendorKeys: [][]byte{{1}}}}}),
			}, store.ErrSnapshotDamaged,
		},
		"short signing key": {
			[][]byte{
				record(&fsmpb.Record{Kind: &fsmpb.Record_Meta{Meta: &fsmpb.MetaRecord{SigningKeys: [][]byte{{1}}}}}),
			}, store.ErrSnapshotDamaged,
		},
		"short fingerprint": {
			[][]byte{good[0], record(&fsmpb.Record{Kind: &fsmpb.Record_Write{Write: &fsmpb.WriteRecord{Actor: "a"}}})},
			store.ErrSnapshotDamaged,
		},
		"a write left out":       {slices.Concat(good[:len(good)-2], good[len(good)-1:]), store.ErrSnapshotDamaged},
		"the oldest write lost":  {slices.Concat(good[:6], good[7:]), store.ErrSnapshotDamaged},
		"a record left out":      {good[:len(good)-1], store.ErrSnapshotDamaged},
		"a record more":          {append(good[:len(good):len(good)], instance(99, "themis")), store.ErrSnapshotDamaged},
		"a record of other rows": {slices.Concat(good[:4], [][]byte{instance(1, "themis")}, good[5:]), store.ErrSnapshotDamaged},
		"nothing":                {nil, store.ErrSnapshotDamaged},
	} {
		t.Run(name, func(t *testing.T) {
			if err := restoreFails(t, forge(t, store.Clone(header), c.records...), "forged"); !errors.Is(err, c.want) {
				t.Errorf("error %v instead of %v", err, c.want)
			}
		})
	}
	t.Run("header of a newer build", func(t *testing.T) {
		h := store.Clone(header)
		h.ProtoReflect().SetUnknown(newer)
		if err := restoreFails(t, forge(t, h, good...), "forged"); !errors.Is(err, store.ErrSnapshotVersion) {
			t.Error(err)
		}
	})
}

// A corrupt length can't make the reader allocate much more than the input has.
func TestSnapshotHugeLengths(t *testing.T) {
	head := binary.BigEndian.AppendUint32([]byte(fsm.SnapshotMagic), fsm.SnapshotVersion)
	records := slices.Concat(head, messageFrame(t, &fsmpb.SnapshotHeader{Records: math.MaxUint64}))
	for _, b := range [][]byte{
		slices.Concat(head, []byte{0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0}),
		slices.Concat(head, binary.BigEndian.AppendUint32(nil, 64<<20), make([]byte, 4)),
		slices.Concat(head, binary.BigEndian.AppendUint32(nil, fsm.MaxFrame+1), make([]byte, 4)),
		slices.Concat(head, binary.BigEndian.AppendUint32(nil, fsm.MaxFrame), make([]byte, 4)),
		records,
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_ = restoreFails(t, b, "lengths")
		runtime.ReadMemStats(&after)
		if used := after.TotalAlloc - before.TotalAlloc; used > fsm.MaxFrame/4 {
			t.Errorf("%x: %d bytes allocated", b, used)
		}
	}
}

// I/O errors are passed on to the caller.
func TestSnapshotFaults(t *testing.T) {
	v := busy(t).State.View()
	whole := SnapshotBytes(t, v)
	broken := errors.New("disk on fire")
	for _, at := range []int{0, 5, snapshotHead, snapshotHead + 3, len(whole) / 2, len(whole)} {
		_, err := fsm.Restore(io.MultiReader(bytes.NewReader(whole[:at]), iotest.ErrReader(broken)))
		if at < len(whole) && !errors.Is(err, broken) || err == nil {
			t.Errorf("reading fails after %d bytes: %v", at, err)
		}
	}
	if s, err := fsm.Restore(iotest.OneByteReader(bytes.NewReader(whole))); err != nil || s.Digest() != v.Digest() {
		t.Errorf("byte by byte: %v", err)
	}
	for _, at := range []int{0, 1, 100, len(whole) - 1} {
		if err := v.Snapshot(&limitedWriter{left: at, err: broken}); !errors.Is(err, broken) {
			t.Errorf("writing fails after %d bytes: %v", at, err)
		}
	}
}

type limitedWriter struct {
	left int
	err  error
}

func (w *limitedWriter) Write(p []byte) (int, error) {
	if len(p) > w.left {
		return w.left, w.err
	}
	w.left -= len(p)
	return len(p), nil
}

// Restore rejects inconsistent account rows, even with a valid checksum.
func TestSnapshotForgedAccounts(t *testing.T) {
	r := AccountRowsReplica(t)
	header, good := records(t, SnapshotBytes(t, r.State.View()))
	// Leave out the audit rows, so that the forged row comes last.
	rows := slices.DeleteFunc(slices.Clone(good), func(row []byte) bool {
		record := new(fsmpb.Record)
		return fsm.DecodeKnown(row[8:], record, fsm.RecordShape()) != nil || record.GetWrite() != nil
	})
	account := func(a *fsmpb.AccountRecord) *fsmpb.Record {
		return &fsmpb.Record{Kind: &fsmpb.Record_Account{Account: a}}
	}
	stage := func(part uint32) *fsmpb.Record {
		return &fsmpb.Record{
			Kind: &fsmpb.Record_Stage{
				Stage: &fsmpb.StageRecord{Serial: 1, Staging: "left", Part: part, Accounts: ListedIn("primary", "x")},
			},
		}
	}
	request := func(id uint64, contract string) *fsmpb.Record {
		return &fsmpb.Record{Kind: &fsmpb.Record_LicenseRequest{LicenseRequest: &fsmpb.LicenseRequestRecord{
			Id: id, Contract: contract,
		}}}
	}
	responsible := func(contract string) *fsmpb.Record {
		return &fsmpb.Record{Kind: &fsmpb.Record_Responsible{Responsible: &fsmpb.ResponsibleRecord{Contract: contract}}}
	}
	episode := func(serial uint64, area string) *fsmpb.Record {
		return &fsmpb.Record{Kind: &fsmpb.Record_Episode{Episode: &fsmpb.EpisodeRecord{Serial: serial, Area: area}}}
	}
	for name, record := range map[string]*fsmpb.Record{
		"account twice":            account(&fsmpb.AccountRecord{Serial: 1, Name: "ANN", Area: "primary"}),
		"account of no instance":   account(&fsmpb.AccountRecord{Serial: 99, Name: "x", Area: "primary"}),
		"account that is reported": account(&fsmpb.AccountRecord{Serial: 2, Name: "x", Area: "primary"}),
		"account in no area":       account(&fsmpb.AccountRecord{Serial: 1, Name: "x", Area: "support"}),
		"account without a name":   account(&fsmpb.AccountRecord{Serial: 1, Area: "primary"}),
		"blocked without a place": account(&fsmpb.AccountRecord{
			Serial: 1, Name: "x", Area: "primary", Blocked: accounts.BlockedByLimit,
		}),
		"active with a place": account(&fsmpb.AccountRecord{Serial: 1, Name: "x", Area: "primary", BlockedSeq: 1}),
		"blocked for no reason": account(&fsmpb.AccountRecord{
			Serial: 1, Name: "x", Area: "primary", Blocked: 7, BlockedSeq: 1,
		}),
		"part twice":             stage(1),
		"part without a number":  stage(0),
		"request twice":          request(1, "claro"),
		"request of no contract": request(9, "none"),
		"address twice":          responsible("claro"),
		"address of no contract": responsible("none"),
		"episode twice":          episode(1, "primary"),
		"episode of no instance": episode(99, "primary"),
		"episode in no area":     episode(1, "support"),
		"notice twice":           {Kind: &fsmpb.Record_Notice{Notice: &fsmpb.NoticeRecord{Id: 1}}},
	} {
		t.Run(name, func(t *testing.T) {
			forged := append(slices.Clone(rows), messageFrame(t, record))
			err := restoreFails(t, forge(t, store.Clone(header), forged...), "forged")
			at := fmt.Sprintf("record %d of %d", len(forged), len(forged))
			if strings.HasSuffix(name, " twice") {
				at = "a record appears twice"
			}
			if !strings.Contains(err.Error(), at) {
				t.Errorf("it is not the row itself that is refused: %v", err)
			}
		})
	}
}
