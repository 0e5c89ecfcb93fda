package admin

import (
	"context"
	"errors"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// Group is `licet group`.
func Group() *cli.Command {
	name := []string{"GROUP"}
	withUsers := []string{"GROUP", "[USER...]"}
	return command.Group(
		"group",
		"manage groups of users and machines, for the access rules of pools",
		command.Verb{
			Name:         "create",
			Usage:        "create a group",
			Args:         withUsers,
			Run:          groupCreate,
			BriefInPipes: true,
			Flags: append(
				memberFlags(),
				&cli.BoolFlag{Name: "replace", Usage: "if the group exists, replace its members"},
			),
			About: "With --replace, removed members keep their current seats. " +
				"--dry-run shows who would be added and removed.\n" +
				"With --ldap, the members are the people whom --filter selects in a directory.",
		}.WithCustomerFlag().Command(),
		command.Verb{
			Name:  "list",
			Usage: "list the groups",
			Flags: command.ViewFlags(),
			Run:   groupList,
		}.WithCustomerFlag().Command(),
		command.Verb{
			Name:  "show",
			Usage: "show a group and its members",
			Args:  name,
			Flags: command.ViewFlags(),
			Run:   groupShow,
		}.WithCustomerFlag().Command(),
		command.Verb{
			Name:  "add",
			Usage: "add members to a group",
			Args:  withUsers,
			Flags: memberFlags(),
			Run:   groupAddMembers,
		}.WithCustomerFlag().Command(),
		command.Verb{
			Name:  "remove",
			Usage: "remove members from a group",
			Args:  withUsers,
			Flags: memberFlags(),
			Run:   groupRemoveMembers,
		}.WithCustomerFlag().Command(),
		command.Verb{
			Name: "import", Usage: "create or replace groups from a file", Args: []string{"FILE"},
			Flags: command.WriteFlags(), Run: groupImport,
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
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.GroupList], error) {
		return command.FetchAllPages(func(after string) (*client.Answer[apiv1.GroupList], error) {
			return c.Groups(s.Ctx(), client.GroupPage{After: after}, o...)
		}, func(l *apiv1.GroupList) string { return l.Next })
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, x apiv1.GroupList) {
		command.PrintList(p, noun.GroupColumns, x.Groups)
	})
}

func groupShow(s *command.Session) error {
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Group], error) {
		return c.Group(s.Ctx(), s.Args[0], o...)
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, group apiv1.Group) {
		p.Fields(noun.GroupColumns.Details(group)...)
		var rows [][]string
		for _, member := range noun.MembersOf(group.Members) {
			rows = append(rows, []string{member})
		}
		p.Line("")
		p.Table([]string{"MEMBER"}, rows)
	})
}

type groupAnswer = client.Answer[apiv1.GroupChange]

func changeGroup(s *command.Session, send func(context.Context, *client.Client) (*groupAnswer, error)) error {
	a, err := command.SendChange(s, send)
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, showGroupChange)
}

func showGroupChange(p *command.Page, change apiv1.GroupChange) {
	sentences := noun.DescribeGroupChange(change)
	if p.Brief && len(sentences) > 0 {
		p.Line("%s It has %s.", command.Sanitise(strings.Join(sentences, " ")), humanize.Plural(change.Size, "member"))
		return
	}
	for _, sentence := range sentences {
		p.Line("%s", command.Sanitise(sentence))
	}
	p.Line("Group %s has %s.", command.Sanitise(change.Name), humanize.Plural(change.Size, "member"))
}

func groupCreate(s *command.Session) (err error) {
	members := new(apiv1.GroupMembers)
	// A new group may have no members. --replace requires them, so that a forgotten flag doesn't empty a group.
	if s.Bool("replace") || hasMemberArguments(s) {
		if members, err = readMembers(s); err != nil {
			return err
		}
	}
	return changeGroup(s, func(ctx context.Context, c *client.Client) (*groupAnswer, error) {
		put := func(ctx context.Context) (*groupAnswer, error) { return c.PutGroup(ctx, s.Args[0], *members) }
		if s.Bool("replace") {
			return put(ctx)
		}
		// AbsentRevision makes the request fail if the group exists.
		answer, err := command.SendIfUnchanged(ctx, s, client.AbsentRevision, put)
		return answer, explainAlreadyExists(
			err,
			"Group "+s.Args[0],
			"`licet group add` adds members, and --replace replaces them.",
		)
	})
}

// explainAlreadyExists rewords the revision conflict that the cluster returns if an object to be created exists.
func explainAlreadyExists(err error, what, next string) error {
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == apiv1.CodeChangedMeanwhile {
		e.Detail = what + " already exists."
		e.Next = next
		e.Raw = nil // the cluster's original response has the old wording
	}
	return err
}

func groupAddMembers(s *command.Session) error {
	members, err := readMembers(s)
	if err != nil {
		return err
	}
	return sendGroupEdit(s, apiv1.GroupEdit{Add: members})
}

func groupRemoveMembers(s *command.Session) error {
	members, err := readMembers(s)
	if err != nil {
		return err
	}
	return sendGroupEdit(s, apiv1.GroupEdit{Remove: members})
}

func sendGroupEdit(s *command.Session, edit apiv1.GroupEdit) error {
	return changeGroup(s, func(ctx context.Context, c *client.Client) (*groupAnswer, error) {
		return c.EditGroup(ctx, s.Args[0], edit)
	})
}

func groupDelete(s *command.Session) error {
	send := func(ctx context.Context, c *client.Client) (*groupAnswer, error) {
		return c.DeleteGroup(ctx, s.Args[0])
	}
	return command.ChangeAndPrint(s, send, func(p *command.Page, change apiv1.GroupChange) {
		p.Line("Group %s was deleted; it had %s.", command.Sanitise(change.Name),
			humanize.Plural(change.RemovedTotal, "member"))
	})
}
