package admin

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/connection"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

func customerShow(s *command.Session) error {
	answer, err := lookUpCustomer(s, s.Args[0])
	if err != nil {
		return err
	}
	return s.PrintAnswer(answer, showCustomer)
}

// lookUpCustomer reads the customer who has a name, or else the only one whom the search finds by exactly that text.
func lookUpCustomer(s *command.Session, text string) (*client.Answer[apiv1.Customer], error) {
	// A key must get into no URL and no error message, even with a typing error.
	const hyphensInKey = 7
	_, _, isIntact := connection.FindCredential(text)
	isKey := isIntact || connection.FindKey(text) != "" ||
		connection.MayBeSecret(text) && strings.Count(text, "-") == hyphensInKey
	var notFound error
	if !isKey {
		answer, err := s.Query1((*client.Client).Customer, text).Send()
		if client.CodeOf(err) != apiv1.CodeCustomerNotFound {
			return answer, err
		}
		notFound = err
	}

	found, err := s.Query1((*client.Client).Find, text).Send()
	if err != nil {
		return nil, cmp.Or(notFound, err)
	}
	var ids []string
	for _, x := range found.Value.Customers {
		if x.Exact {
			ids = append(ids, x.ID)
		}
	}

	switch len(ids) {
	case 0:
		return nil, noCustomerError(notFound, isIntact)
	case 1:
		return s.Query1((*client.Client).Customer, ids[0]).Send()
	}
	return nil, s.Usagef("%q could mean the customers %s", text, humanize.AbbreviateList(ids))
}

// noCustomerError is for a search without a result. notFound is the cluster's answer for a name, or nil for a key.
func noCustomerError(notFound error, isIntactKey bool) error {
	if e, isName := errors.AsType[*client.Error](notFound); isName {
		e.Detail += " No order or computer has exactly that name either."
		return notFound
	}
	if isIntactKey {
		return command.Failf(command.ExitNotFound, "The key has no typing error. To find all customers, "+
			"you need the role operator or auditor.", "no customer that you may see has this key")
	}
	return command.Failf(command.ExitNotFound, "Check each character.", "no customer has this key")
}

// showCustomer prints what the console's page about the customer shows. Scripts get their fields first.
func showCustomer(p *command.Page, customer apiv1.Customer) {
	p.Wide = true // for the labels that people read, such as "denials" for "refusals"
	details := customer.Details
	if details == nil || !p.AtTerminal() {
		p.Fields(noun.CustomerColumns().Details(customer)...)
	}
	if details == nil {
		return
	}

	p.Gap()
	p.SafeLine("%s", strings.Join(append([]string{details.Summary}, details.Problems...), " "))
	showList(p, noun.LicenseColumns(), noun.LicensesOf(details))
	balances := noun.BalancesOf(details.Contracts...)
	showList(p, noun.BalanceColumns(), balances)
	for _, note := range noun.BalanceNotes(balances) {
		p.Paragraph("%s", note)
	}
	showList(p, noun.ComputerColumns(), details.Leases)
	showList(p, noun.AttemptColumns(), noun.AttemptsOf(details))
	showList(p, noun.KeyColumns(), details.Keys)
	showList(p, noun.OrderColumns(), noun.OrdersOf(details))
	if details.More {
		p.Paragraph("`licet lease list` and `licet denials` have the remaining seats and denials.")
	}
	if !p.AtTerminal() {
		return
	}

	p.Gap()
	p.Fields(noun.CustomerColumns().Details(customer)...)
	for _, x := range noun.SigningTasksOf(customer, time.Now()) {
		p.Gap()
		p.SafeLine("%s:\n  %s", x.Task, x.Command)
	}
}

func showList[T any](p *command.Page, columns noun.Table[T], items []T) {
	if len(items) > 0 {
		p.Gap()
		p.PrintList(columns, items)
	}
}
