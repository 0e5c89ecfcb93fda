package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/cmd/licet/online/directory"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/accountlist"
	"github.com/licet/licet/internal/input/names"
)

// Group is `licet group`.
func Group() *cli.Command {
	name := []string{"GROUP"}
	withUsers := []string{"GROUP", "[USER...]"}
	return command.Group("group", "manage groups of users and machines, for the access rules of pools",
		command.Verb{
			Name:  "create",
			Usage: "create a group",
			Args:  withUsers,
			Run:   groupCreate,
			Flags: append(
				memberFlags(),
				command.BoolFlag("replace", "if the group exists, replace its members"),
				command.StringFlag("like", "also add the members of `GROUP`, for example to rename it"),
				command.AllowEmptyFlag(),
			),
			About: "With --replace, removed members keep their current seats. " +
				"--dry-run shows who would be added and removed.\n" +
				"With --ldap, the members are the people whom --filter selects in a directory.",
		}.WithCustomerFlag().Command(),
		command.Verb{
			Name:  "list",
			Usage: "list the groups",
			Empty: command.Empty{Items: "groups", Next: "Create one with `licet group create NAME --user USER`."},
			Flags: command.ViewFlags(),
			Run:   groupList,
		}.WithCustomerFlag().Command(),
		command.Verb{
			Name:  "show",
			Usage: "list the members of a group",
			Empty: command.Empty{Items: "members", Next: "Add one with `licet group add GROUP --user USER`."},
			Args:  name,
			Flags: command.ViewFlags(),
			Run:   groupShow,
		}.WithCustomerFlag().Command(),
		command.Verb{
			Name:  "add",
			Usage: "add members to a group",
			Args:  withUsers,
			Flags: memberFlags(),
			Run:   command.WithArg(readMembers, groupAddMembers),
		}.WithCustomerFlag().Command(),
		command.Verb{
			Name:  "remove",
			Usage: "remove members from a group",
			Args:  withUsers,
			Flags: memberFlags(),
			Run:   command.WithArg(readMembers, groupRemoveMembers),
		}.WithCustomerFlag().Command(),
		command.Verb{
			Name: "import", Usage: "create or replace groups from a file", Args: []string{"FILE"},
			Flags: command.WriteFlags(command.AllowEmptyFlag()), Run: groupImport,
			About: "FILE is YAML, such as\n" +
				"  groups: {staff: {users: [ann, bob]}, lab: {machines: [lab-*], networks: [192.0.2.0/24]}}\n" +
				"The groups are imported one at a time, and groups that are not in the file stay unchanged. It is\n" +
				"safe to run the command again.",
		}.WithCustomerFlag().Command(),
		command.Verb{
			Name: "delete", Usage: "delete a group that no pool uses", Args: name, Flags: command.ReplaceFlags(),
			Run: groupDelete,
		}.WithCustomerFlag().Command(),
	)
}

func groupList(s *command.Session) error {
	read := func(c *client.Client, after string, o []client.ReadOption) (*client.Answer[apiv1.GroupList], error) {
		return c.Groups(s.Ctx(), client.GroupPage{After: after}, o...)
	}
	return s.QueryPages(read).Print(func(p *command.Page, x apiv1.GroupList) {
		p.PrintList(noun.GroupColumns, x.Groups)
	})
}

func groupShow(s *command.Session) error {
	return s.Query1((*client.Client).Group, s.Args[0]).Print(func(p *command.Page, group apiv1.Group) {
		p.Fields(noun.GroupColumns.Details(group)...)
		var rows [][]any
		for _, member := range noun.MembersOf(group.Members) {
			rows = append(rows, []any{member})
		}
		p.Line("")
		p.Table([]string{accountlist.MemberHeading}, rows)
	})
}

type groupAnswer = client.Answer[apiv1.GroupChange]

func changeGroup(s *command.Session, change command.Request[apiv1.GroupChange]) error {
	a, err := change.Send()
	if err != nil {
		return err
	}
	defer s.PrintWarnings(a.Value.Warnings)
	return s.PrintAnswer(a, showGroupChange)
}

func showGroupChange(p *command.Page, change apiv1.GroupChange) {
	sentences := noun.DescribeGroupChange(change)
	if p.Brief && len(sentences) > 0 {
		p.SafeLine("%s It has %s.", strings.Join(sentences, " "), humanize.Plural(change.Size, "member"))
		return
	}
	for _, sentence := range sentences {
		p.SafeLine("%s", sentence)
	}
	p.SafeLine("Group %s has %s.", change.Name, humanize.Plural(change.Size, "member"))
}

