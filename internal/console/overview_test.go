package console

import (
	"net/http"
	"testing"
)

// D5: the first page says that the time is wrong, and what to do.
func TestOverviewTellsOfAWrongTime(t *testing.T) {
	send := scripted(t, map[string]http.HandlerFunc{"/v1/status": answers(200, `{"time_ahead_ms":7200000}`)})
	wantPage(t, send("GET", "/", ""), 200, "2 hours ahead", "licet cluster set-clock")
}

func TestPagesTellHowFarBackHistoryReaches(t *testing.T) {
	send := scripted(t, map[string]http.HandlerFunc{"/v1/status": answers(200, `{"id":"lyon","history":{"since":"2026-06-01T12:00:00Z","reach_days":200,"wanted_days":365}}`)})
	wantPage(t, send("GET", "/", ""), 200, "200 days, which is less than the target of 365 days",
		"Raise audit.total_bytes")
	wantPage(t, send("GET", "/cluster", ""), 200, "Oldest audit entry", "will cover 200 days")
}

// O5, O7: pages say that a pool is watched, when it was seen, and that it is stale.
func TestPagesTellOfAStalePool(t *testing.T) {
	const pool = `{"definition":{"name":"cae.fem","contract":"own:cae.fem","size":4,"products":{"fem":{}}},"state":"active",
		"watch":{"server":"cae","stale":true,"seen":"2026-06-01T12:00:00Z"},"use":{"products":{"fem":{"free":0,"none_free":"stale"}}}}`
	send := scripted(t, map[string]http.HandlerFunc{"/v1/pools": answers(200, `{"pools":[`+pool+`]}`), "/v1/pools/cae.fem": answers(200, pool)})
	wantPage(t, send("GET", "/", ""), 200, "Monitored server cae has 1 stale pool", "1 item needs attention")
	wantPage(t, send("GET", "/pools/cae.fem", ""),
		200, "monitored on server cae and last seen", "1 Jun", "This pool&#39;s data is stale")
}
