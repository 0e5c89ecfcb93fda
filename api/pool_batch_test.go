package api_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/routers"

	"github.com/licet/licet/api/apiv1"
)

// checkBatchAgrees tries each definition that a rule rejects in any test as a batch, and expects the same error.
func (f *fixture) checkBatchAgrees(a *reply, route *routers.Route) {
	f.t.Helper()
	if route == nil || !slices.Contains([]string{"createPool", "replacePool"}, route.Operation.OperationID) {
		return
	}
	// These depend on the request's headers, or on the node.
	others := []apiv1.Code{
		apiv1.CodePoolChanged, apiv1.CodeIdempotencyMismatch, apiv1.CodeInvalid, apiv1.CodeForbidden,
	}
	byRule := slices.Contains([]int{403, 404, 409, 410, 422}, a.status) && !slices.Contains(others, a.code())
	if !byRule || a.request.faulty {
		return
	}
	batch := a.request
	batch.body = fmt.Sprintf(`{"pools":[{"create":%t,"definition":%s}]}`, batch.method == "POST", batch.body)
	batch.method, batch.path = "POST", "/v1/pool-changes?dry_run=true"
	got := f.do(batch)
	// Only createPool rewords the error for another customer's pool.
	if a.code() != apiv1.CodePoolNameTaken || got.code() != apiv1.CodeForbidden {
		got.refused(a.code())
	}

	// A configuration doesn't say whether a pool is new, and is not for hosted customers.
	isAboutExistence := a.code() == apiv1.CodePoolExists || a.code() == apiv1.CodePoolNotFound
	isOperator := a.request.usual == "" || a.request.usual == token
	if isOperator && !isAboutExistence {
		batch.path = "/v1/configuration?dry_run=true"
		batch.body = `{"define":{"pools":[{"definition":` + a.request.body + `}]}}`
		f.do(batch).refused(a.code())
	}
}

func (x visitor) apply(query string, items ...apiv1.PoolBatchItem) *reply {
	x.f.t.Helper()
	body, err := json.Marshal(apiv1.PoolBatch{Pools: items})
	if err != nil {
		x.f.t.Fatal(err)
	}
	return x.ask("POST", "pool-changes"+query, string(body))
}

func (x visitor) item(name string, size uint64, create bool) apiv1.PoolBatchItem {
	return apiv1.PoolBatchItem{Create: create, Definition: apiv1.PoolDefinition{
		Name: name, Contract: x.contract, Size: size, Products: map[string]apiv1.PoolProduct{"cad": {}},
	}}
}

// P12, E4, K7
func TestApplyPools(t *testing.T) {
	alder, birch := hostedPair(t)
	f, operator := alder.f, alder.operator()
	alder.open("b", "")
	alder.seat("b", "ann").want(201)
	alder.seat("b", "bob").want(201)
	alder.define("POST", "paused", 1, "").want(201)
	rigs := visitor{contract: "own:a-rig"}.item("a-rig", 2, true)
	smaller := alder.item("b", 1, false)
	smaller.Definition.Restriction = &apiv1.Restriction{ExcludeUsers: []string{"Bob"}}
	stale := smaller
	stale.Revision = 1

	before := string(f.get("/v1/pools").body)
	operator.apply("", rigs, stale).refused(apiv1.CodePoolChanged)
	operator.apply("", smaller, smaller).refused(apiv1.CodeInvalid)
	alder.apply("", smaller, birch.item("c", 1, true)).refused(apiv1.CodeForbidden)
	tooLarge := operator.apply("", rigs, smaller, alder.item("c", 1000, true))
	wantText(t, into[apiv1.Problem](tooLarge).Facts["definition"].String(), "c")
	items := []apiv1.PoolBatchItem{smaller, rigs, alder.item("paused", 2, false), alder.item("c", 1, true)}
	tried := into[apiv1.PoolBatchResult](operator.apply("?dry_run=true", items...).want(200))
	wantText(t, fmt.Sprint(tried.Pools[0].Users, len(tried.Pools[0].Losses)), "[bob] 1")
	wantText(t, string(f.get("/v1/pools").body), before)

	done := into[apiv1.PoolBatchResult](operator.apply("", items...).want(200))
	for i, want := range []string{"b 1 active", "a-rig 2 active", "paused 2 inactive", "c 1 active"} {
		stored := into[apiv1.Pool](f.get("/v1/pools/" + items[i].Definition.Name))
		for _, x := range []apiv1.Pool{tried.Pools[i].Pool, done.Pools[i].Pool, stored} {
			wantText(t, fmt.Sprintf("%s %d %s", x.Definition.Name, x.Definition.Size, x.State), want)
		}
	}
	rows := into[apiv1.AuditList](f.get("/v1/audit?pool=c&kind=put_pools")).Rows
	for _, want := range []apiv1.AuditChange{
		{Field: "pools.b.size", Before: "2", After: "1"}, {Field: "pools.c.size", After: "1"},
	} {
		if len(rows) != 2 || !slices.Contains(rows[1].Changes, want) {
			t.Errorf("no %v in %+v", want, rows)
		}
	}
}

// R4: one row can have the pools of two customers, whether it was applied or refused.
func TestAppliedPoolsStayWithTheirCustomers(t *testing.T) {
	alder, birch := hostedPair(t)
	f, operator := alder.f, alder.operator()
	admin := operator.makes(`"role":"site-operator","customer":"alder","names":true`)
	items := []apiv1.PoolBatchItem{alder.item("of-alder", 1, true), birch.item("birch", 1, true)}
	for i := range items {
		items[i].Definition.Note = items[i].Definition.Contract + " asks " + jdoe
	}
	operator.apply("", items...).want(200)
	operator.apply("", items...).refused(apiv1.CodePoolExists)

	file := string(f.do(bearer(showJdoe, admin.token)).want(200).body)
	if strings.Contains(file, "birch") || !strings.Contains(file, "put_pools") {
		t.Errorf("person's data = %v, want put_pools and no mention of birch", file)
	}
	f.do(bearer(forgetJdoe, admin.token)).want(200)
	f.node.expire(t)
	var rows string
	for _, w := range f.node.view().WritesAfter(0, 1000) {
		rows += rowText(w)
	}
	wantText(t, fmt.Sprint(strings.Count(rows, "alder asks "+jdoe), strings.Count(rows, "birch asks "+jdoe)), "0 3")
}
