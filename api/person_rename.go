package api

import (
	"cmp"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/warnings"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

// renamePerson gives a person of the cluster's owner, or of one customer, a new name (rule R9).
func (s *service) renamePerson(c *call) (any, error) {
	name := names.Key(c.form.Text("name", checkOnePerson))
	command := &fsmpb.RenamePerson{
		User: name, NewName: names.Key(c.form.Text("new_name", checkNewName)),
		Customer: c.customer, SamePerson: c.form.Bool("same_person"),
	}
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	command.Users = names.Spellings(name)[1:]
	outcome, err := s.submit(c, command)
	if err != nil {
		return nil, err
	}

	v := s.viewWithChange(c, command, outcome).ForCustomer(c.customer)
	result := outcome.GetRenamed()
	return apiv1.PersonRenamed{
		Name: result.GetUser(), NewName: result.GetNewName(), Pools: result.GetPools(), Groups: result.GetGroups(),
		Tokens: convert.TokenNames(v, result.GetTokens()), Instances: convert.InstanceNames(v, result.GetInstances()),
		Blocked: result.GetBlocked(), Tickets: result.GetTickets(),
		Warnings: warnings.AfterRename(v, c.principal, result),
	}, nil
}

// checkNewName is stricter than checkOnePerson, which must accept any name that a program has sent.
func checkNewName(field, name string) error {
	return cmp.Or(checkOnePerson(field, name), accountlist.CheckPerson(names.Person(name)))
}
