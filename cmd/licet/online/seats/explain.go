package seats

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/seatrequest"
	"github.com/licet/licet/internal/humanize"
)

// Explain is `licet explain`.
func Explain() *cli.Command {
	return command.Verb{
		Name: "explain", Usage: "show why a checkout is granted or denied", Args: []string{"[POOL]", "PRODUCT"},
		Run: explain,
		Flags: command.ReadFlags(append(checkoutFlags(),
			command.StringFlag("address", "assume that the request comes from the address `IP`"))...),
		About: "Shows the conditions that would deny the checkout now, without changing anything. -o wide also\n" +
			"shows the conditions that are met.\n" +
			"With --user but without --client, licet assumes the host of that user's last checkout, if your\n" +
			"role can read the audit trail. Without POOL, licet checks every pool that has the product.\n" +
			"To see past denials, run `licet denials --user USER`.",
	}.Command()
}

func explain(s *command.Session) error {
	guessesHost := s.IsSet("user") && !s.IsSet("client")
	request, err := readCheckout(s)
	if err != nil {
		return err
	}
	fetch := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Explanation], error) {
		if guessesHost {
			request.Client = cmp.Or(lastHost(s, c, request.User), request.Client)
		}
		if s.IsSet("address") {
			o = append(o, client.FromAddress(s.String("address")))
		}
		return c.Explain(s.Ctx(), request, o...)
	}
	answer, err := command.QueryFunc(s, fetch).Send()
	if err != nil {
		return seatrequest.ExplainOlderNode(err)
	}
	// LegacyOutput keeps the table that earlier releases printed, for scripts. Those releases rejected --user without
	// --client, so no script depends on the table in that case.
	s.LegacyOutput = s.LegacyOutput && !guessesHost
	return command.PrintAnswer(s, answer, func(p *command.Page, explanation apiv1.Explanation) {
		switch {
		case p.Brief:
			showFailures(p, request, explanation)
		case explanation.Pool != "": // set only if the request left the choice of the pool to licet
			showPoolAnswers(p, explanation)
		default:
			showConditions(p, explanation)
		}
	})
}

// lastHost is the host of a user's last checkout, granted or not. It is "" if the audit trail doesn't say.
func lastHost(s *command.Session, c *client.Client, user string) string {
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
			command.Sanitise(cmp.Or(explanation.Pool, request.Pool)))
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
	for _, c := range conditions {
		if isFailed(c) {
			p.SafeLine("  %s (%s)", c.Detail, string(c.Code))
		}
	}
}

func showConditions(p *command.Page, explanation apiv1.Explanation) {
	rows := make([][]string, len(explanation.Conditions))
	for i, c := range explanation.Conditions {
		rows[i] = []string{c.Name, humanize.CodeToWords(c.Outcome), string(c.Code), c.Detail}
	}
	p.Table([]string{"CONDITION", "OUTCOME", "CODE", "WHY"}, rows)
	if explanation.Granted {
		p.Line("\nThe checkout would be granted.")
	} else {
		p.Line("\nThe checkout would be denied.")
	}
}

// showPoolAnswers has a line for each pool that would grant the request, and for each condition that
// fails in the others.
func showPoolAnswers(p *command.Page, explanation apiv1.Explanation) {
	var rows [][]string
	for _, pool := range explanation.Pools {
		if pool.Granted {
			rows = append(rows, []string{pool.Pool, "grants", "", ""})
		}
		for _, c := range pool.Conditions {
			if isFailed(c) {
				rows = append(rows, []string{pool.Pool, "refuses", string(c.Code), c.Detail})
			}
		}
	}
	p.Table([]string{"POOL", "ANSWER", "CODE", "WHY"}, rows)
	if explanation.Granted {
		p.SafeLine("\nThe checkout would be granted by pool %s.", explanation.Pool)
	} else {
		p.SafeLine("\nThe checkout would be denied, with the reason from pool %s.", explanation.Pool)
	}
}
