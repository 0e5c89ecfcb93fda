package api_test

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/testsupport/race"
)

// newAuditFixture creates five audit rows: initialise, put_contract, create_instance, a refused
// create_instance, and remove_instance.
func newAuditFixture(t *testing.T) *fixture {
	t.Helper()
	f := newFixture(t)
	f.putContract("acme", 1, map[string]uint64{"primary": 30})
	f.create("acme", "one", 20).want(201)
	f.do(request{
		method: "POST", path: "/v1/instances", body: `{"contract":"acme","name":"two","allocation":{"primary":11}}`,
	}.with("Idempotency-Key", "the-refused")).refused(apiv1.CodeContractExhausted)
	f.do(request{method: "DELETE", path: "/v1/instances/1"}).want(200)
	return f
}

func (f *fixture) audit(query string) apiv1.AuditList {
	f.t.Helper()
	return into[apiv1.AuditList](f.get("/v1/audit" + query).want(200))
}

func seqs(list apiv1.AuditList) string {
	var text []string
	for _, row := range list.Rows {
		text = append(text, fmt.Sprint(row.Seq))
	}
	return strings.Join(text, " ")
}

func TestAuditIsListed(t *testing.T) {
	f := newAuditFixture(t)
	for query, want := range map[string]string{
		"":                              "1 2 3 4 5",
		"?limit=2":                      "4 5",
		"?before=4&limit=2":             "2 3",
		"?before=1":                     "",
		"?before=100":                   "1 2 3 4 5",
		"?after=0":                      "1 2 3 4 5",
		"?after=0&limit=2":              "1 2",
		"?after=3":                      "4 5",
		"?after=5":                      "",
		"?after=500":                    "",
		"?kind=create_instance":         "3 4",
		"?after=0&kind=remove_instance": "5",
		"?outcome=contract_exhausted":   "4",
		"?outcome=ok":                   "1 2 3 5",
		"?actor=operator&limit=3":       "3 4 5",
		"?actor=nobody":                 "",
		"?request_id=the-refused":       "4",
	} {
		if list := f.audit(query); seqs(list) != want || list.Last != 5 || list.Oldest != 1 || len(list.Missing) > 0 {
			t.Errorf("%s: rows %s instead of %s; %+v", query, seqs(list), want, list)
		}
	}
	list := f.audit("")
	newest := list.Rows[4]
	if newest.Chain != list.Chain || newest.Source != apiv1.AuditSourceState || list.Next != 0 || list.Previous != 0 {
		t.Errorf("audit list = %+v, want one page whose newest entry is from the state and ends the chain", list)
	}
	if page := f.audit("?before=4&limit=2"); page.Next != 3 || page.Previous != 2 {
		t.Errorf("page before entry 4 = %+v, want next 3 and previous 2", page)
	}
	f.do(request{method: "GET", path: "/v1/audit?after=1&before=3"}).refused(apiv1.CodeBadRequest)
	for _, bad := range []string{
		"?kind=A", "?outcome=", "?request_id=a+b", "?after=-1", "?before=0", "?limit=0", "?actor=a%0Ab", "?kind=_a",
	} {
		f.do(request{method: "GET", path: "/v1/audit" + bad}.bad()).refused(apiv1.CodeBadRequest)
	}
}