func groupCreate(s *command.Session) (err error) {
	members := new(apiv1.GroupMembers)
	// A new group may have no members. --replace requires them, so that a forgotten flag doesn't empty a group.
	if s.Bool("replace") && !s.IsSet("like") || hasMemberArguments(s) {
		if members, err = readMembers(s); err != nil {
			return err
		}
	}
	if err := addMembersOfModel(s, members); err != nil {
		return err
	}
	return changeGroup(s, s.ChangeFunc(func(ctx context.Context, c *client.Client) (*groupAnswer, error) {
		// A script that keeps a group equal to a directory replaces its members. Importing a file once doesn't.
		if s.IsSet("ldap") || s.Bool("replace") && s.IsSet("users-from") {
			ctx = client.WithSync(ctx)
		}
		put := func(ctx context.Context) (*groupAnswer, error) { return c.PutGroup(ctx, s.Args[0], *members) }
		if s.Bool("replace") {
			return put(ctx)
		}
		return createIfAbsent(ctx, s, put, "Group "+s.Args[0],
			"`licet group add` adds members, and --replace replaces them.")
	}))
}

// addMembersOfModel adds the members of the group in --like, if that flag is set.
func addMembersOfModel(s *command.Session, members *apiv1.GroupMembers) error {
	if !s.IsSet("like") {
		return nil
	}
	model, err := s.Query1((*client.Client).Group, s.String("like")).Send()
	if err != nil {
		return err
	}
	more := cmp.Or(model.Value.Members, new(apiv1.GroupMembers))
	members.Users = append(members.Users, more.Users...)
	members.Machines = append(members.Machines, more.Machines...)
	members.Networks = append(members.Networks, more.Networks...)
	return nil
}

// createIfAbsent calls put so that it fails if the object exists. what names the object in that error.
func createIfAbsent[T any](
	ctx context.Context, s *command.Session, put func(context.Context) (T, error), what, next string,
) (T, error) {
	answer, err := command.SendIfUnchanged(ctx, s, client.AbsentRevision, put)
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == apiv1.CodeChangedMeanwhile {
		e.Detail = what + " already exists."
		e.Next = next
		e.Raw = nil // the cluster's original response has the old wording
	}
	return answer, err
}

func groupAddMembers(s *command.Session, members *apiv1.GroupMembers) error {
	return changeGroup(s, s.Change2((*client.Client).EditGroup, s.Args[0], apiv1.GroupEdit{Add: members}))
}

func groupRemoveMembers(s *command.Session, members *apiv1.GroupMembers) error {
	return changeGroup(s, s.Change2((*client.Client).EditGroup, s.Args[0], apiv1.GroupEdit{Remove: members}))
}

func groupDelete(s *command.Session) error {
	request := s.Change1((*client.Client).DeleteGroup, s.Args[0])
	return request.Print(func(p *command.Page, change apiv1.GroupChange) {
		p.SafeLine("Group %s %s deleted; it had %s.",
			change.Name, p.OrWouldBe("was"), humanize.Plural(change.RemovedTotal, "member"))
	})
}

func groupImport(s *command.Session) error {
	if s.IsSet("request-id") {
		return s.Usagef("--request-id can't be used here, because each group is a separate request; " +
			"it is safe to run the command again without it")
	}
	text, err := s.ReadFile("FILE", s.Args[0], command.MaxYAMLSize)
	if err != nil {
		return err
	}
	file, err := poolfile.GroupFormat.Read(s.Args[0], text)
	if err != nil {
		return s.Usagef("%v", err)
	}
	poolfile.WarnOfMissingCommas(s, s.Args[0], text)
	sorted := slices.Sorted(maps.Keys(file.Groups))
	if err := checkImport(s, file, sorted); err != nil {
		return err
	}
	all := &client.Answer[[]apiv1.GroupChange]{Value: []apiv1.GroupChange{}}
	for _, name := range sorted {
		answer, err := s.Change2((*client.Client).PutGroup, name, file.Groups[name]).Send()
		if err != nil {
			s.Note("group %s and the groups after it in alphabetical order were not imported", name)
			return err
		}
		s.PrintWarnings(answer.Value.Warnings)
		all.Meta = answer.Meta
		all.Value = append(all.Value, answer.Value)
	}
	if all.Raw, err = json.Marshal(all.Value); err != nil {
		return err
	}
	return s.PrintAnswer(all, func(p *command.Page, list []apiv1.GroupChange) {
		for _, x := range list {
			showGroupChange(p, x)
		}
	})
}

