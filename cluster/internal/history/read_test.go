package history

import (
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit/auditdir"
)

func (w *writer) ask(after time.Duration, id string, body *fsmpb.Body) *fsm.View {
	w.t.Helper()
	w.now, w.index = w.now.Add(after), w.index+1
	c, err := fsm.NewCommand("operator", id, body)
	data, again := fsm.EncodeEntry(&fsmpb.Entry{Term: 1, WallMs: w.now.UnixMilli(), Commands: []*fsmpb.Command{c}})
	if err = errors.Join(err, again); err == nil {
		_, err = w.state.Apply(w.index, 1, data)
	}
	if err != nil {
		w.t.Fatal(err)
	}
	return w.state.View()
}

// The oldest row of the state lies within a run that the files have folded.
func TestRowsWhereFoldedFilesMeetTheState(t *testing.T) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	public := key.Public().(ed25519.PublicKey)
	k, err := Start(auditdir.Options{Dir: t.TempDir(), Node: "lyon", MaxFileBytes: 1 << 20, MaxTotalBytes: 1 << 30},
		hclog.NewNullLogger(), func(err error) { t.Error(err) }, func(end Checkpoint) (string, error) {
			return (&signed.Checkpoint{
				Cluster: "c", Node: "lyon", Issued: time.Unix(1e9, 0).UTC(), Index: end.Index, Row: end.Entry,
				Chain: hex.EncodeToString(end.Chain[:]), Kept: hex.EncodeToString(end.KeptEntriesHash),
			}).Sign(key)
		})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = k.Close() }()
	w := &writer{t: t, state: fsm.New(), now: time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)}
	v := w.ask(0, "found", &fsmpb.Body{
		Kind: &fsmpb.Body_Initialise{
			Initialise: &fsmpb.Initialise{
				ClusterId: "c", VendorKeys: [][]byte{public}, SigningKey: public, Rules: rules.Newest,
			},
		},
	})
	for _, id := range "abcdefghij" {
		v = w.ask(
			time.Minute,
			string(id),
			&fsmpb.Body{Kind: &fsmpb.Body_RemoveInstance{RemoveInstance: &fsmpb.RemoveInstance{Serial: 7}}},
		)
	}
	if err := errors.Join(k.Submit(v), k.rotateAfter(t.Context(), 11)); err != nil {
		t.Fatal(err)
	}
	for v.OldestWrite() < 6 {
		v = w.entry(time.Minute, 1)
	}
	laterMs := w.now.Add(time.Hour).UnixMilli()
	if err := errors.Join(k.Submit(v), k.AwaitSync(v),
		k.maintenance.packer.Pack(laterMs, t.Context().Err)); err != nil {
		t.Fatal(err)
	}
	rows, err := k.Entries(t.Context(), v, 0, 4)
	if err != nil || len(rows) != 4 {
		t.Fatalf("Entries returned %v, %v; want 4 entries", rows, err)
	}
	if x := rows[2]; x.Seq != 6 || x.FirstSeq() != 3 || trail.NextChain(x.Fold.PreviousChain, x.Proto()) != x.Chain ||
		rows[3].FirstSeq() != 7 {
		t.Errorf("third entry is %+v, want entries 3 to 6 folded with a valid chain, and 7 next", x)
	}
	if v.WritesAfter(0, 1)[0].Fold != nil {
		t.Error("the row of the state was changed")
	}
}
