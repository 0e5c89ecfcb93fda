package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
)

// pastOfPool changes a pool, and undoes its changes.
type pastOfPool struct {
	*fixture
	// start is the beginning of each definition.
	name, start string
}

func seatsOfCAD(n uint64) func(*signed.Contract) {
	return func(c *signed.Contract) {
		c.Products = map[string]signed.Product{
			"cad": {Model: signed.Floating, Quantity: n}, "sim": {Model: signed.Floating, Quantity: 100},
		}
	}
}

// newPast creates a pool of a contract with 100 seats of cad, or a resource pool.
func newPast(t *testing.T, contract, fields string) pastOfPool {
	f := newFixture(t)
	f.putContract("big", 1, nil, seatsOfCAD(100))
	p := pastOfPool{f, "one", `{"name":"one","contract":"` + contract + `",`}
	f.pool(p.start + fields + "}")
	return p
}

func (p pastOfPool) now() apiv1.Pool { return into[apiv1.Pool](p.get("/v1/pools/" + p.name).want(200)) }

// put returns the number of the change.
func (p pastOfPool) put(fields string) uint64 {
	p.do(request{method: "PUT", path: "/v1/pools/" + p.name, body: p.start + fields + "}"}).want(200)
	return p.now().Revision
}

func (p pastOfPool) undoOf(entry uint64) *reply {
	return p.get(strings.TrimSuffix(fmt.Sprintf("/v1/pools/%s/undo?entry=%d", p.name, entry), "?entry=0"))
}

func (p pastOfPool) undo(entry uint64) {
	undo := into[apiv1.PoolUndo](p.undoOf(entry).want(200))
	p.send("POST", "/v1/pool-changes", apiv1.PoolBatch{Pools: undo.Pools}).want(200)
}

