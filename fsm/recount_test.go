package fsm

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/fsm/store"
)

// goldenCounts covers a limit that revision 4 sets on a pool with two contracts while Ann has seats.
// She gets a third seat beyond it, and is refused one after the Recount. The entries are part of
// goldenLog; never change them.
func goldenCounts(t tb) []goldenEntry {
	contract := func(id string) *fsmpb.Body {
		c := testContract(id, 1, nil)
		c.Expiry, c.Products = testEpoch.AddDate(20, 0, 0), map[string]signed.Product{"cad": {Model: signed.Floating, Quantity: 3}}
		return contractBody(mustSign(t, c, testKey(43)))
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
		{"put_pool", 0, poolBody(pool, true)},
		{"activate_pool", 0, activatePoolBody("both", true)},
		{"checkout", 0, briefly("ann", 2)},
		{"put_pool", 0, poolBody(limited, false)},
		{"checkout", 0, briefly("ann", 1)},
		{"recount", 0, recountBody("tallies")},
		{"checkout", 0, briefly("ann", 1)},
	}
}

func limitEach(count uint64) []*fsmpb.Limit {
	return []*fsmpb.Limit{{Name: "each", Seats: count, Each: seats.EachPerson}}
}

func recountBody(wrong ...string) *fsmpb.Body {
	return &fsmpb.Body{Kind: &fsmpb.Body_Recount{Recount: &fsmpb.Recount{Node: "lyon", Wrong: wrong}}}
}

func miscounted(t tb, s *State) []string {
	t.Helper()
	wrong, err := s.View().Miscounted(nil)
	if err != nil {
		t.Fatal(err)
	}
	return wrong
}

// follow sets the revision of the rules, also to an earlier one.
func (r *replica) follow(rules uint32) {
	m := store.Edit(r.s.Meta)
	m.Rules = rules
	r.s.SetMetaAndRules(m)
}

// D6: the golden log has right counts after every entry, except for those that revision 4 miscounted.
// Whatever else goes missing from its counts and indexes is found, and a Recount brings it back.
func TestEveryDifferenceIsFound(t *testing.T) {
	t.Parallel()
	s, now, log := New(), testEpoch, goldenLog(t)
	recount := slices.IndexFunc(log, func(g goldenEntry) bool { return g.kind == "recount" })
	found := map[string]bool{}
	for n, g := range log {
		now = now.Add(g.after)
		outcomes, err := s.Apply(uint64(n+1), 1, mustEntry(t, 1, now, g.command(t, n)))
		if err != nil {
			t.Fatal(err)
		}
		if n == recount-2 || n == recount-1 {
			equal(t, "what revision 4 leaves wrong", []any{miscounted(t, s), outcomes[0].Refusal.GetCode()}, []any{[]string{"tallies"}, ""})
			continue
		}
		checkDerived(t, s)
		s.eachDerived(func(name string, _ store.Derived) {
			if broken := s.View().Fork(); !found[name] && broken.lose(name) {
				equal(t, "what is wrong", miscounted(t, broken), []string{name})
				broken.recountAll(new(fsmpb.Outcome))
				checkDerived(t, broken)
				found[name] = true
			}
		})
	}
	if len(found) < 40 {
		t.Errorf("the golden log fills only %v", found)
	}
	s.LimitCount++
	equal(t, "a wrong total", miscounted(t, s), []string{"limitCount"})
}

