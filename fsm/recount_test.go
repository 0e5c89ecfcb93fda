package fsm_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/leases"
	"github.com/licet/licet/fsm/pools"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// goldenCounts covers a limit that revision 4 sets on a pool with two contracts while Ann has seats.
// She gets a third seat beyond it, and is refused one after the Recount. The entries are part of
// goldenLog; never change them.
func goldenCounts(t TB) []goldenEntry {
	contract := func(id string) *fsmpb.Body {
		c := NewContract(id, 1, nil)
		c.Expiry, c.Products = Epoch.AddDate(20, 0, 0), map[string]signed.Product{"cad": {
			Model: signed.Floating, Quantity: 3,
		}}
		return ContractBody(MustSign(t, c, NewKey(43)))
	}
	pool := &fsmpb.Pool{
		Name: "both", Contract: "south:spring", MoreContracts: []string{"south:autumn"}, Size: 6,
		Products: []*fsmpb.PoolProduct{{Name: "cad"}},
	}
	limited := store.Clone(pool)
	limited.Limits = limitEach(2)
	return []goldenEntry{
		{"put_contract", 0, contract("spring")},
		{"put_contract", 0, contract("autumn")},
		{"put_pool", 0, PoolBody(pool, true)},
		{"activate_pool", 0, ActivatePoolBody("both", true)},
		{"checkout", 0, BriefCheckout("ann", 2)},
		{"put_pool", 0, PoolBody(limited, false)},
		{"checkout", 0, BriefCheckout("ann", 1)},
		{"recount", 0, RecountBody("tallies")},
		{"checkout", 0, BriefCheckout("ann", 1)},
	}
}

func limitEach(count uint64) []*fsmpb.Limit {
	return []*fsmpb.Limit{{Name: "each", Seats: count, Each: pools.EachPerson}}
}

// D6: the golden log has right counts after every entry, except for those that revision 4 miscounted.
// Whatever else goes missing from its counts and indexes is found, and a Recount brings it back.
func TestEveryDifferenceIsFound(t *testing.T) {
	if testing.Short() {
		t.Skip("long: it damages every count and index")
	}
	t.Parallel()
	s, now, log := fsm.New(), Epoch, goldenLog(t)
	recount := slices.IndexFunc(log, func(g goldenEntry) bool { return g.kind == "recount" })
	found := map[string]bool{}
	for n, g := range log {
		now = now.Add(g.after)
		outcomes, err := s.Apply(uint64(n+1), 1, MustEntry(t, 1, now, g.command(t, n)))
		if err != nil {
			t.Fatal(err)
		}
		if n == recount-2 || n == recount-1 {
			Equal(t, "what revision 4 leaves wrong", []any{
				Miscounted(t, s), outcomes[0].Refusal.GetCode(),
			}, []any{[]string{"tallies"}, ""})
			continue
		}
		CheckDerived(t, s)
		s.EachDerived(func(name string, _ store.Derived) {
			if broken := s.View().Fork(); !found[name] && loseDerived(broken, name) {
				Equal(t, "what is wrong", Miscounted(t, broken), []string{name})
				broken.RecountAll(new(fsmpb.Outcome))
				CheckDerived(t, broken)
				found[name] = true
			}
		})
	}
	if len(found) < 40 {
		t.Errorf("the golden log fills only %v", found)
	}
	Equal(t, "a wrong total is found too", found["limitCount"], true)
}

// loseDerived empties a derived collection, and reports whether it had entries.
func loseDerived(s *fsm.State, name string) (had bool) {
	s.EachDerived(func(other string, data store.Derived) {
		if other == name {
			before := data.Entries()
			data.Clear()
			had = !reflect.DeepEqual(before, data.Entries())
		}
	})
	return had
}

// D6: a new field of the state is a table that snapshots hold, or is compared with what the rows give.
func TestEveryFieldIsStoredOrChecked(t *testing.T) {
	t.Parallel()
	known := strings.Fields("lastIndex lastTerm now meta counters checksum recountIndex onlyCustomer hidesSales")
	fsm.New().Declare(func(x store.Named) { known = append(known, x.Name) })
	var visit func(reflect.Type)
	visit = func(of reflect.Type) {
		for field := range of.Fields() {
			switch {
			case field.Type.Kind() == reflect.Pointer && field.Type.Elem().Name() == "Tables", field.Name == "_":
			case field.Anonymous, field.Type.Name() == "Tables":
				visit(field.Type)
			case !slices.Contains(known, strings.ToLower(field.Name[:1])+field.Name[1:]):
				t.Errorf("%s.%s is never created, copied or checked: list it in Declare", of, field.Name)
			}
		}
	}
	visit(reflect.TypeFor[fsm.Tables]())
}

// A snapshot with a kind of record that no table takes would stop the node that loads it.
func TestEveryKindOfRecordHasOneTable(t *testing.T) {
	t.Parallel()
	got := []store.RecordKind{base.MetaKind, base.CountersKind}
	for _, table := range fsm.New().Stored() {
		got = append(got, table.Kind())
	}

	var want []store.RecordKind
	fields := new(fsmpb.Record).ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		want = append(want, fields.Get(i).Number())
	}
	Equal(t, "the kinds", slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want)))
}

