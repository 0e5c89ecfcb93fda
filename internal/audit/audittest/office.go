package audittest

import (
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/audit"
	"github.com/licet/licet/internal/audit/auditdir"
)

// OfficeSeats is how many programs hold a seat in an office. They fill its pool.
const OfficeSeats = 8

// Office generates an audit trail for tests of compaction, which may drop renewals and denials, but no other entries.
// It simulates programs that renew their seats, and a script that is denied a seat each second.
type Office struct {
	*History
	// Leases has the ids of the active leases, the oldest first.
	Leases []uint64
	// Holders has the secret with which each lease is renewed and checked in.
	Holders map[uint64][]byte
	// people counts the people who have arrived, so that each gets a new name.
	people int
	// Entries has all audit entries before compaction. Entry number n is at index n-1.
	Entries []*trail.Write
	// Renewals and Denials are sets of entry numbers.
	Renewals map[uint64]bool
	Denials  map[uint64]bool
}

// NewOffice returns an office with a full pool. rules is the revision of the state machine's rules to use.
func NewOffice(t testing.TB, rules uint32) *Office {
	t.Helper()
	key := ClusterKey.Public().(ed25519.PublicKey)
	o := &Office{
		History: &History{t: t, State: fsm.New(), NowMs: time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC).UnixMilli()},
		Holders: map[uint64][]byte{}, Renewals: map[uint64]bool{}, Denials: map[uint64]bool{},
	}
	document, err := (&signed.Contract{
		ID: "acme", Revision: 1, Customer: "ACME", Email: "licenses@acme.example",
		Start: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), Expiry: time.Date(2090, 1, 1, 0, 0, 0, 0, time.UTC),
		Products: map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: OfficeSeats}},
	}).Sign(ClusterKey)
	if err != nil {
		t.Fatal(err)
	}
	pool := &fsmpb.Pool{
		Name:       "design",
		Contract:   "acme",
		Size:       OfficeSeats,
		QueueLimit: 4,
		Products:   []*fsmpb.PoolProduct{{Name: "cad"}},
		TtlMin:     3600,
		TtlMax:     3600,
		TtlDefault: 3600,
		OfferTtl:   60,
		TicketTtl:  3600,
	}
	o.MustApply(&fsmpb.Body{
		Kind: &fsmpb.Body_Initialise{
			Initialise: &fsmpb.Initialise{ClusterId: "c", VendorKeys: [][]byte{key}, SigningKey: key, Rules: rules},
		},
	})
	o.MustApply(&fsmpb.Body{Kind: &fsmpb.Body_PutContract{PutContract: &fsmpb.PutContract{Document: document}}})
	o.MustApply(&fsmpb.Body{Kind: &fsmpb.Body_PutPool{PutPool: &fsmpb.PutPool{Pool: pool, Create: true}}})
	o.MustApply(
		&fsmpb.Body{Kind: &fsmpb.Body_ActivatePool{ActivatePool: &fsmpb.ActivatePool{Pool: "design", Active: true}}},
	)
	for range OfficeSeats {
		o.Arrive()
	}
	return o
}

// Request applies one command, always as the same actor, and returns the number of its entry and its outcome.
func (o *Office) Request(after time.Duration, body *fsmpb.Body) (uint64, *fsmpb.Outcome) {
	o.t.Helper()
	// Apply takes the next request id, and uses it to pick one of three actors in turn. Skip the other two actors.
	o.lastRequestID += 2
	o.Apply(after, body)
	const maxNewEntries = 10
	entries := o.State.View().WritesAfter(uint64(len(o.Entries)), maxNewEntries)
	o.Entries = append(o.Entries, entries...)
	outcome, err := entries[0].DecodeOutcome()
	if err != nil {
		o.t.Fatal(err)
	}
	return entries[0].Seq, outcome
}

// MustApply is like Request, but fails the test on a denial.
func (o *Office) MustApply(body *fsmpb.Body) (uint64, *fsmpb.Outcome) {
	o.t.Helper()
	seq, outcome := o.Request(0, body)
	if outcome.Refusal != nil {
		o.t.Fatalf("the command was denied: %s", refusals.Detail(outcome.Refusal))
	}
	return seq, outcome
}

// CheckoutCommand returns a request for one seat.
func (o *Office) CheckoutCommand(user string) *fsmpb.Body {
	holder := sha256.Sum256(fmt.Append(nil, o.lastRequestID))
	return &fsmpb.Body{
		Kind: &fsmpb.Body_Checkout{
			Checkout: &fsmpb.Checkout{
				Pool: "design", Product: "cad", User: user, Client: "pc-" + user, Count: 1,
				Holder: holder[:leases.HandleHashSize],
			},
		},
	}
}

