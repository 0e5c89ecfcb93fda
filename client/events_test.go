package client_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// tells returns a step that streams the given events. It then hangs up, or stays open in silence if
// goesOn is set.
func tells(goesOn bool, text ...string) step {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		_, _ = io.WriteString(w, strings.Join(text, ""))
		_ = http.NewResponseController(w).Flush()
		if goesOn {
			<-r.Context().Done()
		}
		panic(http.ErrAbortHandler)
	}
}

func event(n int) string {
	return fmt.Sprintf("id: %d\nevent: expired\ndata: {\"seq\":%d,\"event\":\"expired\"}\n\n", n, n)
}

// collect reads events up to the given number, for an hour at most.
func collect(t *testing.T, c *client.Client, f client.EventFilter, last uint64) (seqs []uint64, err error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	for row, err := range c.Events(ctx, f) {
		if err != nil {
			return seqs, err
		}
		seqs = append(seqs, row.Seq)
		if row.Seq == last {
			break
		}
	}
	return seqs, nil
}

// Each event arrives once and in order, whatever happens to the nodes. Here one breaks off within
// an event, one falls silent, one is down for longer than the timeout, and one lacks the next rows.
func TestEventsGoOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		outage := func(w http.ResponseWriter, r *http.Request) {
			if time.Since(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)) < 5*time.Minute {
				problem(503, "no_leader", "Retry-After", "1")(w, r)
				return
			}
			tells(true, "retry: 1000\nid: 5\n\n", event(6))(w, r)
		}
		n := newNetwork(t, map[string][]step{
			"a:1": {tells(false, "retry: 1000\nid: 1\n\n", event(2), event(3)[:30]), problem(404, "audit_row_not_found"), outage},
			"b:1": {tells(true, "id: 2\n\n", event(3), ": alive\nid: 4\n\n"), tells(false, "id: 4\n\n", event(5)), outage},
		})
		got, err := collect(t, n.client(t, client.Options{}, "a:1", "b:1"), client.EventFilter{Pool: "design"}, 6)
		if err != nil || fmt.Sprint(got) != "[2 3 5 6]" {
			t.Errorf("got events %v and error %v, want [2 3 5 6]", got, err)
		}
		uris := map[string]bool{}
		for _, x := range n.seen() {
			uris[x.uri] = true
		}
		if len(uris) != 4 || !uris["/v1/events?pool=design"] || !uris["/v1/events?after=5&pool=design"] ||
			!uris["/v1/events?after=2&pool=design"] || !uris["/v1/events?after=4&pool=design"] {
			t.Errorf("asked were %v", uris)
		}
	})
}

// The stream ends with an error if no node can help. It ends without an error when its context
// ends.
func TestEventsGiveUp(t *testing.T) {
	for want, steps := range map[apiv1.Code][]step{
		apiv1.CodeAuditRowNotFound: {problem(404, "audit_row_not_found")},
		apiv1.CodeForbidden:        {problem(403, "forbidden")},
		apiv1.CodeNoLeader:         {problem(503, "no_leader")},
		client.CodeUnreachable:     {refused},
		client.CodeBadAnswer:       {tells(true, "id: 3\ndata: [\n\n")},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := newNetwork(t, map[string][]step{"a:1": steps, "b:1": steps})
			got, err := collect(t, n.client(t, client.Options{}, "a:1", "b:1"), client.EventFilter{}, 6)
			if client.CodeOf(err) != want || len(got) > 0 {
				t.Errorf("want code %s and no events, got events %v and error %v", want, got, err)
			}
		})
	}
	// The only node that might have the next rows is down.
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t, map[string][]step{"a:1": {tells(false, event(1)), problem(404, "audit_row_not_found")}, "b:1": {refused}})
		got, err := collect(t, n.client(t, client.Options{}, "a:1", "b:1"), client.EventFilter{}, 6)
		if client.CodeOf(err) != apiv1.CodeAuditRowNotFound || len(got) != 1 {
			t.Errorf("got events %v and error %v, want one event and audit_row_not_found", got, err)
		}
	})
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t, map[string][]step{"a:1": {tells(true, event(1))}})
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		after, count := uint64(0), 0
		for row, err := range n.client(t, client.Options{}, "a:1").Events(ctx, client.EventFilter{After: &after}) {
			count++
			if err != nil || row.Seq != 1 {
				t.Errorf("got event %+v and error %v, want event 1", row, err)
			}
		}
		if count == 0 || ctx.Err() == nil {
			t.Errorf("%d events; the context %v", count, ctx.Err())
		}
	})
}
