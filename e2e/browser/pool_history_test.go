//go:build suites

package browser

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// poolsPastAndQueue has dana change a pool, read what that does to the recommendation, and undo it. Then she and the
// help desk scan some lists.
func poolsPastAndQueue(t *testing.T, w *week) {
	undoneChanges(t, w)
	removedJobs(t, w)

	first, last := time.Now().AddDate(0, 0, -9), time.Now().AddDate(0, 0, -3)
	b := w.dana().click("Products", "mesh").sees("not First day").fill("Period", "days")
	b.fill("First day", last.Format(time.DateOnly), "Last day", first.Format(time.DateOnly)).click("Show").
		complains("Last day", "must not be after")
	b.fill("First day", first.Format(time.DateOnly), "Last day", last.Format(time.DateOnly)).click("Show").
		sees("Usage from " + first.Format("2 Jan 2006") + " to " + last.Format("2 Jan 2006"))

	b.at(phone).click("Audit")
	if got := b.eval(b.field("Pool") + `.list.options[0].value`); got != "cad-bordeaux" {
		t.Errorf("the first pool that the field suggests is %q", got)
	}
	height := inBrowser(b, chromedp.Evaluate[float64](
		`(body => body.offsetHeight / body.rows.length)(document.querySelector("tbody"))`))
	if height > 100 {
		t.Errorf("on a phone, an audit entry is %.0f pixels high", height)
	}
}

func undoneChanges(t *testing.T, w *week) {
	latest := func() string {
		pool, err := w.Client.Pool(t.Context(), "mesh-lyon")
		w.dana().must(nil, err)
		return fmt.Sprint("Undo: change ", pool.Value.Revision)
	}
	w.dana().must(w.Client.PutGroup(t.Context(), "board", apiv1.GroupMembers{Users: []string{"ceo@acme.example"}}))
	b := w.dana().click("Pools", "mesh-lyon", "Access rules", "Reserve seats").
		fill("Reservation name", "board", "Seats", "2")
	b.eval(fmt.Sprintf(`(list => (list.value = "board", list.dispatchEvent(new Event("change")), ""))(%s)`,
		b.field("Add to For these groups")))
	if got := b.value("For these groups"); got != "board" {
		t.Errorf("choosing a group has entered %q", got)
	}
	b.click("Save", "Confirm: Save")
	reserved := latest()
	b = w.dana().click("Products", "mesh").
		sees("In pool mesh-lyon, the reservation board costs 2 seats.")

	b.click("Pools", "mesh-lyon", "Settings", "Edit the settings").
		fill("Seats", "30", "Time that a checked-in seat is kept for its user", "5 min").click("Save", "Confirm: Save")
	resized := latest()
	b = w.dana().sees("are not allocated to any pool", "not mesh-bordeaux is too small")

	b.click("Pools", "mesh-lyon", "History").sees("dana@acme.example", "Created the pool",
		"to 30; time that a checked-in seat is kept for its user from none to 5 minutes")
	b.click(reserved).sees("Nothing has changed yet", "Reservations of mesh with board without board").
		click("Confirm: Undo the change").sees("The change was undone", "Reservations of mesh: removed board")
	b.click(reserved).sees("is already undone").click("Cancel")
	b.at(phone).click(resized).sees("Seats 30").click("Confirm: Undo the change").sees("Seats from 30 to")
}

func removedJobs(t *testing.T, w *week) {
	queue := func(job string) *apiv1.Ticket {
		done, err := w.Client.Checkout(t.Context(), apiv1.Checkout{
			Pool: "solver-bordeaux", Product: "solver", User: "bob@acme.example", Client: "node-7", Job: job,
			Count: 16, Queue: true,
		})
		w.dana().must(nil, err)
		return done.Value.Ticket
	}
	button := func(x *apiv1.Ticket) string { return fmt.Sprintf("Remove: ticket %d of bob@acme.example", x.ID) }
	wing, tail := queue("wing-load"), queue("tail-load")

	b := w.dana().click("Pools", "solver-bordeaux").sees("bob@acme.example node-7 wing-load solver")
	b.click(button(wing)).sees("The job wing-load on node-7 will stop waiting").fill("Reason", "on holiday").
		click("Confirm: Remove the request").sees("was removed", "not wing-load")
	b.click("Audit").sees("was removed by dana@acme.example, with the note “on holiday”")
	w.helpDesk().open(w.url("/people/bob@acme.example")).click(button(tail), "Confirm: Remove the request").
		sees("The request of bob@acme.example was removed", "on holiday")

	if _, err := w.Client.KeepTicket(t.Context(), tail.ID, tail.Handle); client.CodeOf(err) != apiv1.CodeTicketGone {
		t.Errorf("the removed job gets the error %v", err)
	}
}
