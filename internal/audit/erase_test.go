package audit_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/audittest"
	"github.com/licet/licet/internal/audit/verify"
)

// R3, R4: the chain holds across a cut and over erased rows, and only the cluster's key can make either.
func TestErase(t *testing.T) {
	key, stranger := ed25519.NewKeyFromSeed(make([]byte, 32)), ed25519.NewKeyFromSeed(bytes.Repeat([]byte{7}, 32))
	keys := []ed25519.PublicKey{key.Public().(ed25519.PublicKey)}
	for name, x := range map[string]struct{ cuts, seals ed25519.PrivateKey }{
		"genuine": {key, key}, "cut": {stranger, key}, "seal": {key, stranger},
	} {
		h, dir := audittest.NewHistory(t), t.TempDir()
		last, _, _ := h.AddDenials(50).Chain()
		from := h.NowMs + 1
		h.Apply(time.Second, &fsmpb.Body{Kind: &fsmpb.Body_Checkout{Checkout: &fsmpb.Checkout{User: "quist"}}})
		w := audittest.OpenWriter(t, audittest.SmallFileOptions(dir))
		_, err := w.Append(h.AddDenials(50))
		if err := errors.Join(err, w.Rotate(), w.Close()); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if _, err := audit.Erase(dir, audit.Erasure{
				DeleteBeforeMs: from,
				NameEraser:     trail.EraserOf([]string{"quist"}, nil),
				SigningKey:     x.seals,
				TrustedKeys:    keys,
				Yield:          t.Context().Err,
				SignDeletion: func(w *trail.Write) (string, error) {
					return (&signed.Checkpoint{
						Cluster: "c", Node: "lyon", Issued: time.Unix(1e9, 0).UTC(), Index: w.Index, Row: w.Seq,
						Chain: hex.EncodeToString(w.Chain[:]), Cut: true,
					}).Sign(x.cuts)
				},
			}); err != nil {
				t.Fatal(err)
			}
		}
		audittest.WriteView(t, audittest.SmallFileOptions(dir), h.AddDenials(1))
		sum, err := verify.All([]string{dir}, &verify.TrustAnchors{Keys: keys})
		if err != nil {
			t.Fatal(err)
		}
		r := sum.Reports[0]
		if sum.Damaged() == (name == "genuine") || r.LastExpiredSeq != last || r.FirstSeq != last+1 ||
			r.StoredEntries != 52 || r.ErasedEntries != 1 {
			t.Errorf("%s: got %+v; want a cut at %d, 52 entries, one erased, and damage unless genuine", name, r, last)
		}
		if err := os.Remove(filepath.Join(dir, "cut")); err != nil {
			t.Fatal(err)
		}
		if r, err := verify.Check(dir, nil); err != nil || len(r.Faults) == 0 {
			t.Errorf("rows are gone without a checkpoint: %+v, %v", r, err)
		}
	}
}
