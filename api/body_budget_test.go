package api_test

import (
	"fmt"
	"io"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/contracts"
	"github.com/licet/licet/internal/system/intake"
)

// The largest allowed body takes little memory to decode, whatever it contains.
func TestBodyTakesLittleMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("long: decodes large bodies")
	}
	for _, item := range []string{`0`, `""`, `[]`, `{}`, `{"a":0}`, `[[[[[[0]]]]]]`} {
		body := []byte(`{"a":[` + strings.Repeat(item+",", 4<<20/(len(item)+1)) + "0]}")
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := api.DecodeBody(body)
		runtime.ReadMemStats(&after)
		took := (after.TotalAlloc - before.TotalAlloc) >> 20
		if err == nil || !strings.Contains(err.Error(), "exceeds the limit of") || took > 50 {
			t.Errorf("a list of %s took %d MiB: %v", item, took, err)
		}
	}
	account := `{"name":"a","area":"b","external_id":"c","state":"active","line":2}`
	if _, err := api.DecodeBody([]byte(`{"accounts":[` + strings.Repeat(account+",", accounts.MaxInline-1) + account + "]}")); err != nil {
		t.Errorf("the longest list: %v", err)
	}
}

func TestLongBodiesTakeTurns(t *testing.T) {
	f, _ := newAccountFixture(t)
	bodies := api.Bodies(f.handler)
	list := func(name string, padding int) request {
		return request{
			method: "POST", path: "/v1/instances/2/imports",
			body: fmt.Sprintf("name,area,state\n%s,primary,No%s", name, strings.Repeat("\n", padding)),
		}
	}
	if !bodies.TryAcquire(api.BodyRoom) {
		t.Fatal("the room is not free")
	}
	f.do(list("long", api.ShortBody).with("Licet-Timeout-Ms", "100")).want(503).refused(apiv1.CodeOverloaded)
	f.do(list("short", 1)).want(200)
	bodies.Release(api.BodyRoom)
	f.do(list("long", api.ShortBody)).want(200)
	f.do(list("long", api.ShortBody)).want(409)
	f.do(list("=wrong", api.ShortBody).bad()).want(400)
	if !bodies.TryAcquire(api.BodyRoom) {
		t.Error("a request has kept its room")
	}
}

func TestArrivingBodiesAreBounded(t *testing.T) {
	f, _ := newAccountFixture(t)
	list := func(name string, padding int) request {
		return request{
			method: "POST", path: "/v1/instances/2/imports",
			body: fmt.Sprintf("name,area,state\n%s,primary,No%s", name, strings.Repeat("\n", padding)),
		}
	}
	fill := func() (release func()) {
		for used := 0; used < intake.MaxTotalBytes; {
			share := contracts.ScaledQuota(intake.MaxSenderBytes, intake.MaxTotalBytes, used)
			body, done := api.Arriving(f.handler).
				Count(strconv.Itoa(used),
					io.NopCloser(strings.NewReader(strings.Repeat("x", intake.UncountedBytes+share))))
			used += share
			if release == nil {
				release = done
			}
			if _, err := io.Copy(io.Discard, body); err != nil {
				t.Fatalf("a request has kept its part of the budget: %v", err)
			}
		}
		return release
	}
	f.do(list("first", intake.UncountedBytes)).want(200)
	f.do(list("=wrong", intake.UncountedBytes).bad()).want(400)
	release := fill()
	f.do(list("long", intake.UncountedBytes)).want(503).refused(apiv1.CodeOverloaded)
	f.do(list("short", 1)).want(200)
	release()
	f.do(list("long", intake.UncountedBytes)).want(200)
}
