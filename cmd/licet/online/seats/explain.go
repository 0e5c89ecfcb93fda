package seats

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Explain is `licet explain`.
func Explain() *cli.Command {
	return command.Verb{
		Name: "explain", Usage: "show why a checkout is granted or denied", Args: []string{"[POOL]", "PRODUCT"},
		Run: explain,
		Flags: command.ReadFlags(append(checkoutFlags(),
			command.StringFlag("ticket", "explain the user's ticket `N`, if they have several on that host"),
			command.StringFlag("address", "assume that the request comes from the address `IP`"))...),
		About: "Shows the conditions that would deny the checkout now, without changing anything. -o wide also\n" +
			"shows the conditions that are met.\n" +
			"With --user but without --client, licet assumes the host of that user's last checkout. It also\n" +
			"checks the API token that they last used on that host.\n" +
			"If they are already in the queue, it shows what their ticket waits for, or its offer.\n" +
			"Without POOL, licet checks every pool that has the product.\n" +
			"To see past denials, run `licet denials --user USER`.",
	}.Command()
}

func explain(s *command.Session) error {
	namesUser := s.IsSet("user")
	guessesHost := namesUser && !s.IsSet("client")
	request, err := readCheckout(s)
	ticket, ticketErr := s.IDFlag("ticket")
	if err := cmp.Or(err, ticketErr); err != nil {
		return err
	}
	fetch := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Explanation], error) {
		if guessesHost {
			request.Client = cmp.Or(lastHost(s, c, request.User, request.Product), request.Client)
		}
		if s.IsSet("address") {
			o = append(o, client.FromAddress(s.String("address")))
		}
		if ticket != 0 {
			o = append(o, client.ForTicket(ticket))
		}
		if namesUser {
			o = append(o, client.WithUsersToken())
		}
		return c.Explain(s.Ctx(), request, o...)
	}
	answer, err := s.QueryFunc(fetch).Send()
	if err != nil {
		return err
	}
	return s.PrintAnswer(answer, func(p *command.Page, explanation apiv1.Explanation) {
		// A pipe gets the table, unless licet has guessed the host, which only the sentence names.
		p.Brief = p.Short || p.Brief && guessesHost
		showExplanation(p, request, explanation)
	})
}

func showExplanation(p *command.Page, request apiv1.Checkout, explanation apiv1.Explanation) {
	switch {
	case p.Brief && explanation.Ticket != nil:
	case p.Brief:
		showFailures(p, request, explanation)
	case explanation.Pool != "": // set only if the request left the choice of the pool to licet
		showPoolAnswers(p, explanation)
	default:
		showConditions(p, explanation)
	}
	showOwnTicket(p, explanation)
	if explanation.Balance != nil {
		p.SafeLine("%s", noun.DescribeBalance(request.Product, *explanation.Balance))
	}
}

// showOwnTicket says what the user's ticket waits for, if they have one.
func showOwnTicket(p *command.Page, explanation apiv1.Explanation) {
	if explanation.Ticket == nil {
		return
	}

	if !p.Brief {
		p.Line("That answer is for a further request.\n")
	}
	p.SafeLine("%s", noun.DescribeOwnTicket(*explanation.Ticket))
	showFailed(p, explanation.WaitsFor)
}

// lastHost is the host of a user's last checkout, granted or not, and preferably of the product. It may be "".
func lastHost(s *command.Session, c *client.Client, user, product string) string {
	// A help desk may read only the user's summary. The audit trail reaches further back.
	if summary, err := c.PersonSummary(s.Ctx(), client.PersonQuery{Name: user, Product: product}); err == nil {
		for _, recent := range summary.Value.Chances {
			if recent.Client != "" {
				return recent.Client
			}
		}
	}

	a, err := c.SearchAudit(s.Ctx(), client.AuditPage{User: user, Kind: "checkout", Limit: 1})
	if err != nil || len(a.Value.Rows) == 0 {
		return ""
	}
	var subject struct{ Client string }
	_ = json.Unmarshal(a.Value.Rows[0].Subject, &subject) // after an error, the host stays empty
	return subject.Client
}

func isFailed(c apiv1.Condition) bool { return c.Outcome == apiv1.ConditionOutcomeFails }

// showFailures says in one line whether the checkout would be granted, and then lists the conditions that fail.
func showFailures(p *command.Page, request apiv1.Checkout, explanation apiv1.Explanation) {
	requester := command.Sanitise(request.User + " on " + request.Client)
	if explanation.Granted {
		p.Line("%s would be granted %s from pool %s.", requester, request.Product,
			command.Sanitise(cmp.Or(explanation.Pool, request.Pool)+noun.UnlessDenyingTokens(explanation)))
		return
	}
	p.Line("%s would be denied %s:", requester, request.Product)
	conditions := explanation.Conditions
	if len(explanation.Pools) > 0 {
		conditions = nil
		for _, pool := range explanation.Pools {
			conditions = slices.Concat(conditions, pool.Conditions)
		}
	}
	showFailed(p, conditions)
}

// showFailed lists each failure once, although several pools may have it.
func showFailed(p *command.Page, conditions []apiv1.Condition) {
	shown := map[string]bool{}
	for _, c := range conditions {
		if isFailed(c) && !shown[c.Detail] {
			shown[c.Detail] = true
			code := " (" + string(c.Code) + ")"
			if p.AtTerminal() {
				code = ""
			}
			p.SafeLine("  %s%s", c.Detail, code)
		}
	}
}

func showConditions(p *command.Page, explanation apiv1.Explanation) {
	rows := make([][]any, len(explanation.Conditions))
	for i, c := range explanation.Conditions {
		rows[i] = []any{noun.Words(c.Name), humanize.CodeToWords(c.Outcome), c.Code, noun.Prose(c.Detail)}
	}
	p.Table([]string{"CONDITION", "OUTCOME", "CODE|CODE|", "WHY!"}, rows)
	if explanation.Granted {
		p.Line("\nThe checkout would be granted.")
		showDenyingTokens(p, explanation)
	} else {
		p.Line("\nThe checkout would be denied.")
	}
}

// showDenyingTokens has a line of its own, because scripts look for the line before it.
func showDenyingTokens(p *command.Page, explanation apiv1.Explanation) {
	if clause := noun.UnlessDenyingTokens(explanation); clause != "" {
		p.SafeLine("That is%s.", clause)
	}
}

// showPoolAnswers has a line for each pool that would grant the request, and for each condition that
// fails in the others.
func showPoolAnswers(p *command.Page, explanation apiv1.Explanation) {
	var rows [][]any
	for _, pool := range explanation.Pools {
		if pool.Granted {
			rows = append(rows, []any{pool.Pool, "grants", "", ""})
		}
		for _, c := range pool.Conditions {
			if isFailed(c) {
				answer := p.ChooseWording("refuses|refuses|denies")
				rows = append(rows, []any{pool.Pool, answer, c.Code, noun.Prose(c.Detail)})
			}
		}
	}
	p.Table([]string{"POOL", "ANSWER", "CODE|CODE|", "WHY!"}, rows)
	if explanation.Granted {
		p.SafeLine("\nThe checkout would be granted by pool %s.", explanation.Pool)
		showDenyingTokens(p, explanation)
	} else {
		p.SafeLine("\nThe checkout would be denied, with the reason from pool %s.", explanation.Pool)
	}
}