// checkImport checks all groups first. Each is a separate request, so a later error would leave a partial import.
func checkImport(s *command.Session, file *poolfile.Groups, sorted []string) error {
	for _, name := range sorted {
		for _, user := range file.Groups[name].Users {
			if _, err := accountlist.ParseEntry(user); err != nil {
				return s.Usagef("%s: group %s: %v", s.Args[0], name, err)
			}
		}
	}
	if err := checkCaseCollisions(s, sorted); err != nil {
		return err
	}

	for _, name := range sorted {
		current, err := currentMembers(s, name)
		if err != nil {
			return err
		}
		if err := poolfile.GuardEmptyLists(s, s.Args[0], name, file.Groups[name], *current); err != nil {
			return err
		}
	}
	return checkFormerNames(s, file, sorted)
}

// checkFormerNames refuses a file that is older than a rename or an erasure (rule R10).
func checkFormerNames(s *command.Session, file *poolfile.Groups, sorted []string) error {
	c, err := s.Client()
	if err != nil {
		return err
	}

	for _, name := range sorted {
		// The import itself reports any error, together with how far it got.
		preview, err := c.PutGroup(client.WithDryRun(s.Ctx()), name, file.Groups[name])
		if err == nil && len(preview.Value.FormerNames) > 0 {
			return command.Failf(command.ExitRefused,
				"Nothing was changed. Correct the file. If a newcomer is meant, first add them with `licet group add`.",
				"%s: group %s has the former names of renamed or erased people: %s",
				s.Args[0], name, humanize.AbbreviateList(preview.Value.FormerNames))
		}
	}
	return nil
}

// currentMembers returns the members of a group, which need not exist.
func currentMembers(s *command.Session, name string) (*apiv1.GroupMembers, error) {
	group, err := s.Query1((*client.Client).Group, name).Send()
	switch {
	case client.CodeOf(err) == apiv1.CodeGroupNotFound:
		return new(apiv1.GroupMembers), nil
	case err != nil:
		return nil, err
	}
	return cmp.Or(group.Value.Members, new(apiv1.GroupMembers)), nil
}

// checkCaseCollisions rejects group names that differ only in case, because one group would replace the other. Such
// names are allowed if the cluster already has a group with each exact spelling.
func checkCaseCollisions(s *command.Session, groups []string) error {
	spellings := map[string][]string{}
	for _, name := range groups {
		spellings[names.Key(name)] = append(spellings[names.Key(name)], name)
	}
	for _, name := range groups {
		variants := spellings[names.Key(name)]
		if len(variants) == 1 {
			continue
		}
		answer, err := s.Query1((*client.Client).Group, name).Send()
		if err != nil && client.CodeOf(err) != apiv1.CodeGroupNotFound {
			return err
		}
		if err != nil || answer.Value.Name != name {
			return s.Usagef("%s: the names %s differ only in case, so they mean the same group; "+
				"merge the groups, or rename one", s.Args[0], strings.Join(variants, " and "))
		}
	}
	return nil
}

func memberFlags() []cli.Flag {
	return command.ReplaceFlags(append([]cli.Flag{
		command.RepeatedFlag("user",
			"`USER`, as a login, an email address or a pasted list of email recipients; you can repeat the flag"),
		command.StringFlag("users-from",
			"`FILE` of users: a directory export, a workbook, or one user per line; - reads standard input"),
		command.StringFlag("name-column",
			"`COLUMN` of that file that contains the users: its title, or its number starting at 1"),
		command.StringFlag("sheet", "`SHEET` of the workbook that contains the users"),
		command.RepeatedFlag("machine", "`MACHINE`, such as ws-17, lab-* or *.lab.example; you can repeat the flag"),
		command.RepeatedFlag("network", "`NETWORK`, such as 192.0.2.0/24; you can repeat the flag"),
	}, directory.Flags()...)...)
}

func hasMemberArguments(s *command.Session) bool {
	return len(s.Args) > 1 || slices.ContainsFunc([]string{"user", "users-from", "machine", "network"}, s.IsSet) ||
		s.FirstSet(directory.Flags()) != ""
}

// readMembers collects the members from the arguments, a file and an LDAP directory. At least one source is required.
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

	fromFile, skippedRows, err := readFileUsers(s)
	if err != nil {
		return nil, err
	}
	fromDirectory, skippedEntries, err := readDirectoryUsers(s)
	if err != nil {
		return nil, err
	}
	members.Users = slices.Concat(members.Users, fromFile, fromDirectory)
	if err := addSkippedUsers(s, members, skippedRows, skippedEntries); err != nil {
		return nil, err
	}
	if len(fromFile) == 0 && s.IsSet("users-from") && s.Bool("replace") {
		return members, guardEmptyFile(s, members)
	}
	return members, nil
}