// W3: a limit counts the seats that are out already, whichever way the pool counts its own.
func TestLimitOnABusyPool(t *testing.T) {
	for name, change := range map[string]func(*signed.Contract){
		"purchases":   Unchanged,
		"shared seat": func(c *signed.Contract) { c.Terms["cad"] = signed.Terms{Seat: signed.SeatMachine, Sessions: 1} },
		"units":       func(c *signed.Contract) { c.Terms["cad"] = signed.Terms{Uses: "units", Cost: 1} },
	} {
		t.Run(name, func(t *testing.T) {
			m := TwoPurchases(t, change)
			first := m.Must(BriefCheckout("ann", 2)).GetLease().Lease.Id
			m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Limits = limitEach(2) }))
			Equal(t, "what Ann has",
				refusals.Fact(m.MustFail(refusals.LimitReached, BriefCheckout("ann", 1)), "used").GetNumber(), 2)
			m.Must(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: first, Holder: Holder(1)}}})
			m.Must(BriefCheckout("ann", 2))
		})
	}
}

// D6: a ticket that waited only for a wrong count gets its offer with the Recount.
func TestRecountServesTheQueue(t *testing.T) {
	m := TwoPurchases(t, Unchanged)
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.Limits = limitEach(2) }))
	m.SetRules(rules.Revision4)
	ghost := &leases.Lease{PoolID: m.State.PoolDefinition("both").ID, User: "ann", Held: pools.SeatCount{Count: 2}}
	m.Queue().TallyLease(store.Add, ghost)
	ask := BriefCheckout("ann", 1)
	ask.GetCheckout().Queue = true
	if o := m.State.Step(MustCommand(t, "waits", ask), ask); o.GetTicket() == nil {
		t.Fatalf("Ann does not wait: %v", o)
	}
	o := m.Must(RecountBody("tallies"))
	m.WantOffered(1, true)
	Equal(t, "what the row tells", []any{
		len(o.SeatChanges), o.Rules, m.State.View().CountedAt(),
	}, []any{1, uint32(rules.Revision5), o.Index})
}

// S4, D6: a deleted pool goes once its last withdrawn lease has, whatever ends that lease.
func TestDeletedPoolOutlivesNoLease(t *testing.T) {
	m := TwoPurchases(t, Unchanged)
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.RideOut = 3600 }))
	lease := m.MustVia(AtLyon, BriefCheckout("ann", 1)).GetLease().Lease.Id
	m.Must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "both", Force: true}}})
	m.Seats().DropAllHomeNodes() // as a restored backup does
	m.Must(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: lease}}})
	m.Expire()
	Equal(t, "the pools", m.State.PoolTable().Len(), 0)
}

// S4, D6: an ended pool has no work left once its last lease is withdrawn.
func TestEndedPoolWithOnlyWithdrawnLeases(t *testing.T) {
	m := TwoPurchases(t, Unchanged)
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.RideOut = 3600 }))
	lease := m.MustVia(AtLyon, BriefCheckout("ann", 1)).GetLease().Lease.Id
	m.Now = m.Now.Add(time.Second)
	m.Must(m.Redefine(func(p *fsmpb.Pool) { p.ValidUntilMs = m.Now.UnixMilli() }))
	Equal(t, "a pool has work left", m.State.NextPoolToDrain() != nil, true)
	m.Must(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: lease}}})
	Equal(t, "a pool has work left afterwards", m.State.NextPoolToDrain() != nil, false)
}

// D6, E1: a state that is large enough to compress its audit rows and shrink its trees still agrees with its rows and
// its snapshot, and answers a retry.
func TestLargeStateAgreesWithItsRows(t *testing.T) {
	r := NewReplica(t)
	c := NewContract("acme", 1, nil)
	c.Products = map[string]signed.Product{"a": {Model: signed.Floating, Quantity: signed.MaxQuantity}}
	r.Must(ContractBody(MustSign(t, c, VendorKey)))
	products := []*fsmpb.PoolProduct{{Name: "a", MaxCheckoutDays: 1}}
	r.Must(PoolBody(&fsmpb.Pool{Name: "pool", Contract: "acme", Size: signed.MaxQuantity, Products: products}, true))
	r.Must(ActivatePoolBody("pool", true))
	s := r.State
	apply := func(entry int) []*fsmpb.Outcome {
		checkout := func(i int) *fsmpb.Body {
			return CheckoutBody(&fsmpb.Checkout{
				Pool: "pool", Product: "a", User: newUser(i), Client: "host", Holder: benchHolder(i),
				BorrowDays: uint32(i % 2),
			})
		}
		outcomes, err := s.Apply(s.LastIndex+1, 1, hotEntry(t, checkout, entry, 100))
		if err != nil {
			t.Fatal(err)
		}
		s.View()
		return outcomes
	}

	for entry := range 45 {
		apply(entry)
	}
	retry := apply(1)[0]
	Equal(t, "a retry is repeated", retry.Repeated, true)
	Equal(t, "its lease", retry.GetLease().GetLease().GetId(), 101)
	Equal(t, "leases", s.LeaseCount(), 4500)
	CheckDerived(t, s)
	CheckRestored(t, s)
}
