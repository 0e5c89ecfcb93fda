package contracts

import (
	"context"
	"errors"
	"fmt"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

// Account is `licet account`. An account is a named user of an instance, which is one installation of an application.
// Its seats are divided into areas, such as primary and extranet, and each user belongs to one area.
// The argument INSTANCE is the instance's serial number.
func Account() *cli.Command {
	oneUser := []string{"INSTANCE", "NAME"}
	severalUsers := []string{"INSTANCE", "NAME..."}
	area := func() cli.Flag { return &cli.StringFlag{Name: "area", Usage: "the user's `AREA`"} }
	return command.Group("account", "manage the named users of an instance",
		command.Verb{
			Name: "create", Usage: "add named users to an instance", Args: severalUsers, Run: accountCreate,
			Flags: command.WriteFlags(area(),
				&cli.BoolFlag{Name: "blocked", Usage: "create the user as blocked, so that they take no seat"}),
			About: "NAME is a user name or an e-mail address. Only active users take a seat, so if no seat is free,\n" +
				"you can only create a blocked user. With several names, licet creates all users or none.",
		}.Command(),
		command.Verb{
			Name: "block", Usage: "block users, which frees their seats", Args: severalUsers,
			Flags: command.ReplaceFlags(),
			Run:   setAccountState(apiv1.AccountStateBlocked),
			About: "If one of the names is unknown, licet blocks nobody.",
		}.Command(),
		command.Verb{
			Name: "unblock", Usage: "activate a blocked user", Args: oneUser, Flags: command.ReplaceFlags(),
			Run: setAccountState(apiv1.AccountStateActive),
		}.Command(),
		command.Verb{
			Name: "update", BriefInPipes: true, Usage: "move a user to another area", Args: oneUser,
			Flags: command.ReplaceFlags(area()), Run: accountMove,
			About: "An active user needs a free seat in the new area.",
		}.Command(),
		command.Verb{
			Name: "rename", Usage: "rename a user", Args: []string{"INSTANCE", "NAME", "NEW"}, Run: accountRename,
			Flags: command.ReplaceFlags(&cli.BoolFlag{
				Name:  "merge",
				Usage: "merge the user with the existing user NEW; the result is active if either was",
			}),
			About: "The user keeps their state and their seat. If a user named NEW already exists, the command\n" +
				"fails unless you pass --merge.",
		}.Command(),
		command.Verb{
			Name: "delete", Usage: "delete a user permanently", Args: oneUser, Flags: command.WriteFlags(),
			Run: accountDelete,
		}.Command(),
		command.Verb{
			Name: "list", Usage: "list the named users of an instance", Args: []string{"INSTANCE"},
			Flags: command.ViewFlags(), Run: accountList,
		}.Command(),
		command.Verb{
			Name: "show", Usage: "show a named user", Args: oneUser, Flags: command.ViewFlags(), Run: accountShow,
		}.Command(),
		command.Verb{
			Name: "totals", Usage: "count the named users of an instance by area", Args: []string{"INSTANCE"},
			Flags: command.ViewFlags(), Run: accountTotals,
		}.Command(),
		accountImportVerb().Command(),
		accountExportVerb().Command(),
		accountSyncVerb().Command(),
		accountDormant(),
	)
}

// readArea returns the value of --area, which is required.
func readArea(s *command.Session) (string, error) {
	area := s.String("area")
	if err := signed.CheckName("--area", area); err != nil {
		return "", s.Usagef("%v", err)
	}
	return area, nil
}

func accountCreate(s *command.Session) error {
	serial, err := readSerial(s)
	if err != nil {
		return err
	}
	var area string
	if s.IsSet("area") {
		area, err = readArea(s)
	} else {
		area, err = onlyAreaOfInstance(s, "--area", serial)
	}
	if err != nil {
		return err
	}
	users := s.Args[1:]
	if len(users) > 1 {
		return createSeveralAccounts(s, serial, area)
	}
	creation := apiv1.AccountCreation{Name: users[0], Area: area}
	if s.Bool("blocked") {
		state := apiv1.AccountStateBlocked
		creation.State = &state
	}
	change := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.AccountChanged], error) {
		return c.CreateAccount(ctx, serial, creation)
	}
	return createOrDeleteAccount(s, "create", change)
}

