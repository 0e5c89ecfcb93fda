package console

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
)

const sharedPool = `{"definition":{"name":"spare","contract":"acme","size":15,"shared":true,"products":{"cad":{}}},"revision":7,"state":"active",
"expiry":"2027-01-11T00:00:00Z","ends":"2027-01-25T00:00:00Z",
"use":{"used":11,"free":0,"capacity":11,"limited_by":"promised","products":{"cad":{"used":11,"free":0,"none_free":"in_use","capacity":11,"limited_by":"promised"}}}}`

const stoppedPool = `{"definition":{"name":"z-lyon","contract":"acme","size":10,"products":{"cad":{}}},"state":"active",
"use":{"free":0,"capacity":0,"limited_by":"other_pools","products":{"cad":{"free":0,"none_free":"overdrawn","capacity":0,"limited_by":"other_pools"}}}}`

// P9: no page calls a pool healthy that refuses everybody, and the worst comes first.
func TestPagesSayWhatAPoolCanGive(t *testing.T) {
	send := scripted(t, map[string]http.HandlerFunc{
		"/v1/pools":       answers(200, `{"pools":[`+sharedPool+`,`+stoppedPool+`]}`),
		"/v1/pools/spare": answers(200, sharedPool),
	})
	for path, full := range map[string]string{"/": ">Full<", "/pools": ">Full<", "/pools/spare": "is full"} {
		w := send("GET", path, "")
		wantPage(t, w, 200, "11 of 11", full, "the rest is allocated to other pools")
		if strings.Contains(w.Body.String(), ">Active<") {
			t.Errorf("%s says only that a pool is active", path)
		}
	}
	wantOrder(t, send("GET", "/", ""), "Some users are blocked right now",
		"z-lyon", ">No seats<", "more seats are in use than the contract grants", "spare", ">Full<")
	wantPage(t, send("GET", "/pools/spare", ""),
		200, "only 11 of its 15 seats for cad", "until 10 Jan 2027, with a grace period until 24 Jan 2027")
}

// C5: a contract shows the day on its paper in every time zone, before, in and after its grace.
func TestContractShowsItsDay(t *testing.T) {
	expiry := time.Date(2027, 1, 11, 0, 0, 0, 0, time.UTC)
	x := apiv1.Contract{ID: "acme", Start: expiry.AddDate(-1, 0, 0), Expiry: expiry, Ends: expiry.AddDate(0, 0, 14)}
	for _, name := range []string{"Pacific/Honolulu", "UTC", "Europe/Paris", "Pacific/Kiritimati"} {
		zone, _ := time.LoadLocation(name)
		for days, want := range map[int]string{
			-9: "on 10 Jan 2027, with a grace period until 24 Jan 2027.",
			3:  "expired on 10 Jan 2027. It keeps working until its grace period ends on 24 Jan 2027.",
			15: "ran until 10 Jan 2027, with a grace period until 24 Jan 2027.",
		} {
			var p page
			x.Ended = days > 14
			(&visit{zone: zone, now: expiry.AddDate(0, 0, days)}).noteContracts(&p, x)
			if !strings.Contains(p.Notes[0].Text, want) {
				t.Errorf("%s, day %d: %s", name, days, p.Notes[0].Text)
			}
		}
	}
	if got := term(x); !strings.Contains(got, "from 11 Jan 2026 until 10 Jan 2027, with a grace period until 24 Jan 2027.") {
		t.Errorf("the term is %q, want the contract's own first day, last day and grace period", got)
	}
}

// The API names one mistake at a time, and the form shows all of them.
func TestNewPoolShowsAllMistakes(t *testing.T) {
	var created apiv1.PoolDefinition
	send := scripted(t, map[string]http.HandlerFunc{
		"/v1/contracts/acme":  answers(200, `{"id":"acme","revision":1,"products":{"cad":{"quantity":5}}}`),
		"/v1/cluster/members": answers(200, `{"members":[{"id":"lyon"},{"id":"paris"}]}`),
		"/v1/pools": func(w http.ResponseWriter, r *http.Request) {
			var d apiv1.PoolDefinition
			switch err := json.NewDecoder(r.Body).Decode(&d); {
			case err != nil || d.Site == "Le Havre" || d.Size == 0:
				t.Errorf("the form sent %+v (%v)", d, err)
			case d.Name == "old":
				answers(409, `{"code":"pool_exists","detail":"Pool old exists."}`)(w, r)
			case d.Size > 5 && !d.Shared:
				answers(409, `{"code":"contract_exhausted","detail":"Only 5 are free."}`)(w, r)
			case !r.URL.Query().Has("dry_run"):
				created = d
				fallthrough
			default:
				answers(200, `{}`)(w, r)
			}
		},
	})
	const path = "/new/pool?contract=acme"
	empty := send("GET", path, "")
	wantPage(t, empty, 200, "keep working for 4 hours", "stay in use for that long", `value="4 hours"`, `value="1000"`)
	if asked, _, _ := strings.Cut(empty.Body.String(), "<details"); strings.Count(asked, `id="f-`) != 3 {
		t.Errorf("the form asks for more or less than three things: %s", asked)
	}
	w := send("POST", path, "name=old&size=6&products.cad=on&site=Le+Havre&queue_limit=many&mail_offers=on&idle_always=on")
	wantPage(t, w, 400, "Pool old exists.", "Only 5 are free.",
		"a valid name", "whole number", "at least 10 minutes", "needs an idle timeout", `value="le-havre"`)
	if n := strings.Count(w.Body.String(), `aria-invalid="true"`); n != 6 || created.Name != "" {
		t.Errorf("%d fields are marked, and pool %q was created", n, created.Name)
	}
	send("POST", path, "name=new&size=5&products.cad=on&products.cad.low_water=2&queue_limit=9&queue_limit_each=3&ride_out=4+hours")
	if created.Products["cad"].LowWater != 2 || created.QueueLimitEach != 3 || created.RideOut != 14400 {
		t.Errorf("it has created %+v", created)
	}
}

