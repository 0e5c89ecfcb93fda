package admin

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/online/directory"
	"github.com/licet/licet/internal/input/accountlist"
)

// This file reads the members that are passed to `licet group create`, `add` and `remove`.

// memberFlags returns the flags that name a group's members.
func memberFlags() []cli.Flag {
	return command.ReplaceFlags(append([]cli.Flag{
		&cli.StringSliceFlag{
			Name: "user",
			Usage: "`USER`, as a login, an email address or a pasted list of email recipients; " +
				"you can repeat the flag",
		},
		&cli.StringFlag{
			Name:  "users-from",
			Usage: "`FILE` of users: a directory export, a workbook, or one user per line; - reads standard input",
		},
		&cli.StringFlag{
			Name:  "name-column",
			Usage: "`COLUMN` of that file that contains the users: its title, or its number starting at 1",
		},
		&cli.StringFlag{Name: "sheet", Usage: "`SHEET` of the workbook that contains the users"},
		&cli.StringSliceFlag{
			Name:  "machine",
			Usage: "`MACHINE`, such as ws-17, lab-* or *.lab.example; you can repeat the flag",
		},
		&cli.StringSliceFlag{Name: "network", Usage: "`NETWORK`, such as 192.0.2.0/24; you can repeat the flag"},
	}, directory.Flags()...)...)
}

func hasMemberArguments(s *command.Session) bool {
	return len(s.Args) > 1 || slices.ContainsFunc([]string{"user", "users-from", "machine", "network"}, s.IsSet) ||
		slices.ContainsFunc(directory.Flags(), func(f cli.Flag) bool { return s.IsSet(f.Names()[0]) })
}

// readMembers collects the members from the arguments, a file and an LDAP directory. At least one source is required,
// but a file may be empty.
func readMembers(s *command.Session) (*apiv1.GroupMembers, error) {
	if !hasMemberArguments(s) {
		return nil, s.Usagef("--user, --users-from, --ldap, --machine or --network is missing")
	}
	items := func(flag string) []string { return command.SplitItems(s.StringSlice(flag)) }
	members := &apiv1.GroupMembers{Machines: items("machine"), Networks: items("network")}
	for _, value := range slices.Concat(s.Args[1:], s.StringSlice("user")) {
		people, err := accountlist.Recipients(strings.ReplaceAll(value, "\n", ";"))
		if err != nil {
			return nil, s.Usagef("--user: %v", err)
		}
		if len(people) == 0 {
			// An empty value usually comes from an unset variable in a script, and would empty the group.
			return nil, s.Usagef("--user: the value is missing")
		}
		if unlikelyLogin := accountlist.FindUnlikelyLogin(people); unlikelyLogin != "" {
			s.Note("--user: %.80q is treated as a login, but doesn't look like one", unlikelyLogin)
		}
		members.Users = append(members.Users, people...)
	}
	for _, read := range []func(*command.Session) ([]string, error){readFileUsers, readDirectoryUsers} {
		people, err := read(s)
		if err != nil {
			return nil, err
		}
		members.Users = append(members.Users, people...)
	}
	return members, nil
}

// readDirectoryUsers returns the users that --ldap selects. Like a file, the result includes disabled people,
// because a pool may use the group to exclude them.
func readDirectoryUsers(s *command.Session) (users []string, err error) {
	if !s.IsSet("ldap") {
		return nil, directory.CheckUnused(s) // rejects the flags that need --ldap
	}
	source, err := directory.New(s)
	if err != nil {
		return nil, err
	}
	var people []directory.Person
	err = source.Read(func() error {
		people, err = source.FindPeople("group "+s.Args[0], source.Filter)
		return err
	})
	if err != nil {
		return nil, err
	}
	var skipped []string
	for _, p := range people {
		if p.NameErr != nil {
			skipped = append(skipped, p.DN+": "+p.NameErr.Error())
			continue
		}
		users = append(users, p.Name)
	}
	directory.NoteAll(s, "entries were skipped", skipped)
	// Reject an empty result. It would empty the group, and a pool that excludes the group would let its members in.
	if len(users) == 0 {
		return nil, source.NoUsersError()
	}
	return users, nil
}

// readFileUsers returns the users in the file of --users-from, or nil without that flag.
func readFileUsers(s *command.Session) ([]string, error) {
	if !s.IsSet("users-from") {
		if s.IsSet("name-column") || s.IsSet("sheet") {
			return nil, s.Usagef("--name-column and --sheet require --users-from")
		}
		return nil, nil
	}
	name := s.String("users-from")
	file, err := s.ReadFile("--users-from", name, accountlist.MaxFile)
	if err != nil {
		return nil, err
	}
	people, notes, err := accountlist.People(file, accountlist.Options{
		NameColumn:  s.String("name-column"),
		Sheet:       s.String("sheet"),
		DisplayName: accountlist.Option.Flag, // messages call each option by its flag
	})
	if err != nil {
		return nil, command.Usagef("docs/reference/user-lists.md describes the supported list formats.",
			"--users-from %s: %v", name, err)
	}
	if len(people) == 0 {
		notes = append(notes, "the file lists no users") // a failed export leaves an empty file
	}
	for _, note := range notes {
		s.Note("--users-from %s: %s", name, note)
	}
	return people, nil
}
