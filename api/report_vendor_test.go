package api_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/signed"
)

// The instance has 3 + 2 licenses. It had 5 active users, and now has 4, and 1 who waits.
func TestNamedUsersToRenew(t *testing.T) {
	f := newFixture(t)
	buy := func(id string, users uint64, startMonth, endMonth int) {
		f.putContract(id, 1, map[string]uint64{"primary": users}, func(c *signed.Contract) {
			c.Application, c.Start, c.Expiry = "wiki", epoch.AddDate(0, startMonth, 0), epoch.AddDate(0, endMonth, 0)
		})
	}
	buy("base", 3, -1, 12)
	buy("more", 2, -1, 13)
	buy("next", 9, 6, 14)
	f.create("base", "wiki", 5).want(201)
	var list apiv1.SyncList
	for name := range strings.FieldsSeq("ann bob cid dan eve fay") {
		list.Accounts = append(list.Accounts, apiv1.ListedAccount{Name: name, Area: "primary"})
	}
	f.send("POST", "/v1/instances/1/syncs", list).want(200)
	f.do(request{method: "DELETE", path: "/v1/instances/1/accounts/ann"}).want(200)
	customer := f.sellTo("alder").makes(`"role":"site-operator","customer":"alder"`).token

	row := regexp.MustCompile(`"contract":"(\w+)".*?"owned":(\d+),"peak":(\d+),"active":(\d+),"waiting":(\d+),` +
		`"needed":(\d+)`)
	for _, x := range []struct{ token, query, want string }{
		{token, "", "[base 3 3 3 0 3][more 2 2 1 1 2]"},
		{f.token(`"name":"r","role":"auditor","only":"reports"`).Token, "?contract=more", "[more 2 2 1 1 2]"},
		{token, "?contract=next", "[next 9 0 0 0 0]"},
		{token, "?vendor=other", ""},
		{f.token(`"name":"s","role":"site-operator","site":"lyon"`).Token, "", ""},
		{customer, "", "[alder 5 0 0 0 0][alder 30 0 0 0 0]"},
	} {
		got := ""
		body := f.getAs(x.token, "/v1/reports/named-users"+x.query).want(200).body
		for _, found := range row.FindAllStringSubmatch(string(body), -1) {
			got += fmt.Sprint(found[1:])
		}
		if got != x.want {
			t.Errorf("%q: got %s, want %s", x.query, got, x.want)
		}
	}
	f.get("/v1/reports/named-users?product=cad").refused(apiv1.CodeBadRequest)
	f.get("/v1/reports/usage?contract=base").refused(apiv1.CodeBadRequest)
}

// R5: whoever sees the current seats must not be able to follow a person through the sessions of other days.
func TestNamesInSessions(t *testing.T) {
	f := newFixture(t)
	f.putContract("acme", 1, nil, sampleProducts)
	f.node.setNow(epoch.Truncate(24 * time.Hour).Add(24*time.Hour - time.Minute))
	f.pool(`{"name":"late","site":"lyon","contract":"acme","size":1,"products":{"cad":{}}}`)
	f.returned(f.take("late", "cad", "ann", "").want(201)).want(200)
	f.node.setNow(f.node.now.Add(2 * time.Minute))
	f.take("late", "cad", "ann", "").want(201)

	pseudonym := regexp.MustCompile(`"user":"(person-\w+)","client":"machine-`)
	for who, wantSame := range map[string]bool{
		`"role":"auditor","only":"reports"`: true, `"role":"site-operator","site":"lyon"`: false,
	} {
		text := string(f.getAs(f.token(`"name":"r",`+who).Token, "/v1/reports/sessions").want(200).body)
		found := pseudonym.FindAllStringSubmatch(text, -1)
		if len(found) != 2 || found[0][1] == found[1][1] != wantSame || !strings.Contains(text, "has pseudonyms") {
			t.Errorf("%s: %s; want a note, and two pseudonyms that are the same: %t", who, text, wantSame)
		}
	}
	if text := string(f.get("/v1/reports/sessions?names=true").want(200).body); strings.Count(text, `"ann`) != 2 {
		t.Errorf("got %s, want ann twice", text)
	}
}