// A3: a full area with people who wait is on the overview, and gets the users that the contract has to spare.
func TestFullAreaGetsSpareUsers(t *testing.T) {
	const portal = `{"serial":1,"name":"portal","contract":"acme","areas":{"primary":{"allocation":3,"active":3,"blocked":4,"waiting":3}}}`
	spare, sent := "0", ""
	note := func(answer string) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodGet && !r.URL.Query().Has("dry_run") {
				var body json.RawMessage
				_ = json.NewDecoder(r.Body).Decode(&body) // the test compares it
				sent += string(body)
			}
			answers(200, answer)(w, r)
		}
	}
	send := scripted(t, map[string]http.HandlerFunc{
		"/v1/instances": answers(200, `{"instances":[`+portal+`]}`), "/v1/instances/1": note(portal),
		"/v1/instances/1/syncs":    note(`{"results":["activated","activated"]}`),
		"/v1/instances/1/accounts": answers(200, `{"accounts":[{"name":"zoe","area":"primary"},{"name":"bob","area":"primary"}]}`),
		"/v1/contracts/acme": func(w http.ResponseWriter, r *http.Request) {
			answers(200, `{"id":"acme","revision":1,"areas":{"primary":{"free":`+spare+`}}}`)(w, r)
		},
	})
	wantPage(t, send("GET", "/", ""), 200, "Area primary of portal is full. 3 people are waiting.", "Request more")
	spare = "2"
	for _, path := range []string{"/", "/instances/1"} {
		w := send("GET", path, "")
		wantPage(t, w, 200, "2 unallocated users", "Allocate more and activate waiting users")
		if strings.Contains(w.Body.String(), "Request more") {
			t.Errorf("%s offers to buy what the contract has", path)
		}
	}
	const path = "/instances/1/admit?area=primary"
	w := send("GET", path, "")
	wantPage(t, w, 200, "will get 5 users in primary instead of 3",
		"2 users will be activated: zoe, bob.", "1 person will still be waiting.")
	_, confirms, _ := strings.Cut(w.Body.String(), `name="_confirms" value="`)
	send("POST", path, "users=5&_confirms="+confirms[:64])
	if want := `{"allocation":{"primary":5}}{"accounts":[{"area":"primary","name":"zoe"},{"area":"primary","name":"bob"}]}`; sent != want {
		t.Errorf("the form sent %s", sent)
	}
}

// Q5: three tickets of one user are one person waiting.
func TestAQueueCountsPeople(t *testing.T) {
	send := scripted(t, map[string]http.HandlerFunc{
		"/v1/pools/a": answers(200, `{"definition":{"name":"a","queue_limit":9,"login_domain":"acme.example"},"state":"active","use":{"waiting":3}}`),
		"/v1/pools/a/tickets": answers(200, `{"tickets":[{"user":"bob","state":"offered"},{"user":"ann","state":"waiting"},
			{"user":"Ann","state":"waiting"},{"user":"ann@acme.example","state":"waiting"}]}`),
	})
	wantPage(t, send("GET", "/pools/a", ""), 200, "1 person is waiting, with 3 requests.")
}

func TestPoolShowsItsLastDay(t *testing.T) {
	expiry := time.Date(2027, 1, 11, 0, 0, 0, 0, time.UTC)
	for _, name := range []string{"Pacific/Honolulu", "UTC", "Europe/Paris", "Pacific/Kiritimati"} {
		zone, _ := time.LoadLocation(name)
		for _, own := range []time.Time{time.Date(2027, 1, 1, 0, 0, 0, 0, zone), time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)} {
			got := (&visit{zone: zone}).poolTerm(&apiv1.Pool{
				Definition: apiv1.PoolDefinition{ValidUntil: &own}, Ends: &own, Expiry: &expiry,
			})
			if got != "31 Dec 2026" {
				t.Errorf("%s: a pool that ends at %s runs until %s", name, own, got)
			}
		}
	}
}
