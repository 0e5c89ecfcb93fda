package audit_test

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
)

// running is how many programs hold a seat in an office. They fill its pool.
const running = 8

// office is a history of programs that renew their seats, and of a script that is refused each
// second. It notes what it has asked for, so that tests need not trust the code that folds.
type office struct {
	*history
	leases   []uint64
	holders  map[uint64][]byte
	people   int
	rows     []*trail.Write
	renewals map[uint64]bool
	refusals map[uint64]bool
}

func newOffice(t testing.TB, rules uint32) *office {
	t.Helper()
	key := clusterKey.Public().(ed25519.PublicKey)
	o := &office{
		history: &history{t: t, state: fsm.New(), now: time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC).UnixMilli()},
		holders: map[uint64][]byte{}, renewals: map[uint64]bool{}, refusals: map[uint64]bool{},
	}
	document, err := (&signed.Contract{
		ID: "acme", Revision: 1, Customer: "ACME", Email: "licenses@acme.example",
		Start: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), Expiry: time.Date(2090, 1, 1, 0, 0, 0, 0, time.UTC),
		Products: map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: running}},
	}).Sign(clusterKey)
	if err != nil {
		t.Fatal(err)
	}
	pool := &fsmpb.Pool{
		Name: "design", Contract: "acme", Size: running, QueueLimit: 4, Products: []*fsmpb.PoolProduct{{Name: "cad"}},
		TtlMin: 3600, TtlMax: 3600, TtlDefault: 3600, OfferTtl: 60, TicketTtl: 3600,
	}
	o.must(&fsmpb.Body{
		Kind: &fsmpb.Body_Initialise{
			Initialise: &fsmpb.Initialise{ClusterId: "c", VendorKeys: [][]byte{key}, SigningKey: key, Rules: rules},
		},
	})
	o.must(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
	o.must(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: pool, Create: true}}})
	o.must(&fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: "design", Active: true}}})
	for range running {
		o.arrive()
	}
	return o
}

// ask applies one request of the same actor, and returns the number of its row and its outcome.
func (o *office) ask(after time.Duration, body *fsmpb.Body) (uint64, *fsmpb.Outcome) {
	o.t.Helper()
	o.ids += 2 // entry changes the actor with each id, and comes round after three
	o.entry(after, body)
	rows := o.state.View().WritesAfter(uint64(len(o.rows)), 10)
	o.rows = append(o.rows, rows...)
	outcome, err := rows[0].DecodeOutcome()
	if err != nil {
		o.t.Fatal(err)
	}
	return rows[0].Seq, outcome
}

func (o *office) must(body *fsmpb.Body) (uint64, *fsmpb.Outcome) {
	o.t.Helper()
	row, outcome := o.ask(0, body)
	if outcome.Refusal != nil {
		o.t.Fatalf("the command was denied: %s", refusals.Detail(outcome.Refusal))
	}
	return row, outcome
}

func (o *office) checkout(user string) *fsmpb.Body {
	holder := sha256.Sum256(fmt.Append(nil, o.ids))
	return &fsmpb.Body{
		Kind: &fsmpb.Body_Checkout{
			Checkout: &fsmpb.Checkout{
				Pool: "design", Product: "cad", User: user, Client: "pc-" + user, Count: 1,
				Holder: holder[:seats.HolderSize],
			},
		},
	}
}

func (o *office) take(user string) {
	body := o.checkout(user)
	_, outcome := o.must(body)
	lease := outcome.GetLease().GetLease().GetId()
	o.leases, o.holders[lease] = append(o.leases, lease), body.GetCheckout().Holder
}

func (o *office) arrive() {
	o.people++
	o.take(fmt.Sprint("person-", o.people))
}

func (o *office) leave() {
	o.must(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: o.leases[0], Holder: o.holders[o.leases[0]]}}})
	o.leases = o.leases[1:]
}

func (o *office) renewal(i int) *fsmpb.Body {
	lease := o.leases[i%len(o.leases)]
	return &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: lease, Holder: o.holders[lease]}}}
}