// Raw rows are only included on request. They are enough to recompute the chain, and their pages
// are limited in size.
func TestAuditGivesWholeRows(t *testing.T) {
	if testing.Short() {
		t.Skip("long: writes 400,000 renewals")
	}
	race.SkipSequential(t)
	f := newAuditFixture(t)
	var chain [32]byte
	for _, row := range f.audit("?after=0&row=true").Rows {
		p := new(fsmpb.WriteRecord)
		if err := proto.Unmarshal(row.Row, p); err != nil {
			t.Fatal(err)
		}
		chain = trail.NextChain(chain, p)
		if hex.EncodeToString(chain[:]) != row.Chain || p.Seq != row.Seq {
			t.Errorf("row %d does not make the chain %s", row.Seq, row.Chain)
		}
	}
	for _, row := range f.audit("?after=0").Rows {
		if row.Row != nil {
			t.Errorf("row %d is whole", row.Seq)
		}
	}
	f.do(request{method: "GET", path: "/v1/audit?row=1"}.bad()).refused(apiv1.CodeBadRequest)
	// A bulk's outcome contains the outcomes of all its items.
	renew := &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: 7, Holder: []byte("0123456789abcdef")}}}
	bulk := &fsmpb.Body{Kind: &fsmpb.Body_Bulk{Bulk: &fsmpb.Bulk{Items: slices.Repeat([]*fsmpb.Body{renew}, 1000)}}}
	f.node.propose(t, slices.Repeat([]*fsmpb.Body{bulk}, 400)...)
	short, long := f.audit("?after=5&limit=1000&row=true"), f.audit("?after=5&limit=1000")
	if n := len(short.Rows); n == 0 || n >= 400 || len(long.Rows) != n || short.Next != short.Rows[n-1].Seq {
		t.Errorf("%d and %d rows, next %d", len(short.Rows), len(long.Rows), short.Next)
	}
	if back := f.audit("?before=405&limit=1000&row=true"); len(back.Rows) >= 400 || back.Previous != back.Rows[0].Seq {
		t.Errorf("%d rows, previous %d", len(back.Rows), back.Previous)
	}
}

// The audit row of a refusal has the same sentence, facts and advice that the caller received.
func TestRefusalIsExplainedLater(t *testing.T) {
	f := newAuditFixture(t)
	told := f.do(request{
		method: "POST", path: "/v1/instances", body: `{"contract":"acme","name":"three","allocation":{"primary":31}}`,
	}).refused(apiv1.CodeContractExhausted)
	row := into[apiv1.AuditRow](f.get("/v1/audit/6").want(200))
	if row.Outcome != "contract_exhausted" || row.Detail != told.Detail || row.Next != told.Next || row.Facts["free"] != apiv1.Number(30) {
		t.Errorf("%+v; told was %+v", row, told)
	}
	if row.Actor != "operator" || row.Kind != "create_instance" || !row.Time.Equal(epoch) || len(row.RequestID) != 26 {
		t.Errorf("entry = %+v, want the operator's create_instance at the epoch, with a generated request id", row)
	}
	if subject := string(row.Subject); subject != `{"contract":"acme","name":"three","allocation":[{"name":"primary","n":"31"}]}` {
		t.Errorf("subject %s", subject)
	}
	// Signed documents are left out of the trail, and the leader's own commands have no actor.
	row = into[apiv1.AuditRow](f.get("/v1/audit/2").want(200))
	if !strings.HasPrefix(string(row.Subject), `{"id":"acme","revision":"1"`) || row.Detail != "" {
		t.Errorf("entry 2 = %+v, want revision 1 of acme as its subject, and no detail", row)
	}
	if row := into[apiv1.AuditRow](f.get("/v1/audit/1").want(200)); row.Actor != "" || row.Kind != "initialise" {
		t.Errorf("entry 1 = %+v, want initialise without an actor", row)
	}
	if p := f.get("/v1/audit/7").refused(apiv1.CodeAuditRowNotFound); p.Facts["last"] != apiv1.Number(6) {
		t.Errorf("problem = %+v, want the fact last=6", p)
	}
	f.do(request{method: "GET", path: "/v1/audit/x"}.bad()).refused(apiv1.CodeBadRequest)
}

// The hash of a lease's handle never appears in an audit row, however deeply it is nested.
func TestAuditShowsNoHandles(t *testing.T) {
	f := newFixture(t)
	renew := &fsmpb.Body{Kind: &fsmpb.Body_Renew{Renew: &fsmpb.Renew{Lease: 7, Holder: []byte("0123456789abcdef")}}}
	bulk := &fsmpb.Body{Kind: &fsmpb.Body_Bulk{Bulk: &fsmpb.Bulk{Items: []*fsmpb.Body{renew}}}}
	for _, body := range []*fsmpb.Body{renew, bulk} {
		f.node.propose(t, body)
	}
	list := f.audit("?actor=operator")
	for _, row := range list.Rows {
		if text := string(row.Subject); !strings.Contains(text, `"lease":"7"`) || strings.Contains(text, "holder") {
			t.Errorf("subject of %s = %s, want lease 7 without its holder", row.Kind, text)
		}
	}
	if len(list.Rows) != 2 {
		t.Errorf("audit list = %+v, want 2 entries", list)
	}
}

