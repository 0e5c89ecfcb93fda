package history

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/admin/health"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/person"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
	"github.com/licet/licet/internal/system/pace"
)

// Person is `licet person`.
func Person() *cli.Command {
	return command.Group("person", "end somebody's access, rename them, or show or erase their data",
		command.Verb{
			Name:  "block",
			Usage: "end somebody's access to all pools and instances, now or on a date",
			Args:  []string{"NAME"},
			Flags: command.WriteFlags(
				command.StringFlag("after", "let them work until `TIME`, "+command.ExpiryExamples+" in UTC"),
				command.BoolFlag("exact", "block NAME although a similar or former name may be the same person's"),
				everywhereFlag()),
			Run: personBlock,
			About: "This ends the person's seats, queued requests and reservations, blocks them as a named user, revokes\n" +
				"their personal tokens, and rejects their company sign-in. It says what keeps working offline.\n" +
				"NAME is an e-mail address or a login. A login stands for its address at the setting login_domain.\n" +
				"Without that setting, the command fails if licet knows both, because they may be two people.\n" +
				"With --after, all this happens at that time, and nothing that they borrow until then lasts longer.\n" +
				"Repeat the command to move the date, or cancel it with `licet person unblock`.\n" +
				"To let a contractor use one product until then, run `licet pool update POOL --guest NAME=PRODUCT`.",
		}.WithCustomerFlag().Command(),
		command.Verb{
			Name: "unblock", Usage: "lift a person's block, or cancel its date", Args: []string{"NAME"},
			Flags: command.WriteFlags(), Run: personUnblock,
		}.WithCustomerFlag().Command(),
		command.Verb{
			Name: "blocked", Usage: "list the people who are blocked, or will be",
			Empty: command.Empty{
				Items: "blocked people",
				Next:  "When somebody leaves, run `licet person block NAME`.",
			},
			Flags: command.ViewFlags(), Run: personBlocked,
		}.WithCustomerFlag().Command(),
		personRenameVerb().WithCustomerFlag().Command(),
		command.Verb{
			Name: "show", Usage: "show a person's seats and denials, or export all their data", Args: []string{"NAME"},
			Run:   personShow,
			Flags: command.ReadFlags(command.StringFlag("out", "export to `FILE`, which only you can read")),
			About: "NAME is a login or an e-mail address. With --out, with -o json or into a pipe, the command exports\n" +
				"all data that is stored about the person, as JSON. The export lists no other users, so you can hand\n" +
				"it over. docs/privacy.md explains it.",
		}.WithCustomerFlag().Command(),
		command.Verb{
			Name:  "forget",
			Usage: "erase a person's data on all nodes",
			Args:  []string{"NAME"},
			Flags: command.WriteFlags(everywhereFlag()),
			Run:   personForget,
			About: "This deletes the person as a named user, revokes their tokens, and erases their name, former names, hosts\n" +
				"and tokens from lists, notifications and the audit trail. You can't undo it, so try --dry-run first.\n" +
				"If the command lists other names of the person, run it again for each.\n" +
				"The command waits for the nodes in --endpoints, and lists the backups that may still contain the name.\n" +
				"The person's hosts stay in groups and pools, and the command says where.\n" +
				"With --customer, or with a customer's own token, only that customer's data is erased.\n" +
				"If NAME is a removed customer, the command also erases their contracts, users and hosts.",
		}.WithCustomerFlag().Command(),
	)
}

func everywhereFlag() cli.Flag {
	return command.BoolFlag("everywhere", "confirm that you mean everybody with this name, at all hosted customers")
}

// withWhom adds the flags that say whom an ambiguous name means.
func withWhom(ctx context.Context, s *command.Session) context.Context {
	if s.Bool("everywhere") {
		ctx = client.WithEverywhere(ctx)
	}
	if s.Bool("exact") {
		ctx = client.WithExactName(ctx)
	}
	return ctx
}

