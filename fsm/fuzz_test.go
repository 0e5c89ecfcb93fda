package fsm_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/store"
	"github.com/licet/licet/fsm/trail"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// FuzzDecodeEntry applies arbitrary bytes as an entry. It expects an outcome for each command, or
// an error and no change.
func FuzzDecodeEntry(f *testing.F) {
	files, err := filepath.Glob(filepath.Join("testdata", "golden", "entries", "*.txt"))
	if err != nil || len(files) == 0 {
		f.Fatal("no golden entries: ", err)
	}
	for n, g := range goldenLog(f) {
		f.Add(MustEntry(f, 1, Epoch, MustCommand(f, g.name(n), g.body)))
	}
	base := ThemisReplica(f).State.View()
	f.Fuzz(func(t *testing.T, data []byte) {
		s := base.Fork()
		before := s.Digest()
		outcomes, err := s.Apply(base.Index()+1, 1, data)
		if err != nil {
			if s.Digest() != before {
				t.Fatal("an entry that failed changed the state")
			}
			return
		}
		e, err := fsm.DecodeEntry(data)
		if err != nil || len(e.Commands) != len(outcomes) {
			t.Fatalf("%d outcomes, %v", len(outcomes), err)
		}
		for _, o := range outcomes {
			checkRefusalTextLoosely(t, o.Refusal)
		}
		again, err := fsm.EncodeEntry(e)
		if err != nil || len(again) != len(data) {
			t.Fatalf("encoded again, %d bytes became %d: %v", len(data), len(again), err)
		}
		second := base.Fork()
		if _, err := second.Apply(base.Index()+1, 1, again); err != nil || second.Digest() != s.Digest() {
			t.Fatalf("the entry, encoded again, leads elsewhere: %v", err)
		}
		CheckState(t, s)
		CheckRestored(t, s)
	})
}

// checkRefusalTextLoosely is like CheckRefusalText, but allows braces, which fuzzed input may
// contain.
func checkRefusalTextLoosely(t *testing.T, r *fsmpb.Refusal) {
	if r != nil && (refusals.Definitions[refusals.Code(r.Code)].Detail == "" || refusals.Detail(r) == "" || refusals.Next(r) == "") {
		t.Fatalf("refusal without a text: %v", r)
	}
}

// FuzzRestore reads arbitrary bytes as a snapshot. It expects a consistent state or a documented
// error.
func FuzzRestore(f *testing.F) {
	file, err := os.ReadFile(filepath.Join("testdata", "golden", "snapshot-v1.bin"))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(file)
	f.Add(SnapshotBytes(f, fsm.New().View()))
	f.Add(SnapshotBytes(f, ThemisReplica(f).State.View()))
	f.Add(file[:len(file)/2])
	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := fsm.Restore(bytes.NewReader(data))
		if err != nil {
			if s != nil || !errors.Is(err, store.ErrSnapshotDamaged) && !errors.Is(err, store.ErrSnapshotVersion) {
				t.Fatalf("state %t, error %v", s != nil, err)
			}
			return
		}
		CheckRestored(t, s)
	})
}

// FuzzRecord loads arbitrary records, bypassing the checksums that stop most of FuzzRestore's
// input.
func FuzzRecord(f *testing.F) {
	_, rows := records(f, SnapshotBytes(f, busy(f).State.View()))
	for _, row := range rows {
		f.Add(row[8:])
	}
	meta := rows[0][8:]
	f.Fuzz(func(t *testing.T, data []byte) {
		s := fsm.New()
		for _, payload := range [][]byte{meta, data} {
			record := new(fsmpb.Record)
			if fsm.DecodeKnown(payload, record, fsm.RecordShape()) != nil || s.Load(record) != nil {
				return
			}
		}
		record := new(fsmpb.Record)
		if err := proto.Unmarshal(data, record); err != nil {
			t.Fatal(err)
		}
		if trail.NewState(s.TrailTables(), &s.Current).CheckTrail() == nil {
			CheckState(t, s)
		}
	})
}
