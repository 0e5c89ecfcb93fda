package history

import (
	"cmp"
	"slices"
	"time"

	"github.com/licet/licet/admin/wording"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
)

// A terminal shows audit entries in the console's sentences.

func newNarrator() *wording.Narrator { return wording.NewNarrator(wording.Terminal{}) }

// showSentences lists audit entries on a terminal.
func showSentences(p *command.Page, entries []apiv1.AuditRow) {
	header := []string{"ENTRY", "WHEN!", "WHAT HAPPENED!"}
	if p.Wide {
		header = append(header, "ACTOR", "TOKEN", "KIND", "OUTCOME")
	}

	var rows [][]any
	for _, entry := range entries {
		rows = append(rows, []any{
			entry.Seq, entry.Time, sentenceOf(entry),
			noun.Actor(entry), noun.ActorToken(entry), entry.Kind, entry.Outcome,
		})
	}
	p.Table(header, rows)
}

func sentenceOf(entry apiv1.AuditRow) noun.Prose {
	return noun.Prose(newNarrator().NewEntry(entry).Summary().String())
}

// readForTerminal reads a screenful of entries. It leaves out licet's bookkeeping, unless a flag asks for that.
func readForTerminal(
	s *command.Session, c *client.Client, page client.AuditPage, options []client.ReadOption,
) (*client.Answer[apiv1.AuditList], error) {
	const screenful, minLaterPage, maxRequests = 25, 50, 20
	wanted := cmp.Or(page.Limit, screenful)
	page.Limit, page.Results = wanted, true
	if s.Bool("all") || s.IsSet("kind") || s.IsSet("request-id") {
		return c.SearchAudit(s.Ctx(), page, options...)
	}

	page.Without = noun.InternalKinds
	if s.Bool("changes") {
		page.Without = noun.RoutineKinds + ",observe" // a monitored server's checkouts are no changes either
	}
	page.WithoutRenewals = true
	forward := page.After != nil || !page.From.IsZero()
	var shown apiv1.AuditList
	for request := 1; ; request++ {
		answer, err := c.SearchAudit(s.Ctx(), page, options...)
		if err != nil {
			return nil, err
		}

		// Only the entry itself tells whether it is routine, so the node can't leave all of them out.
		list := &answer.Value
		list.Rows = slices.DeleteFunc(list.Rows, wording.IsRoutine)
		list.Missing = slices.Concat(shown.Missing, list.Missing)
		if more := mergePages(list, shown.Rows, wanted, forward); !more || request == maxRequests {
			return answer, nil
		}

		shown = *list
		page.Limit = max(wanted, minLaterPage)
		if forward {
			page.After, page.From = &list.Next, time.Time{}
		} else {
			page.Before = list.Previous
		}
	}
}

// mergePages adds the entries that were found earlier to a list, and cuts it to the wanted length. It reports whether
// the search should go on.
func mergePages(list *apiv1.AuditList, found []apiv1.AuditRow, wanted int, forward bool) (more bool) {
	if forward {
		list.Rows = slices.Concat(found, list.Rows)
		if len(list.Rows) > wanted {
			list.Rows = list.Rows[:wanted]
			list.Next = list.Rows[wanted-1].Seq
		}
		return len(list.Rows) < wanted && list.Next != 0
	}

	list.Rows = slices.Concat(list.Rows, found)
	if len(list.Rows) > wanted {
		list.Rows = list.Rows[len(list.Rows)-wanted:]
		list.Previous = list.Rows[0].Seq
	}
	return len(list.Rows) < wanted && list.Previous != 0
}
