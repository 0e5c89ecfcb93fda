package console

import (
	"fmt"
	"net/http"
	"testing"
)

func TestRangeIsShownWithTheRecommendation(t *testing.T) {
	paths := reportsOfCad(t, `{"role":"operator"}`)
	paths["/v1/reports/verdict"] = func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/x-ndjson")
		fmt.Fprintln(w, `{"verdicts":[{"product":"cad","vendor":"first","advice":"buy","seats":20,"buy":9,`+
			`"range":{"lowest":12,"highest":29},"why":"Only 2026-03-11.","pools":[{"pool":"a"}]}]}`)
		fmt.Fprintln(w, `{"answer":{}}`)
	}
	send := scripted(t, paths)
	const words = "Buy 9 more seats, but check first: you need 12 to 29 in all"
	wantPage(t, send("GET", "/products", ""), 200, words)
	wantPage(t, send("GET", "/products/cad?vendor=first", ""), 200, words, "11 Mar 2026")
	wantPage(t, send("GET", "/reports/renewal", ""), 200, ">12 to 29<", "11 Mar 2026")
}