// lose empties a derived collection, and reports whether it had entries.
func (s *State) lose(name string) (had bool) {
	s.eachDerived(func(other string, data store.Derived) {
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
	known := strings.Fields("lastIndex lastTerm now meta counters checksum recountIndex onlyCustomer")
	empty := new(tables)
	empty.Each(func(x store.Named) {
		known = append(known, x.Name)
		if rows, ok := x.Collection.(store.Stored); ok && !slices.Contains(empty.stored(), rows) {
			t.Errorf("snapshots lack %s: list it in stored", x.Name)
		}
	})
	var visit func(reflect.Type)
	visit = func(of reflect.Type) {
		for field := range of.Fields() {
			if field.Anonymous {
				visit(field.Type)
			} else if !slices.Contains(known, strings.ToLower(field.Name[:1])+field.Name[1:]) {
				t.Errorf("%s.%s is never created, copied or checked: list it in Each", of, field.Name)
			}
		}
	}
	visit(reflect.TypeFor[tables]())
}

// W3: a limit counts the seats that are out already, whichever way the pool counts its own.
func TestLimitOnABusyPool(t *testing.T) {
	for name, change := range map[string]func(*signed.Contract){
		"purchases":   asSold,
		"shared seat": func(c *signed.Contract) { c.Terms["cad"] = signed.Terms{Seat: signed.SeatMachine, Sessions: 1} },
		"units":       func(c *signed.Contract) { c.Terms["cad"] = signed.Terms{Uses: "units", Cost: 1} },
	} {
		t.Run(name, func(t *testing.T) {
			m := twoPurchases(t, change)
			first := m.must(briefly("ann", 2)).GetLease().Lease.Id
			m.must(m.redefine(func(p *fsmpb.Pool) { p.Limits = limitEach(2) }))
			equal(t, "what Ann has", refusals.Fact(m.refused(refusals.LimitReached, briefly("ann", 1)), "used").GetNumber(), 2)
			m.must(&fsmpb.Body{Kind: &fsmpb.Body_CheckIn{CheckIn: &fsmpb.CheckIn{Lease: first, Holder: holder(1)}}})
			m.must(briefly("ann", 2))
		})
	}
}

// D6: a ticket that waited only for a wrong count gets its offer with the Recount.
func TestRecountServesTheQueue(t *testing.T) {
	m := twoPurchases(t, asSold)
	m.must(m.redefine(func(p *fsmpb.Pool) { p.Limits = limitEach(2) }))
	m.follow(rules.OfYears)
	m.s.Tallies.Set("both\x00each\x00ann", 2)
	ask := briefly("ann", 1)
	ask.GetCheckout().Queue = true
	if o := m.s.Step(mustCommand(t, "waits", ask), ask); o.GetTicket() == nil {
		t.Fatalf("Ann does not wait: %v", o)
	}
	o := m.must(recountBody("tallies"))
	m.offered(1, true)
	equal(t, "what the row tells", []any{len(o.SeatChanges), o.Rules, m.s.View().CountedAt()}, []any{1, uint32(rules.OfCounts), o.Index})
}

func TestWouldMiscount(t *testing.T) {
	m := twoPurchases(t, asSold)
	limit := func(p *fsmpb.Pool) { p.Limits = limitEach(2) }
	would := func(body *fsmpb.Body) bool { return m.s.View().WouldMiscount(mustCommand(t, "x", body)) }
	m.follow(rules.OfYears)
	equal(t, "a pool that nobody uses", would(m.redefine(limit)), false)
	m.must(briefly("ann", 1))
	equal(t, "a limit", would(m.redefine(limit)), true)
	equal(t, "another size", would(m.redefine(func(p *fsmpb.Pool) { p.Size = 4 })), false)
	equal(t, "no pool at all", would(poolBody(nil, false)), false)
	m.follow(rules.OfCounts)
	equal(t, "a limit under the newer rules", would(m.redefine(limit)), false)
}

// S4, D6: a deleted pool goes once its last withdrawn lease has, whatever ends that lease.
func TestDeletedPoolOutlivesNoLease(t *testing.T) {
	m := twoPurchases(t, asSold)
	m.must(m.redefine(func(p *fsmpb.Pool) { p.RideOut = 3600 }))
	lease := m.through(atLyon, briefly("ann", 1)).GetLease().Lease.Id
	m.must(&fsmpb.Body{Kind: &fsmpb.Body_DeletePool{DeletePool: &fsmpb.DeletePool{Pool: "both", Force: true}}})
	m.s.seats().DropAllAnchors() // as a restored backup does
	m.must(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: lease}}})
	m.expire()
	equal(t, "the pools", m.s.PoolTable.Len(), 0)
}

// S4, D6: an ended pool has no work left once its last lease is withdrawn.
func TestEndedPoolWithOnlyWithdrawnLeases(t *testing.T) {
	m := twoPurchases(t, asSold)
	m.must(m.redefine(func(p *fsmpb.Pool) { p.RideOut = 3600 }))
	lease := m.through(atLyon, briefly("ann", 1)).GetLease().Lease.Id
	m.now = m.now.Add(time.Second)
	m.must(m.redefine(func(p *fsmpb.Pool) { p.ValidUntilMs = m.now.UnixMilli() }))
	equal(t, "the pools with work left", m.s.EndingPools.Len(), 1)
	m.must(&fsmpb.Body{Kind: &fsmpb.Body_Revoke{Revoke: &fsmpb.Revoke{Lease: lease}}})
	equal(t, "the pools with work left afterwards", m.s.EndingPools.Len(), 0)
}
