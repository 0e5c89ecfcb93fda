package history

import (
	"cmp"
	"strings"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/admin/wording"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// personShow shows on a terminal what the console's page about a person shows. Anywhere else, it exports their data.
func personShow(s *command.Session) error {
	if !s.AtTerminal() || s.IsSet("out") {
		return s.ExportPersonalData("the data about "+s.Args[0], (*client.Client).Person)
	}

	narrator := newNarrator()
	query := s.Query1((*client.Client).PersonSummary, client.PersonQuery{Name: s.Args[0]})
	return query.Print(func(p *command.Page, person apiv1.PersonSummary) {
		view := wording.Person{Narrator: narrator, PersonSummary: person}
		if problem := view.Diagnose(false); problem != nil {
			p.SafeLine("%s", humanize.JoinNonEmpty(" ", problem.Title, problem.Text))
		}
		p.Gap()
		showPersonFacts(p, person)
		showPersonSeats(p, person)
		showPersonEvents(p, narrator, person)
		if person.More {
			s.Note("this isn't all of their seats and requests; `licet lease list --user %s` has the seats",
				humanize.ShellQuote(person.Name))
		}
		s.Note("add --out FILE to export all data that is stored about them")
	})
}

func showPersonFacts(p *command.Page, person apiv1.PersonSummary) {
	var state any = "not blocked"
	switch {
	case person.BlockedAs != "":
		state = "blocked, as " + person.BlockedAs
	case person.BlockedFrom != nil:
		state = noun.Textf("will be blocked on %s", *person.BlockedFrom)
	}

	var licenses []string
	for _, x := range person.Accounts {
		state := cmp.Or(wording.BlockReasons[x.Account.Reason], string(x.Account.State))
		licenses = append(licenses, x.Instance+" ("+x.Account.Area+", "+state+")")
	}

	p.Fields(
		"person", person.Name,
		"name", person.DisplayName,
		"state", state,
		"groups", cmp.Or(strings.Join(humanize.SortedNames(person.Groups), ", "), "none"),
		"named user on", licenses,
		"holds", wording.CountSeats(person.Leases),
	)
}

func showPersonSeats(p *command.Page, person apiv1.PersonSummary) {
	if len(person.Leases) > 0 {
		p.Gap()
		p.PrintList(noun.LeaseColumns.Without("user"), person.Leases)
	}
	if len(person.Tickets) > 0 {
		p.Gap()
		p.PrintList(noun.TicketColumns.Without("user"), person.Tickets)
	}
}

// showPersonEvents lists the latest denials, and the latest of the other events.
func showPersonEvents(p *command.Page, narrator *wording.Narrator, person apiv1.PersonSummary) {
	const latest = 5
	var denials, others [][]any
	for _, event := range person.Events {
		rows := &others
		if strings.Contains(event.Seat.Event, "denial") || event.Seat.Event == "refused" {
			rows = &denials
		}
		if len(*rows) < latest || p.Wide {
			sentence := narrator.DescribeSeatEvent(event, ui.PlainPhrase(event.By), false)
			*rows = append(*rows, []any{event.Time, noun.Prose(sentence.String())})
		}
	}

	p.Gap()
	if len(denials) == 0 && person.Previous == 0 {
		p.Line("No denials since %s.", person.Since.UTC().Format(humanize.DayLayout))
	} else if len(denials) == 0 {
		p.Line("No denials among their latest %d events.", len(person.Events))
	}
	p.Table([]string{"WHEN", "LATEST DENIALS!"}, denials)
	p.Gap()
	p.Table([]string{"WHEN", "LATEST ACTIVITY!"}, others)
}