// personForget erases a person's data, waits until the nodes have removed it from their disks, and says what remains.
// If a vendor hosts the cluster and the caller is one of its customers, the response withholds the nodes and backups
// (BackupsWithheld), so the command doesn't wait for the nodes.
func personForget(s *command.Session) error {
	var clearedNodes []string
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PersonForgotten], error) {
		answer, err := c.ForgetPerson(withWhom(ctx, s), s.Args[0])
		if err == nil && !answer.DryRun && !answer.Value.BackupsWithheld {
			clearedNodes = awaitErasure(s.Ctx(), c, answer.Index)
		}
		return answer, err
	}
	return s.ChangeFunc(send).Print(func(p *command.Page, result apiv1.PersonForgotten) {
		printErasedData(p, s.Args[0], result, clearedNodes)
		printRemainingNames(p, s.Args[0], result)
		printCopies(p, result)
	})
}

func printErasedData(p *command.Page, name string, result apiv1.PersonForgotten, clearedNodes []string) {
	nameLabel, othersLabel := "forgotten|erased", "also erased"
	if p.DryRun {
		nameLabel = "forgotten|would erase"
		othersLabel = "also erased|would also erase"
	}
	p.Fields(
		nameLabel, name,
		"customer", result.Customer,
		othersLabel, strings.Join(result.AlsoErased, ", "),
		"records", humanize.FormatUint(result.Records)+", besides the audit trail",
		"disks cleared|erased from nodes", strings.Join(clearedNodes, ", "),
	)
	p.Line("")
	switch {
	case result.ErasedCustomer != "":
		p.Confirm("erase", "the customer with their contracts, and their users and hosts in the audit trail")
	case result.Records == 0:
		p.Line("No named user, list or token has this name. If you expected one, check the spelling.")
		p.Confirm("erase", "the name from the audit trail and the reports, if it appears there")
	default:
		p.Confirm("erase", "the name wherever it appears in the audit trail and the reports")
	}
	if len(result.Tokens) > 0 {
		p.Confirm("revoke", "token %s", strings.Join(result.Tokens, ", "))
	}
	printWarnings(p, result.Warnings)
	if len(result.Customers) > 0 { // the name occurs at several hosted customers
		p.SafeLine("\n%s", noun.SameNameWarning(result.Customers))
	}
}

// printRemainingNames lists the person's other names and hosts that the command has not erased.
func printRemainingNames(p *command.Page, name string, result apiv1.PersonForgotten) {
	if len(result.OtherNames) > 0 {
		p.SafeLine("\nThe person is also known by other names. Run this command for each, "+
			"unless it is somebody else's: %s", strings.Join(result.OtherNames, ", "))
	}
	// Without a login domain, erasing an address doesn't erase the matching login.
	login := person.Login(names.Key(name))
	listed := slices.Concat(result.AlsoErased, result.OtherNames)
	if p.Brief && result.ErasedCustomer == "" && person.IsAddress(name) && !slices.Contains(listed, login) {
		p.SafeLine("\nIf the person also used a login such as %s, run this command for it too.", login)
	}
	for _, kept := range result.KeptMachines {
		p.SafeLine("\n%s", noun.KeptHostNote(kept))
	}
	if result.UnsearchedFrom > 0 {
		p.Line("\nThe search timed out at audit entry %d. Former names and hosts that appear only in later entries "+
			"remain, so run this command for each of them.", result.UnsearchedFrom)
	}
}

// printCopies says where the name remains after the command.
func printCopies(p *command.Page, result apiv1.PersonForgotten) {
	if result.BackupsWithheld {
		p.Line("\n%s", noun.HostedBackupsNote)
		return
	}
	p.Line("\nAny other node erases the name from its disk automatically, as soon as it is running. %s",
		noun.OtherCopiesNote)
	p.Line("%s See backup.dir, backup.copy_dir and backup.copy_command.", noun.ScheduledBackupsNote)
	var rows [][]any
	for _, b := range result.Backups {
		rows = append(rows, []any{b.Time, b.Actor, b.Node})
	}
	if len(rows) == 0 {
		p.Line("The cluster knows of no other backup.")
		return
	}
	p.Line("These backups may still contain the name. Take a new backup, and then delete them:\n")
	p.Table([]string{"BACKUP", "TAKEN BY", "FROM NODE"}, rows)
}