// createSeveralAccounts imports the names of the command line, so that it creates all or none.
func createSeveralAccounts(s *command.Session, serial uint64, area string) error {
	var list []accountlist.Account
	for i, name := range s.Args[1:] {
		if err := accounts.CheckAccountName("NAME", names.Person(name)); err != nil {
			return s.Usagef("%v", err)
		}
		const firstUserLine = 2 // line 1 of an imported list has the headings
		line := firstUserLine + i
		list = append(list, accountlist.Account{Name: name, Area: area, Blocked: s.Bool("blocked"), Line: line})
	}
	answer, err := importAccounts(s, serial, list)
	if e, ok := errors.AsType[*client.Error](err); ok && len(e.Rows) > 0 {
		e.Detail = fmt.Sprintf("%d of the %d users can't be created, so nobody was:", len(e.Rows), len(list))
		for _, row := range e.Rows {
			e.Detail += "\n" + explainRejectedRow(row, list)
		}
		e.Next = "Repeat the command without these names."
	}
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, answer, showImported)
}

// setAccountState returns the action of `licet account block` or `licet account unblock`.
func setAccountState(state apiv1.AccountState) func(*command.Session) error {
	return func(s *command.Session) error {
		serial, err := readSerial(s)
		if err != nil {
			return err
		}
		users := s.Args[1:]
		if len(users) > 1 {
			if err := checkAccounts(s, serial, users); err != nil {
				return err
			}
		}
		for _, name := range users {
			if err := updateAccount(s, serial, name, apiv1.AccountChange{State: &state}); err != nil {
				return err
			}
		}
		return nil
	}
}

// checkAccounts finds a mistyped name before the first of several users is changed.
func checkAccounts(s *command.Session, serial uint64, users []string) error {
	if s.IsSet("request-id") || s.IsSet("if-revision") {
		return s.Usagef("--request-id and --if-revision apply to one user; omit them, or name only one")
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	defer c.Close()
	for _, name := range users {
		if _, err := c.Account(s.Ctx(), serial, name); err != nil {
			return err
		}
	}
	return nil
}

func accountMove(s *command.Session) error {
	serial, err := readSerial(s)
	if err != nil {
		return err
	}
	area, err := readArea(s)
	if err != nil {
		return err
	}
	return updateAccount(s, serial, s.Args[1], apiv1.AccountChange{Area: &area})
}

func accountRename(s *command.Session) error {
	serial, err := readSerial(s)
	if err != nil {
		return err
	}
	return updateAccount(s, serial, s.Args[1], apiv1.AccountChange{Name: &s.Args[2], Merge: s.Bool("merge")})
}

func accountDelete(s *command.Session) error {
	serial, err := readSerial(s)
	if err != nil {
		return err
	}
	change := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.AccountChanged], error) {
		return c.DeleteAccount(ctx, serial, s.Args[1])
	}
	return createOrDeleteAccount(s, "delete", change)
}

// createOrDeleteAccount sends the request, and prints the result. verb is "create" or "delete".
func createOrDeleteAccount(
	s *command.Session, verb string,
	send func(context.Context, *client.Client) (*client.Answer[apiv1.AccountChanged], error),
) error {
	answer, err := command.SendChange(s, send)
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, answer, command.BriefOrDetailed(func(p *command.Page, result apiv1.AccountChanged) {
		p.Confirm(verb, "user %s; area %s has %d of %d seats in use", result.Account.Name, result.Account.Area,
			result.Totals.Active,
			result.Totals.Maximum)
	}, showAccountChange))
}

// updateAccount changes an existing user, and prints the old and the new values.
func updateAccount(s *command.Session, serial uint64, name string, change apiv1.AccountChange) error {
	before, err := command.ReadBeforeUpdate(s, func(c *client.Client) (*client.Answer[apiv1.Account], error) {
		return c.Account(s.Ctx(), serial, name)
	})
	if err != nil {
		return err
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.AccountChanged], error) {
		return c.ChangeAccount(ctx, serial, name, change)
	}
	answer, err := command.SendChange(s, send)
	if err != nil {
		return err
	}
	comparedFields := func(x apiv1.Account) any {
		return map[string]string{
			"name":   x.Name,
			"area":   x.Area,
			"state":  noun.AccountState(x).Code,
			"exempt": noun.DormancyExemption(x),
		}
	}
	return command.PrintAnswer(s, answer, command.BriefOrDetailed(func(p *command.Page, x apiv1.AccountChanged) {
		p.ConfirmUpdate("user "+before.Name, noun.Changes(comparedFields(before), comparedFields(x.Account)))
	}, showAccountChange))
}
