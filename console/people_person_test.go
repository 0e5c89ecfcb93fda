package console_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/console/internal/consoletest"
)

func personAs(t *testing.T, principal, summary, path string, words ...string) {
	t.Helper()
	summary = strings.ReplaceAll(summary, "NOW", time.Now().UTC().Format(time.RFC3339))
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/tokens/self": consoletest.Respond(200, principal),
		"/v1/person":      consoletest.Respond(200, `{"name":"ann",`+summary+`}`),
	})
	consoletest.WantWords(t, send("GET", path, ""), words...)
}

const (
	helpDesk, ann = `{"role":"site-operator","only":"help-desk"}`, `{"role":"client","person":"Ann"}`
	fullPool      = `"facts":{"pool":"lyon","used":25,"limit":25,"offered":0,"asked":1}`
	stillFull     = `"chances":[{"product":"cad","pool":"lyon","code":"pool_full","client":"ws-1",` +
		`"other_pool":"paris",` + fullPool + `}]`
	refusedThrice = `{"row":5,"time":"NOW","times":3,"seat":{"event":"refused","cause":"pool_full",` +
		`"user":"ann","product":"cad","client":"ws-1"},` +
		fullPool + `}`
)

func TestAPersonsPageBeginsWithWhatIsWrong(t *testing.T) {
	personAs(t, helpDesk, stillFull+`,"events":[`+refusedThrice+`]`, "/people/ann",
		"ann was denied cad 3 times, most recently on",
		"Pool lyon had 25 of 25 seats in use. A checkout would still be denied now.",
		"View seats in use", "Holds no seats",
		"Pool lyon has 25 of 25 seats in use. Pool paris has a free seat, but",
		"Was denied cad on ws-1 3 times.", "not Erase", "not audit")
	personAs(t, helpDesk, stillFull+`,"tickets":[{"product":"cad","pool":"lyon","position":2,"estimated_wait":900}]`,
		"/people/ann",
		"ann is waiting for cad, second in the queue.", "The estimated wait is 15 min.", "not Stop waiting")
	personAs(t, helpDesk, stillFull, "/people/ann?product=cad", "No, ann wouldn't get a seat of cad.")
	personAs(
		t,
		helpDesk,
		`"events":[{"row":9,"time":"NOW","seat":{"event":"lease_began","user":"ann","pool":"lyon",`+
			`"product":"cad","client":"ws-1"}},`+refusedThrice+`]`,
		"/people/ann",
		"Checked out cad from pool lyon on ws-1.",
		"not most recently on",
	)
	personAs(t, helpDesk, `"events":[]`, "/people/ann", "that you have access to has this name.")
}

func TestMyPageIsAPersonsPage(t *testing.T) {
	const ended = `{"time":"NOW","by":"dana","note":"it hung","seat":{"event":"lease_ended","cause":"revoked",` +
		`"user":"ann","product":"solver","client":"node-17"}}`
	for _, path := range []string{"/mine", "/people/ANN"} {
		personAs(t, ann,
			stillFull+`,"leases":[{"id":4,"product":"viewer","count":3}],"events":[`+ended+`,`+refusedThrice+`]`, path,
			"You lost a seat of solver", "dana revoked your seat of solver on node-17, with the note “it hung”.",
			"You were denied cad on ws-1 3 times.",
			"You have 3 seats", "Release", "Would you get a seat now?", "not View seats")
	}
}

// H1: two windows on one seat are not two seats.
func TestMySessionsAreNoSeats(t *testing.T) {
	const lease = `{"product":"cad","count":1,"seat":"person"}`
	personAs(t, ann, `"leases":[`+lease+`,`+lease+`]`, "/mine", "You have 2 sessions")
}

func TestTheSearchLeadsToWhatARoleMayOpen(t *testing.T) {
	const found = `{"people":[{"name":"a/b"},{"name":".."}],"machines":[{"name":"ws-1","people":["a/b"]}],` +
		`"pools":["lab"]}`
	for principal, links := range map[string][]string{
		`{"role":"operator"}`: {
			`"/people/a%2Fb"`, `"/people/..%20"`, `"/pools/lab"`, `"/seats?find=ws-1"`,
		},
		helpDesk:                              {`"/people/a%2Fb"`, `"/seats?pool=lab"`},
		`{"role":"instance","instance":7}`:    {`"/instances/7?find=a%2Fb"`},
		`{"role":"auditor","only":"reports"}`: {`"/reports/usage?pool=lab"`},
	} {
		send := consoletest.SignIn(
			t,
			map[string]http.HandlerFunc{
				"/v1/tokens/self": consoletest.Respond(200, principal),
				"/v1/search":      consoletest.Respond(200, found),
			},
		)
		consoletest.WantPage(t, send("GET", "/search?q=a", ""), 200, links...)
	}
}