// awaitErasure waits until the nodes have carried out the erasure with the given Raft index on their disks, or until
// the timeout. It doesn't wait for nodes that are unreachable or have no leader. It returns the ids of the nodes that
// have finished.
func awaitErasure(ctx context.Context, c *client.Client, index uint64) (cleared []string) {
	const eraseTimeout = 10 * time.Minute // the nodes continue afterwards
	const erasePollInterval = 250 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, eraseTimeout)
	defer cancel()
	for {
		pending := false
		for _, node := range health.QueryNodes(ctx, c, c.Nodes()) {
			status := node.Status
			switch {
			case status == nil: // the node is unreachable
			case slices.Contains(cleared, status.ID): // the node has finished earlier
			case status.Erased >= index: // Erased is the index of the last erasure that the node has finished
				cleared = append(cleared, status.ID)
			case status.Leader != "":
				pending = true
			}
		}
		slices.Sort(cleared)
		if !pending || !pace.Sleep(ctx, erasePollInterval) {
			return cleared
		}
	}
}

func personBlock(s *command.Session) error {
	starts, err := s.ParseIfSet("after", s.Expiry)
	if err != nil {
		return err
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.BlockChange], error) {
		answer, err := c.BlockPersonFrom(withWhom(ctx, s), s.Args[0], starts)
		if client.CodeOf(err) == apiv1.CodeInvalid && starts != nil && starts.Before(time.Now()) {
			return nil, command.Usagef("Choose a later date, or leave out --after to block the person now.",
				"%s: --after: %s is in the past", s.Name(), s.String("after"))
		}
		return answer, err
	}
	return s.ChangeFunc(send).Print(func(p *command.Page, change apiv1.BlockChange) {
		noun.BlockEffects(change, humanize.FormatTime, func(verb, what string) { p.Confirm(verb, "%s", what) })
		s.NoteRisks(change.AtRisk)
		printWarnings(p, change.Warnings)
	})
}

func personUnblock(s *command.Session) error {
	request := s.Change1((*client.Client).UnblockPerson, s.Args[0])
	return request.Print(func(p *command.Page, change apiv1.BlockChange) {
		if change.FormerStart != nil {
			p.Confirm("remove", "the block of %s, which was to start at %s",
				change.Name, humanize.FormatTime(*change.FormerStart))
		} else {
			p.Confirm("lift", "the block of %s", change.Name)
		}
		printWarnings(p, change.Warnings)
	})
}

func personRenameVerb() command.Verb {
	return command.Verb{
		Name: "rename", Usage: "give somebody a new login or address everywhere", Args: []string{"NAME", "NEW-NAME"},
		Flags: command.WriteFlags(
			command.BoolFlag("same-person", "confirm that whatever has the new name already is this person's")),
		Run: personRename,
		About: "This changes access rules, reservations, limits, groups, tokens and named users in one step. Present\n" +
			"blocks and exclusions then apply to both names. Running programs keep their seats.\n" +
			"The rename outlasts a restore and old configuration files. `licet diff` names the lines to correct.",
	}
}

func personRename(s *command.Session) error {
	rename := apiv1.PersonRename{Name: s.Args[0], NewName: s.Args[1], SamePerson: s.Bool("same-person")}
	request := s.Change1((*client.Client).RenamePerson, rename)
	return request.Print(func(p *command.Page, result apiv1.PersonRenamed) {
		noun.RenameEffects(result, func(verb, what string) { p.Confirm(verb, "%s", what) })
		printWarnings(p, result.Warnings)
	})
}

func personBlocked(s *command.Session) error {
	read := func(c *client.Client, after string, o []client.ReadOption) (*client.Answer[apiv1.BlockList], error) {
		return c.Blocks(s.Ctx(), after, o...)
	}
	return s.QueryPages(read).Print(func(p *command.Page, list apiv1.BlockList) {
		slices.SortStableFunc(list.Blocks, func(a, b apiv1.Block) int { return strings.Compare(a.Name, b.Name) })
		p.PrintList(noun.BlockColumns, list.Blocks)
	})
}

func printWarnings(p *command.Page, warnings []string) {
	for _, w := range warnings {
		p.SafeLine("\n%s", w)
	}
}