func (p pastOfPool) history(query string) string {
	var lines []string
	for _, x := range into[apiv1.PoolHistory](p.get("/v1/pools/" + p.name + "/history" + query).want(200)).Entries {
		line := map[bool]string{true: "created"}[x.Created] + map[bool]string{true: "*"}[x.Undoable]
		for _, change := range x.Changes {
			line += noun.DescribeChange(change)
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "; ")
}

// P14.
func TestUnknownPoolHasNoHistory(t *testing.T) {
	f := newFixture(t)
	f.get("/v1/pools/nowhere/history").refused(apiv1.CodePoolNotFound)
	f.get("/v1/pools/nowhere/undo").refused(apiv1.CodePoolNotFound)
}

// P14: each change is undone exactly, in both directions.
func TestUndoRestoresEachKindOfSetting(t *testing.T) {
	const plain = `"size":4,"products":{"cad":{}}`
	for _, tt := range []struct{ contract, a, b string }{
		{"big", plain, `"size":9,"linger":60,"note":"x","products":{"cad":{"cap":3},"sim":{}}`},
		{"big", plain, plain + `,"valid_until":"2090-01-01T00:00:00Z"`},
		{"big", plain + `,"guests":[]`, plain + `,"guests":[{"product":"cad","users":["kim"]}]`},
		{"big", plain + `,"trust_caller_groups":false`, plain + `,"trust_caller_groups":true`},
		{"big", plain + `,"fixed":false`, plain + `,"fixed":true`},
		{"big", plain + `,"follow":false`, `"follow":true,"products":{"cad":{}}`},
		{"big", plain, plain + `,"restriction":{"include_users":["ann"]}`},
		{"big", plain, `"size":4,"products":{"cad":{"reservations":[{"name":"r","seats":1,"users":["ann"]}]}}`},
		{
			"big", plain + `,"limits":[{"name":"a","seats":1,"users":["x"]},{"name":"b","seats":2,"users":["y"]}]`,
			plain + `,"limits":[{"name":"b","seats":2,"users":["y"]},{"name":"a","seats":1,"users":["x"]}]`,
		},
		{
			"own:one", `"size":2,"products":{"one":{}},"seats":[{"number":1,"out_of_service":""},{"number":2}]`,
			`"size":2,"products":{"one":{}},"seats":[{"number":1,"out_of_service":"fan"},{"number":2}]`,
		},
		{
			"own:one", `"size":1,"products":{"one":{}},"seats":[{"name":"rig","out_of_service":""}]`,
			`"size":1,"products":{"one":{}},"seats":[{"name":"rig","out_of_service":"fan"}]`,
		},
	} {
		for _, pair := range [][2]string{{tt.a, tt.b}, {tt.b, tt.a}} {
			p := newPast(t, tt.contract, pair[0])
			before := p.now().Definition
			p.put(pair[1])
			p.undo(0)

			after := p.now().Definition
			for _, d := range []*apiv1.PoolDefinition{&before, &after} {
				d.Fixed, d.Follow = new(noun.IsFixed(*d)), new(noun.FollowsContracts(*d))
			}
			if diff := cmp.Diff(before, after); diff != "" {
				t.Errorf("after undoing %s (-want +got):\n%s", pair[1], diff)
			}
		}
	}
}

// P14
func TestUndoKeepsLaterChanges(t *testing.T) {
	fields := func(size int, excluded, cad string) string {
		return fmt.Sprintf(`"size":%d,"restriction":{"exclude_users":[%s]},"products":{"cad":{%s}}`,
			size, excluded, cad)
	}
	p := newPast(t, "big", fields(5, `"old"`, ""))
	first := p.put(fields(8, `"ann"`, `"cap":6`))
	p.put(fields(8, `"ann","bob"`, `"cap":6,"low_water":1`))
	p.undo(first)
	d := p.now().Definition
	wantText(t, fmt.Sprint(d.Size, d.Restriction.ExcludeUsers, d.Products["cad"].Cap, d.Products["cad"].LowWater),
		"5 [bob old] 0 1")
	wantText(t, p.undoOf(first).refused(apiv1.CodeNotUndoable).Detail,
		fmt.Sprintf("Change %d of pool one is already undone.", first))

	reserve := func(seats int) string {
		return fmt.Sprintf(`"reservations":[{"name":"r","seats":%d,"users":["cid"]}]`, seats)
	}
	second := p.put(fields(6, `"bob"`, reserve(1)))
	third := p.put(fields(7, `"bob"`, reserve(2)))
	wantText(t, p.undoOf(second).refused(apiv1.CodeNotUndoable).Detail,
		"A later change of pool one has set these settings again: size, products.cad.reservations.r.")
	p.undo(third)
	p.undo(second)
	wantText(t, fmt.Sprint(p.now().Definition.Size, p.now().Definition.Products["cad"].Reservations), "5 []")

	// The definitions are valid only for the pool as it was read.
	stale := into[apiv1.PoolUndo](p.undoOf(0).want(200))
	p.put(fields(9, "", ""))
	p.send("POST", "/v1/pool-changes", apiv1.PoolBatch{Pools: stale.Pools}).refused(apiv1.CodePoolChanged)
}

// P14: the first pool can grow again only if the second shrinks in the same step.
func TestUndoOfAMoveChangesBothPools(t *testing.T) {
	p := newPast(t, "big", `"size":60,"site":"lyon","products":{"cad":{}}`)
	p.pool(`{"name":"one.b","contract":"big","size":40,"products":{"cad":{}}}`)
	move := apiv1.SeatMoves{Product: "cad", Moves: []apiv1.SeatMove{{From: "one", To: "one.b", Seats: 7}}}
	p.send("POST", "/v1/seat-moves", move).want(200)
	wantText(t, p.history(""), "*size: 60 → 53; active: false → true; created")

	lyon := visitor{f: p.fixture, token: p.token(`"name":"l","role":"site-operator","site":"lyon"`).Token}
	lyon.ask("GET", "pools/one/history", "").want(200)
	lyon.ask("GET", "pools/one.b/history", "").refused(apiv1.CodeForbidden)
	lyon.ask("GET", "pools/one/undo", "").refused(apiv1.CodeNotUndoable)

	p.undo(0)
	other := into[apiv1.Pool](p.get("/v1/pools/one.b").want(200))
	wantText(t, fmt.Sprint(p.now().Definition.Size, other.Definition.Size), "60 40")
}

// P14
func TestHistoryHasOnlyThisPoolsChanges(t *testing.T) {
	p := newPast(t, "big", `"size":1,"products":{"cad":{}}`)
	ofFormerPool := p.put(`"size":2,"products":{"cad":{}}`)
	p.do(request{method: "DELETE", path: "/v1/pools/one"}).want(200)
	p.pool(p.start + `"size":2,"products":{"cad":{}}}`)
	p.undoOf(0).refused(apiv1.CodeNotUndoable)
	p.undoOf(ofFormerPool).refused(apiv1.CodeNotUndoable)
	p.undoOf(1 << 40).refused(apiv1.CodeNotUndoable)

	p.put(`"size":2,"products":{"cad":{}}`)
	p.put(`"size":3,"products":{"cad":{}}`)
	p.take("one", "cad", "ann", "").want(201)
	p.do(request{method: "PUT", path: "/v1/pools/one", body: p.start + `"size":999,"products":{"cad":{}}}`}).want(409)
	last := p.put(`"size":4,"products":{"cad":{}}`)
	p.put(`"size":4,"products":{"cad":{}}`)
	wantText(t, p.history(""), "*size: 3 → 4; *size: 2 → 3; active: false → true; created")
	wantText(t, p.history(fmt.Sprint("?limit=1&before=", last)), "*size: 2 → 3")
	wantText(t, fmt.Sprint(into[apiv1.PoolUndo](p.undoOf(0).want(200)).Entry), fmt.Sprint(last))

	p.put(`"follow":true,"products":{"cad":{}}`)
	p.putContract("big", 2, nil, seatsOfCAD(120))
	wantText(t, p.history("?limit=1"), "size: 200 → 220")
}

// P14: if the latest change can't be undone, no earlier one takes its place.
func TestUndoOfTheLatestChangeSkipsNone(t *testing.T) {
	const excluding = `"follow":true,"products":{"cad":{}},"restriction":{"exclude_users":["eve"]}`
	for what, later := range map[string]func(pastOfPool){
		"its contracts give it": func(p pastOfPool) { p.putContract("big", 2, nil, seatsOfCAD(50)) },
		"a deactivation": func(p pastOfPool) {
			p.do(request{method: "POST", path: "/v1/pools/one/deactivate"}).want(200)
		},
		"its history doesn't show": func(p pastOfPool) {
			p.node.propose(t, fsm.BodyOf(&fsmpb.RenamePerson{User: "eve", NewName: "eva"}))
		},
	} {
		p := newPast(t, "big", `"follow":true,"products":{"cad":{}}`)
		exclusion := p.put(excluding)
		wantText(t, fmt.Sprint(into[apiv1.PoolUndo](p.undoOf(0).want(200)).Entry), fmt.Sprint(exclusion))

		later(p)
		wantParts(t, p.undoOf(0).refused(apiv1.CodeNotUndoable).Detail, what)
		p.undo(exclusion)
	}
}

// P11: the seats that are left between several pools are no single pool's fault.
func TestUnallocatedSeatsBlameNoPool(t *testing.T) {
	p := newPast(t, "big", `"size":50,"products":{"cad":{}}`)
	p.pool(`{"name":"two","contract":"big","size":1,"products":{"cad":{}}}`)
	p.take("two", "cad", "ann", "").want(201)

	contract := into[apiv1.ContractList](p.get("/v1/contracts").want(200)).Contracts[0]
	got := noun.ShortfallWarning(contract, contract.Shortfalls[0])
	if !strings.HasSuffix(got.What, "49 are not allocated to any pool") ||
		!strings.Contains(got.Next, "`licet pool move-seats 49 cad two`") {
		t.Errorf("the warning is %q", got)
	}
}