func TestForgettingSaysWhatStays(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/people/forget": consoletest.Respond(200,
			`{"kept_machines":[{"machine":"ann-pc","kind":"group","name":"lab"}]}`),
	})
	consoletest.WantPage(t, send("GET", "/people/ann/forget", ""),
		200, "ann-pc stays in group lab", "Scheduled backups still contain the name")
	consoletest.WantPage(t, send("POST", "/people/ann/forget", "_id=a&_confirms=a"),
		200, "was erased", `"/groups/lab"`, "Scheduled backups still contain the name")
}

func TestForgettingAtAHost(t *testing.T) {
	const admin = `{"role":"site-operator","customer":"rose"}`
	personAs(t, admin, `"events":[`+refusedThrice+`]`, "/people/ann", "Erase personal data", "not Download personal")
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/tokens/self":   consoletest.Respond(200, admin),
		"/v1/people/forget": consoletest.Respond(200, `{"backups_withheld":true}`),
	})
	consoletest.WantWords(t, send("POST", "/people/ann/forget", "_id=a&_confirms=a"),
		"was erased", "the operator of this cluster", "not no other backup")
	send = consoletest.SignIn(t,
		map[string]http.HandlerFunc{"/v1/people/forget": consoletest.Respond(200, `{"customers":["rose","tulip"]}`)})
	consoletest.WantWords(t, send("GET", "/people/ann/forget", ""), "2 hosted customers", "rose, tulip")
}

// R7.
func TestBlockButton(t *testing.T) {
	const operator = `{"role":"operator"}`
	personAs(t, operator, `"events":[]`, "/people/ann", "Block this person")
	personAs(t, `{"role":"auditor"}`, `"events":[]`, "/people/ann", "not Block this person")
	personAs(t, operator, `"blocked_as":"ann@x.org"`, "/people/ann", "has blocked ann@x.org", "Unblock this person")
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/people/block": consoletest.Respond(200, `{"name":"ann","leases":2,"warnings":["A seat keeps working."]}`),
	})
	consoletest.WantWords(t, send("GET", "/people/ann/block", ""), "licet will revoke 2 leases",
		"A seat keeps working.")
}

// R8.
func TestEndAccessOnDate(t *testing.T) {
	const operator = `{"role":"operator"}`
	personAs(t, operator, `"events":[]`, "/people/ann", "End access on a date")
	personAs(t, operator, `"blocked_from":"2099-03-01T00:00:00Z","scheduled_as":"ann"`, "/people/ann",
		"ends on 1 Mar 2099, 00:00", "Change the last day", "Keep their access", "not has this name")
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/person": consoletest.Respond(200, `{"name":"ann"}`),
		"/v1/people/block": func(w http.ResponseWriter, r *http.Request) {
			consoletest.Respond(200, `{"name":"ann","starts":"`+r.URL.Query().Get("starts")+`"}`)(w, r)
		},
	})
	consoletest.WantPage(t, send("POST", "/people/ann/end", "last_day=2001-02-28"), 400, "This day is over")
	consoletest.WantWords(t, send("POST", "/people/ann/end", "last_day=2099-02-28"), "from 1 Mar 2099, 00:00")
}

// R7: with a login domain, an operator who hosts customers can choose their own company's user.
func TestChoiceOffersTheOwnCompany(t *testing.T) {
	send := consoletest.SignIn(t, map[string]http.HandlerFunc{
		"/v1/customers": consoletest.Respond(200, `{"customers":[{"id":"Bolt"}]}`),
		"/v1/person":    consoletest.Respond(200, `{"name":"joe","customers":["Acme","Bolt"]}`),
		"/v1/settings":  consoletest.Respond(200, `{"login_domain":"own.example"}`),
	})
	consoletest.WantPage(t, send("GET", "/people/Joe", ""), 200, `href="/people/joe@own.example"`)
	consoletest.WantPage(t, send("GET", "/people/Joe/block", ""), 200, `href="/people/joe@own.example/block"`)
}