// CheckOut checks out a seat for a user.
func (o *Office) CheckOut(user string) {
	body := o.CheckoutCommand(user)
	_, outcome := o.MustApply(body)
	lease := outcome.GetLease().GetLease().GetId()
	o.Leases = append(o.Leases, lease)
	o.Holders[lease] = body.GetCheckout().Holder
}

// Arrive checks out a seat for a new person.
func (o *Office) Arrive() {
	o.people++
	o.CheckOut(fmt.Sprint("person-", o.people))
}

// Leave checks in the oldest lease.
func (o *Office) Leave() {
	o.MustApply(
		&fsmpb.Body{
			Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: o.Leases[0], Holder: o.Holders[o.Leases[0]]}},
		},
	)
	o.Leases = o.Leases[1:]
}

// RenewCommand returns a renewal of lease i, modulo the number of leases.
func (o *Office) RenewCommand(i int) *fsmpb.Body {
	lease := o.Leases[i%len(o.Leases)]
	return &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: lease, Holder: o.Holders[lease]}}}
}

// AddDenial makes the script request a seat from the full pool.
func (o *Office) AddDenial(after time.Duration) {
	seq, outcome := o.Request(after, o.CheckoutCommand("script"))
	o.Denials[seq] = outcome.Refusal != nil
}

// Work simulates some seconds. Each has a denial and a renewal, and each minute a seat changes hands.
func (o *Office) Work(seconds int) *fsm.View {
	o.t.Helper()
	for i := range seconds {
		o.AddDenial(time.Second)
		seq, _ := o.MustApply(o.RenewCommand(i))
		o.Renewals[seq] = true
		if i%60 == 59 {
			o.Leave()
			o.Arrive()
		}
	}
	return o.State.View()
}

// WriteAndRotate writes all entries so far, and one more into a new file.
func (o *Office) WriteAndRotate(options auditdir.Options) {
	o.t.Helper()
	w := OpenWriter(o.t, options)
	_, err := w.Append(o.State.View())
	err = errors.Join(err, w.Rotate())
	o.MustApply(ExpireCommand()) // the entry for the new file
	_, appendErr := w.Append(o.State.View())
	if err := errors.Join(err, appendErr, w.Close()); err != nil {
		o.t.Fatal(err)
	}
}

// PackAll writes and compacts (packs) all entries so far.
func (o *Office) PackAll(options auditdir.Options) {
	o.t.Helper()
	o.WriteAndRotate(options)
	packer := &audit.Packer{Options: options}
	anHourLaterMs := o.NowMs + time.Hour.Milliseconds()
	if err := packer.Pack(anHourLaterMs, o.t.Context().Err); err != nil {
		o.t.Fatal(err)
	}
}

// WantAllDecisions checks that a trail omits only renewals and denials. It returns how many of each were kept, and how
// many occurrences the kept denials stand for.
func (o *Office) WantAllDecisions(path string) (renewals, denials int, occurrences uint64) {
	o.t.Helper()
	// A kept entry also covers the dropped entries just before it. For example, if 5 and 6 were dropped, entry 7 has
	// FirstSeq 5. next is the first number that no entry has covered yet.
	next := uint64(1)
	entries, err := auditdir.ReadEntries(path, 0, len(o.Entries)) // err is reported below, with the position
	for _, entry := range entries {
		if entry.FirstSeq() != next || entry.Chain != o.Entries[entry.Seq-1].Chain {
			o.t.Fatalf("entry %d starts at %d, want %d and the original chain", entry.Seq, entry.FirstSeq(), next)
		}
		o.wantOnlyRenewalsAndDenials(next, entry.Seq)
		next = entry.Seq + 1
		if o.Renewals[entry.Seq] {
			renewals++
		} else if o.Denials[entry.Seq] {
			denials++
			occurrences += entry.Occurrences()
		}
	}
	if err != nil || next != uint64(len(o.Entries))+1 {
		o.t.Fatalf("the rows end before row %d of %d: %v", next, len(o.Entries), err)
	}
	return renewals, denials, occurrences
}

// wantOnlyRenewalsAndDenials checks that compaction was allowed to drop the entries from first to end, exclusive.
func (o *Office) wantOnlyRenewalsAndDenials(first, end uint64) {
	o.t.Helper()
	for seq := first; seq < end; seq++ {
		if !o.Renewals[seq] && !o.Denials[seq] {
			o.t.Fatalf("row %d is folded: %s", seq, o.Entries[seq-1].KindName())
		}
	}
}
