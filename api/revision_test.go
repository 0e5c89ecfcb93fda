package api_test

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/store"
)

func basedOn(r request, revision any) request {
	return r.with("If-Match", fmt.Sprintf(`"%v"`, revision))
}

var revisionField = regexp.MustCompile(`"revision":(\d+)`)

// revisionAt reads the revision of what a path shows: its entity tag, or that of its first entry.
func (f *fixture) revisionAt(path string) string {
	f.t.Helper()
	a := f.get(path).want(200)
	tag, field := a.header.Get("ETag"), revisionField.FindSubmatch(a.body)
	if own := regexp.MustCompile(`"revision":(\d+),"seats"`).FindSubmatch(a.body); own != nil {
		field = own // a customer's own revision follows those of their contracts
	}
	switch {
	case tag == "" && field == nil:
		f.t.Fatalf("%s has no revision: %s", path, a.body)
	case tag == "":
		return string(field[1])
	case field != nil && tag != `"`+string(field[1])+`"`:
		f.t.Fatalf("%s has the entity tag %s, but %s", path, tag, field[0])
	}
	return tag[1 : len(tag)-1]
}

// E4: every replacement is refused if a colleague was faster, and passes with the new revision.
func TestEveryReplacementCanNameItsRevision(t *testing.T) {
	if testing.Short() {
		t.Skip("long: tries every route that replaces something")
	}
	type rival struct{ read, method, path, body string }
	share := rival{"/v1/contracts/acme/shares", "PUT", "/v1/contracts/acme/shares/lyon", `{"areas":{"primary":9},"products":{}}`}
	group := rival{"/v1/groups/staff", "PATCH", "/v1/groups/staff", `{"add":{"users":["cid"]}}`}
	hook := rival{"/v1/webhooks", "PUT", "/v1/webhooks/ops", `{"url":"https://other.acme.example/"}`}
	address := rival{"/v1/contracts/acme/responsible", "PUT", "/v1/contracts/acme/responsible", `{"address":"cid@acme.example"}`}
	rule := rival{"/v1/instances/2", "PUT", "/v1/instances/2/dormant/rule", `{"days":30}`}
	list := rival{"/v1/instances/2/export", "PATCH", "/v1/instances/2/accounts/bob", `{"state":"blocked"}`}
	rivals := map[string]rival{
		"resizeInstance": {"/v1/instances/1", "PATCH", "/v1/instances/1", `{"allocation":{"primary":12}}`},
		"updateSettings": {"/v1/settings", "PATCH", "/v1/settings", `{"warn_percent":60}`},
		"renameVendor":   {"/v1/vendors", "PATCH", "/v1/vendors/first", `{"name":"east"}`},
		"updateCustomer": {"/v1/customers/Acme%20SA", "PATCH", "/v1/customers/Acme%20SA", `{"name":"East"}`},
		"configure":      {"/v1/configuration", "PATCH", "/v1/settings", `{"warn_percent":60}`},
		"limitToken":     {"/v1/tokens/2", "PATCH", "/v1/tokens/2", `{"max_leases":7}`},
		"changeAccount": {
			"/v1/instances/2/accounts/ann@acme.example", "PATCH", "/v1/instances/2/accounts/ann@acme.example",
			`{"area":"extranet"}`,
		},
		"putShare": share, "removeShare": share, "putGroup": group, "editGroup": group, "deleteGroup": group,
		"putWebhook": hook, "deleteWebhook": hook, "setResponsible": address, "resetResponsible": address,
		"setDormancyRule": rule, "removeDormancyRule": rule, "syncAccounts": list, "syncStaged": list,
	}
	for _, op := range operations() {
		if op.Parameters.GetByInAndName("header", "If-Match") == nil || op.OperationID == "replacePool" {
			continue
		}
		t.Run(op.OperationID, func(t *testing.T) {
			f, all := op.fixture(t)
			mine, theirs := all[op.OperationID], rivals[op.OperationID]
			f.do(all["createToken"]).want(201)
			f.do(request{method: "PUT", path: share.path, body: `{"areas":{"primary":20},"products":{}}`}).want(200)
			if op.OperationID == "putGroup" || op.OperationID == "limitToken" {
				mine.path = theirs.path
			}
			if op.OperationID == "configure" {
				mine.body = `{"define":{}}` // the sample's pool exceeds the quota
			}
			read := f.revisionAt(theirs.read)
			f.do(request{method: theirs.method, path: theirs.path, body: theirs.body}).want(200)
			now := f.revisionAt(theirs.read)
			f.do(basedOn(mine, read)).want(412).refused(apiv1.CodeChangedMeanwhile)
			if after := f.revisionAt(theirs.read); after != now || now == read {
				t.Fatalf("the revision was %s, then %s, and %s after the refusal", read, now, after)
			}
			if a := f.do(basedOn(mine, now)); a.status >= 300 {
				t.Errorf("response to %s = %s, want success with the current revision", a, a.body)
			}
		})
	}
}

// E4, E1.
func TestRevisionOfAnInstance(t *testing.T) {
	f := newFixture(t)
	f.putContract("acme", 1, map[string]uint64{"primary": 30})
	was := into[apiv1.Instance](f.create("acme", "portal", 5).want(201))
	f.send("POST", "/v1/activations", apiv1.Activation{Key: was.Key}).want(200)
	change := func(body string) request { return request{method: "PATCH", path: "/v1/instances/1", body: body} }
	raise := basedOn(change(`{"allocation":{"primary":12}}`), was.Revision).with("Idempotency-Key", "raise")
	raised := into[apiv1.Instance](f.do(raise).want(200))
	if a := f.do(raise).want(200); a.header.Get("Licet-Repeated") != "true" {
		t.Error("the request was not repeated")
	}
	f.do(basedOn(change(`{"allocation":{"primary":5},"note":"lab"}`), was.Revision)).
		want(412).refused(apiv1.CodeChangedMeanwhile)
	noted := into[apiv1.Instance](f.do(basedOn(change(`{"note":"lab"}`), raised.Revision)).want(200))
	if noted.Areas["primary"].Allocation != 12 || noted.KeyRevision != raised.KeyRevision {
		t.Errorf("after a change of the note, the instance is %+v", noted)
	}
}

// E4: creating something does not replace what a colleague has created under the same name.
func TestRevisionOfWhatDoesNotExist(t *testing.T) {
	f := newFixture(t)
	create := basedOn(request{method: "PUT", path: "/v1/groups/lab", body: `{"users":["ann"]}`}, store.AbsentRevision)
	f.do(create).want(200)
	read := f.revisionAt("/v1/groups/lab")
	created := f.do(create).want(412).refused(apiv1.CodeChangedMeanwhile)
	f.do(request{method: "DELETE", path: "/v1/groups/lab"}).want(200)
	deleted := f.do(basedOn(create, read)).want(412).refused(apiv1.CodeChangedMeanwhile)
	if got := created.Facts["how"].String() + " " + deleted.Facts["how"].String(); got != "created deleted" {
		t.Errorf("the facts 'how' = %v, want created deleted", got)
	}
}
