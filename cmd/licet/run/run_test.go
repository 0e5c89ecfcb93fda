package run

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
)

func TestEachPlaceInTheQueueIsSaidOnce(t *testing.T) {
	f := commandtest.NewFake(t, 200, "")
	f.Config.Handler = commandtest.QueueHandler(1_000_000)
	got := run(t, commandtest.EnvironFor(f.Server), strings.Fields("run design cad --wait 1s -- true")...)
	if got.Code != command.ExitRefused || strings.Count(got.Err, "position 2") != 1 {
		t.Errorf("run --wait 1s: got %+v, want exit 3 and the queue position once", got)
	}
}

// A job says its position for its product, and polls its ticket while the query for the cause is still unanswered.
func TestSlowQueriesDontHoldUpTheWait(t *testing.T) {
	asked := make(chan context.Context, 1)
	f := commandtest.NewFake(t, 200, "")
	f.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		switch path := r.URL.Path; {
		case path == "/v1/checkouts":
			w.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(w, `{"ticket":{"id":7,"pool":"design","product":"cad","state":"waiting","position":901,"product_position":1,"ticket_ttl":120,"handle":"h"}}`)
			return
		case strings.Contains(path, "expla"):
			select {
			case asked <- r.Context():
			default:
			}
			<-r.Context().Done()
		case path == "/v1/tickets/7" && (<-asked).Err() != nil:
			t.Error("the job polled only after it had given up its query")
		}
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusForbidden)
		_, _ = io.WriteString(w, `{"code":"forbidden"}`)
	})

	got := run(t, commandtest.EnvironFor(f.Server), strings.Fields("run design cad -- true")...)
	if want := "position 1 for cad (position 901 in the whole queue)"; !strings.Contains(got.Err, want) {
		t.Errorf("got %+v, want %q", got, want)
	}
}

func TestRunNamesNoCommands(t *testing.T) {
	err := seatrequest.ForEndUser(&client.Error{Detail: "There is no pool desk.", Next: "`licet pool list` shows the pools."})
	if e, ok := errors.AsType[*client.Error](err); !ok || e.Next != "Tell your license administrator." {
		t.Errorf("ForEndUser = %+v, want advice to tell the license administrator", e)
	}
}

func TestRunRefusesWrongRequests(t *testing.T) {
	var many string
	for i := range maxProducts {
		many += fmt.Sprint(" --also p", i)
	}
	for flags, want := range map[string]string{
		"--also cad":            "cad is named twice",
		"--also a-b --also a.b": "a.b is named twice",
		"--also db=0":           `--also "db=0"`,
		"--also db=2@one":       "PRODUCT",
		"--also db@":            "SEAT",
		"--also /db":            "POOL",
		"--also a/b/c":          "PRODUCT",
		many:                    "17 products, but the maximum is 16",
		"--seat a --count 2":    "--count can't be 2",
		"--seat=":               "--seat",
		"--job=":                "--job",
		"--priority 5x":         "such as 2h",
		"--priority -1m":        "such as 2h",
		"--priority 721h":       "to 30 days",
	} {
		run.Want(t, command.ExitUsage, want, strings.Fields("run cad "+flags+" -- true")...)
	}
}