func (o *office) refuse(after time.Duration) {
	row, outcome := o.ask(after, o.checkout("script"))
	o.refusals[row] = outcome.Refusal != nil
}

// work lets seconds pass. Each has a refusal and a renewal, and each minute a seat changes hands.
func (o *office) work(seconds int) *fsm.View {
	o.t.Helper()
	for i := range seconds {
		o.refuse(time.Second)
		row, _ := o.must(o.renewal(i))
		o.renewals[row] = true
		if i%60 == 59 {
			o.leave()
			o.arrive()
		}
	}
	return o.state.View()
}

func sealBy(key ed25519.PrivateKey) audit.Seal {
	return func(row, index uint64, chain, kept audit.Hash) (string, error) {
		return (&signed.Checkpoint{
			Cluster: "c", Node: "lyon", Issued: time.Unix(1e9, 0).UTC(), Index: index, Row: row,
			Chain: hex.EncodeToString(chain[:]), Kept: hex.EncodeToString(kept[:]),
		}).Sign(key)
	}
}

func packing(t testing.TB, fileBytes int64) audit.Options {
	t.Helper()
	return audit.Options{Dir: t.TempDir(), Node: "lyon", FileBytes: fileBytes, TotalBytes: 1 << 30, Seal: sealBy(clusterKey)}
}

// closeAll writes the office's rows, and one more into a new file.
func (o *office) closeAll(options audit.Options) {
	o.t.Helper()
	w := open(o.t, options)
	_, err := w.Append(o.state.View())
	err = errors.Join(err, w.Rotate())
	o.must(expire())
	_, again := w.Append(o.state.View())
	if err := errors.Join(err, again, w.Close()); err != nil {
		o.t.Fatal(err)
	}
}

// packAll packs all rows so far.
func (o *office) packAll(options audit.Options) {
	o.t.Helper()
	o.closeAll(options)
	if err := (&audit.Packer{Options: options}).Pack(o.now+time.Hour.Milliseconds(), o.t.Context().Err); err != nil {
		o.t.Fatal(err)
	}
}

// holdsAllDecisions checks that a path accounts for each row, and has all but renewals and repeats.
// It returns how many of those two it has.
func (o *office) holdsAllDecisions(path string) (renewals, refusals int, times uint64) {
	o.t.Helper()
	next := uint64(1)
	rows, err := audit.Rows(path, 0, len(o.rows))
	for _, w := range rows {
		if w.FirstSeq() != next || w.Chain != o.rows[w.Seq-1].Chain {
			o.t.Fatalf("row %d accounts for those from %d on, not from %d, or is another", w.Seq, w.FirstSeq(), next)
		}
		for ; next < w.Seq; next++ {
			if !o.renewals[next] && !o.refusals[next] {
				o.t.Fatalf("row %d is folded: %s", next, o.rows[next-1].KindName())
			}
		}
		next++
		if o.renewals[w.Seq] {
			renewals++
		} else if o.refusals[w.Seq] {
			refusals, times = refusals+1, times+w.Occurrences()
		}
	}
	if err != nil || next != uint64(len(o.rows))+1 {
		o.t.Fatalf("the rows end before row %d of %d: %v", next, len(o.rows), err)
	}
	return renewals, refusals, times
}

func packs(t testing.TB, dir string) []string {
	t.Helper()
	list, err := filepath.Glob(filepath.Join(dir, "*.pack"))
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func verified(t testing.TB, a *audit.Anchors, paths ...string) *audit.Sum {
	t.Helper()
	sum, err := audit.Verify(paths, a)
	if err != nil {
		t.Fatal(err)
	}
	return sum
}

func whole(t testing.TB, paths ...string) *audit.Report {
	t.Helper()
	sum := verified(t, anchors(), paths...)
	if sum.Damaged() || sum.Incomplete() {
		t.Fatalf("verification: got %+v, %+v; want no damage or gap", sum, sum.Reports[0])
	}
	return sum.Reports[0]
}