// A scan over missing rows is limited too, because there may be millions of them.
func TestAuditScanOfMissingRowsIsBounded(t *testing.T) {
	f := newFixture(t)
	rows := func(batches int) {
		for range batches {
			var bodies []*fsmpb.Body
			for range 1000 {
				bodies = append(bodies, &fsmpb.Body{Kind: &fsmpb.Body_RemoveInstance{RemoveInstance: &fsmpb.RemoveInstance{Serial: 7}}})
			}
			f.node.propose(t, bodies...)
		}
	}
	rows(25)
	f.node.setNow(f.node.now.AddDate(0, 0, 1))
	rows(2)
	list := f.audit("?kind=checkout")
	if list.Oldest < 25_000 || len(list.Missing) != 1 || list.Previous != 0 || list.Missing[0].From != 1 || list.Searched > 2000 {
		t.Fatalf("oldest %d, previous %d, missing %v", list.Oldest, list.Previous, list.Missing)
	}
}

// Rows that the state has dropped are read from the node's files. Rows that the node never had are
// reported as missing.
func TestAuditOutOfFiles(t *testing.T) {
	f := newAuditFixture(t)
	old := f.node.view().WritesAfter(0, 100)
	for range 20 {
		f.node.setNow(f.node.now.AddDate(0, 0, 1))
		f.node.expire(t)
	}
	list := f.audit("")
	if list.Oldest < 6 || len(list.Missing) != 1 ||
		list.Missing[0] != (apiv1.AuditRange{From: 1, To: list.Oldest - 1}) || list.Rows[0].Seq != list.Oldest {
		t.Fatalf("audit list = %+v, want a start at entry 6 or later, with all earlier entries missing", list)
	}
	if again := f.audit("?after=0"); len(again.Missing) != 1 || again.Missing[0] != list.Missing[0] || seqs(again) != seqs(list) {
		t.Errorf("forward scan = %+v, want the entries and gap of %+v", again, list)
	}
	f.get("/v1/audit/3").refused(apiv1.CodeAuditRowNotFound)
	f.node.files = append(old[:1:1], old[2:]...)
	row := into[apiv1.AuditRow](f.get("/v1/audit/3").want(200))
	if row.Source != apiv1.AuditSourceFile || row.Kind != "create_instance" {
		t.Errorf("entry 3 = %+v, want create_instance from a file", row)
	}
	for _, query := range []string{"", "?after=0"} {
		list := f.audit(query)
		if !strings.HasPrefix(seqs(list), "1 3 4 5 ") || list.Missing[0] != (apiv1.AuditRange{From: 2, To: 2}) ||
			list.Rows[0].Source != apiv1.AuditSourceFile {
			t.Errorf("audit list for %s = %+v, want entries 1, 3, 4, 5 starting in a file, and entry 2 missing",
				query, list)
		}
	}
	f.get("/v1/audit/2").refused(apiv1.CodeAuditRowNotFound)
	f.node.trailFail = errors.New("disk secret")
	for _, path := range []string{"/v1/audit", "/v1/audit?after=0", "/v1/audit/3"} {
		f.get(path).refused(apiv1.CodeInternal)
	}
}

// A filter without matches examines a limited number of rows, and the page says where to continue.
func TestAuditScanIsBounded(t *testing.T) {
	f := newFixture(t)
	for range 25 {
		var bodies []*fsmpb.Body
		for range 1000 {
			bodies = append(bodies, &fsmpb.Body{Kind: &fsmpb.Body_RemoveInstance{RemoveInstance: &fsmpb.RemoveInstance{Serial: 7}}})
		}
		f.node.propose(t, bodies...)
	}
	if list := f.audit("?after=0&kind=checkout"); len(list.Rows) > 0 || list.Next != 20_000 {
		t.Errorf("forward scan = %+v, want no entries and next 20000", list)
	}
	if list := f.audit("?kind=checkout"); len(list.Rows) > 0 || list.Previous != 5001 || list.Next != 0 {
		t.Errorf("backward scan = %+v, want no entries, previous 5001 and no next", list)
	}
	if list := f.audit("?before=5002&kind=initialise"); seqs(list) != "1" || list.Previous != 0 {
		t.Errorf("continued scan = %+v, want only entry 1 and no previous", list)
	}
}
