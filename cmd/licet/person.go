package main

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/noun"
)

// erasePatience is how long the command waits for the nodes to clear their disks. They go on without it.
const erasePatience = 10 * time.Minute

func personCommand(streams Streams) *cli.Command {
	return group("person", "what is stored about a person",
		verb{
			name: "show", usage: "collect all that is stored about a person, as JSON", args: []string{"NAME"}, run: personShow,
			flags: readFlags(&cli.StringFlag{Name: "out", Usage: "write to `FILE`, which only you can read"}),
			about: "NAME is a login or an e-mail address. The file lists no other users, so you can hand it over. docs/privacy.md explains it.",
		}.command(streams),
		verb{
			name: "forget", usage: "erase a person's name on all nodes", args: []string{"NAME"}, flags: writeFlags(), run: personForget,
			about: "This deletes the person's accounts, and takes the name out of lists, tokens, notices and the audit trail. You can't\n" +
				"undo it; try --dry-run first. Run it for each name that the person has had.\n" +
				"The command waits for the nodes in --endpoints, and lists the backups that may still hold the name.",
		}.command(streams),
	)
}

func personShow(s *session) error {
	name := cmp.Or(s.String("out"), "-")
	out, err := s.saveTo(name, secretMode)
	if err != nil {
		return notSaved(name, err)
	}
	defer out.discard()
	sink := &local{Writer: out}
	_, err = read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[struct{}], error) {
		return c.Person(s.context(), s.args[0], sink, o...)
	})
	if err == nil {
		sink.err = out.commit()
	}
	if sink.err != nil {
		return notSaved(name, sink.err)
	}
	if err != nil {
		return err
	}
	return s.printOwn(map[string]string{"file": name}, func(p *page) { p.line("What is stored about %s is in %s.", clean(s.args[0]), clean(name)) })
}

func personForget(s *session) error {
	var cleared []string
	a, err := change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.PersonForgotten], error) {
		a, err := c.ForgetPerson(ctx, s.args[0])
		if err == nil && !a.DryRun {
			cleared = awaitErasure(s.context(), c, a.Index)
		}
		return a, err
	})
	if err != nil {
		return err
	}
	return printAnswer(s, a, func(p *page, x apiv1.PersonForgotten) {
		p.fields("forgotten", s.args[0], "records", noun.Number(x.Records)+", besides the audit trail", "disks cleared", strings.Join(cleared, ", "))
		if len(x.OtherNames) > 0 {
			p.line("\nThe person's accounts have further names. Forget each of them, too: %s", clean(strings.Join(x.OtherNames, ", ")))
		}
		if x.Records == 0 {
			p.line("\nNo account, list or token had this name. If you expected one, check the spelling.")
		}
		p.line("\nAny other node clears its disk by itself, as soon as it runs. Exports and copies of the audit trail keep the name.")
		var rows [][]string
		for _, b := range x.Backups {
			rows = append(rows, []string{noun.When(b.Time), b.Actor, b.Node})
		}
		if len(rows) == 0 {
			p.line("The cluster knows of no backup.")
			return
		}
		p.line("These backups may still hold it. Take a new one, and delete them:\n")
		p.table([]string{"BACKUP", "TAKEN BY", "FROM NODE"}, rows)
	})
}

// awaitErasure returns the nodes that have cleared their disks up to an index, once all that know a leader have.
func awaitErasure(ctx context.Context, c *client.Client, index uint64) (cleared []string) {
	ctx, cancel := context.WithTimeout(ctx, erasePatience)
	defer cancel()
	for {
		waits := false
		for _, x := range askAll(ctx, c, c.Endpoints()) {
			switch {
			case x.value == nil || slices.Contains(cleared, x.value.ID):
			case x.value.Erased >= index:
				cleared = append(cleared, x.value.ID)
			case x.value.Leader != "":
				waits = true
			}
		}
		if slices.Sort(cleared); !waits {
			return cleared
		}
		select {
		case <-ctx.Done():
			return cleared
		case <-time.After(250 * time.Millisecond):
		}
	}
}