// guardEmptyFile keeps an empty file from removing the users whom no other source lists.
func guardEmptyFile(s *command.Session, next *apiv1.GroupMembers) error {
	current, err := currentMembers(s, s.Args[0])
	if err != nil {
		return err
	}
	var staying accountlist.Roster
	staying.AddNames(next.Users)
	lost := slices.DeleteFunc(current.Users, func(user string) bool { return staying.Named(user) != nil })
	return poolfile.GuardEmptyLists(s, s.String("users-from"), s.Args[0],
		apiv1.GroupMembers{}, apiv1.GroupMembers{Users: lost})
}

// addSkippedUsers adds the current members whom skipped rows and directory entries stand for, so that a replacement
// keeps them. Somebody else with several names joins under all of them, because a pool may exclude the group.
func addSkippedUsers(s *command.Session, members *apiv1.GroupMembers, rows, entries []accountlist.Skipped) error {
	if !s.Bool("replace") {
		rows = nil // nobody is removed for being missing
	}
	if len(rows)+len(entries) == 0 {
		return nil
	}
	current, err := currentMembers(s, s.Args[0])
	if err != nil {
		return err
	}
	var roster accountlist.Roster
	roster.AddNames(current.Users)

	var leftOut []accountlist.Skipped
	for _, entry := range entries {
		if len(entry.Names) == 0 || len(roster.Recognise(entry)) > 0 {
			leftOut = append(leftOut, entry)
		} else {
			members.Users = append(members.Users, entry.Names...)
		}
	}
	directory.NoteSkipped(s, leftOut)

	list := accountlist.WithNames(members.Users)
	kept, err := directory.Keep(s, &roster, list, slices.Concat(rows, entries), s.Bool("replace"))
	for _, a := range kept {
		members.Users = append(members.Users, a.Name)
	}
	return err
}

// readDirectoryUsers returns the users that --ldap selects. Like a file, the result includes disabled people,
// because a pool may use the group to exclude them.
func readDirectoryUsers(s *command.Session) (users []string, skipped []accountlist.Skipped, err error) {
	if !s.IsSet("ldap") {
		return nil, nil, directory.CheckUnused(s) // rejects the flags that need --ldap
	}
	source, err := directory.New(s)
	if err != nil {
		return nil, nil, err
	}
	var people []directory.Person
	err = source.Read(func() error {
		people, err = source.FindPeople("group "+s.Args[0], source.Filter)
		return err
	})
	if err != nil {
		return nil, nil, err
	}

	inactive := 0
	for _, p := range people {
		if !p.Enabled && len(p.Names) > 0 {
			inactive++
		}
		if p.NameErr != nil {
			skipped = append(skipped, p.Skipped("", p.NameErr))
		} else {
			users = append(users, p.Name)
		}
	}
	if inactive > 0 {
		s.Note("people who were included although the directory marks them as inactive: %d", inactive)
	}
	// An empty result would empty the group, and a pool that excludes the group would let its members in.
	if !slices.ContainsFunc(people, func(p directory.Person) bool { return len(p.Names) > 0 }) {
		if err := source.GuardEmpty(); err != nil {
			directory.NoteSkipped(s, skipped)
			return nil, nil, err
		}
	}
	return users, skipped, nil
}

// readFileUsers returns the users and the skipped rows in the file of --users-from, or nil without that flag.
func readFileUsers(s *command.Session) ([]string, []accountlist.Skipped, error) {
	if !s.IsSet("users-from") {
		if s.IsSet("name-column") || s.IsSet("sheet") {
			return nil, nil, s.Usagef("--name-column and --sheet require --users-from")
		}
		return nil, nil, nil
	}
	name := s.String("users-from")
	file, err := s.ReadList("--users-from", name, accountlist.MaxFile)
	if err != nil {
		return nil, nil, err
	}
	people, skipped, notes, err := accountlist.People(file, accountlist.Options{
		NameColumn:  s.String("name-column"),
		Sheet:       s.String("sheet"),
		DisplayName: accountlist.Option.Flag, // messages call each option by its flag
	})
	if err != nil {
		refusal := command.Usagef("docs/reference/user-lists.md describes the supported list formats.",
			"--users-from %s: %v", name, err)
		if accountlist.IsEmpty(err) {
			refusal = s.GuardEmpty(refusal)
		}
		return nil, nil, refusal
	}
	for _, note := range notes {
		s.Note("--users-from %s: %s", name, note)
	}
	return people, skipped, nil
}
