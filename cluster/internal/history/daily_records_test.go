package history

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/report"
	"github.com/licet/licet/internal/report/core"
)

// R4: a node stores the seat hours of whole days, and forgetting a person reaches them.
func TestSheetsAreKeptAndErased(t *testing.T) {
	k, w, _ := idleKeeper(t)
	key := ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, ed25519.SeedSize))
	public, holder := key.Public().(ed25519.PublicKey), make([]byte, leases.HandleHashSize)
	k.signingKey = func(*fsm.View) ed25519.PrivateKey { return key }
	go k.run()
	defer k.Close()
	node := Node{Log: hclog.NewNullLogger(), View: w.state.View, EraseRaftDataBefore: func(uint64) error { return nil }}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	do := func(body *fsmpb.Body) {
		t.Helper()
		w.index++
		c, err := fsm.NewCommand("tester", fmt.Sprint(w.index), body)
		must(err)
		data, err := fsm.EncodeEntry(&fsmpb.Entry{Term: 1, WallMs: w.now.UnixMilli(), Commands: []*fsmpb.Command{c}})
		must(err)
		outcomes, err := w.state.Apply(w.index, 1, data)
		must(err)
		if outcomes[0].Refusal != nil {
			t.Fatalf("the command was rejected: %v", outcomes[0].Refusal)
		}
		v := w.state.View()
		last, _, _ := v.Chain()
		must(k.Submit(v))
		must(k.awaitWritten(t.Context(), last))
		must(k.eraseFromDisk(t.Context(), node, v, t.Context().Err))
		must(k.saveDailyRecords(node, v, t.Context().Err))
	}
	document, err := (&signed.Contract{
		ID: "acme", Revision: 1, Customer: "Acme", Email: "it@example.com", Start: w.now.UTC().AddDate(0, -1, 0),
		Expiry:   w.now.UTC().AddDate(1, 0, 0),
		Products: map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 1}},
	}).Sign(key)
	must(err)
	do(&fsmpb.Body{
		Kind: &fsmpb.Body_Initialise{
			Initialise: &fsmpb.Initialise{
				ClusterId: "c", VendorKeys: [][]byte{public}, SigningKey: public, Rules: rules.Newest,
			},
		},
	})
	do(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
	do(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Create: true, Pool: &fsmpb.Pool{
		Name: "design", Contract: "acme", Size: 1, TtlMax: base.MaxTTL, TtlDefault: base.MaxTTL,
		Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	}}}})
	do(&fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: "design", Active: true}}})
	do(&fsmpb.Body{
		Kind: &fsmpb.Body_Checkout{
			Checkout: &fsmpb.Checkout{Pool: "design", Product: "cad", User: "quist", Client: "host", Holder: holder},
		},
	})
	date := w.now.UTC().AddDate(0, 0, 1).Truncate(24 * time.Hour)
	w.now = w.now.AddDate(0, 0, 2)
	do(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: 1, Holder: holder}}})

	payer := func() string {
		t.Helper()
		noYield := func(int) error { return nil }
		a, err := report.Source{Path: k.dir, LastSeq: k.LastWrittenEntry(), Now: w.now, OnProgress: noYield}.
			Answer(
				report.Question{
					Kind:    "seat-hours",
					GroupBy: "user",
					Span:    core.Span{From: date, To: date.AddDate(0, 0, 1)},
				},
			)
		must(err)
		if a.Rows != 0 || len(a.Charges) != 1 || a.Charges[0].SeatHours != 24 {
			t.Fatalf("the sheet should give the whole answer: %+v", a)
		}
		return a.Charges[0].Payer
	}
	if got := payer(); got != "quist" {
		t.Errorf("the seat hours are charged to %q, want quist", got)
	}
	do(
		&fsmpb.Body{
			Kind: &fsmpb.Body_ForgetPerson{
				ForgetPerson: &fsmpb.ForgetPerson{Marks: trail.NameMarks([]string{"quist"})},
			},
		},
	)
	// Expiry carries the erasure out.
	do(&fsmpb.Body{Kind: &fsmpb.Body_Expire{Expire: &fsmpb.Expire{}}})
	if got := payer(); !strings.HasSuffix(got, ".invalid") {
		t.Errorf("after the erasure the seat hours are charged to %q, want a pseudonym", got)
	}
	if files, err := os.ReadDir(filepath.Join(k.dir, "seat-hours")); len(files) != 1 {
		t.Errorf("seat-hours contains %v, %v; want 1 file", files, err)
	}
}
