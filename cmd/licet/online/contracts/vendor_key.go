package contracts

import (
	"context"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/noun"
)

func vendorKeyGroup() *cli.Command {
	return command.Group("key", "list and rotate the vendor keys that the cluster accepts",
		command.Verb{
			Name: "list", Usage: "list the vendor keys, the most senior first", Flags: command.ViewFlags(), Run: vendorKeyList,
			About: "A key can revoke the later keys of its vendor.",
		}.Command(),
		command.Verb{
			Name: "apply", Usage: "add, revoke or replace a vendor key", Args: []string{"FILE"}, Flags: command.WriteFlags(), Run: vendorKeyApply,
			About: "FILE is the output of `licet vendor endorse`; - reads standard input. You need the role vendor.\n" +
				"The cluster then refuses new contracts from a revoked key. Contracts in force go on, and `licet contract list` marks\n" +
				"them.",
		}.Command(),
	)
}

func vendorKeyApply(s *command.Session) error {
	document, err := s.ReadDocument("FILE", s.Args[0], signed.StatementKind, signed.LimitedKind)
	if err != nil {
		return err
	}
	if !strings.HasPrefix(document, signed.StatementKind+".") && !strings.HasPrefix(document, signed.LimitedKind+".") {
		return command.Usagef("Have the vendor make one: `licet vendor endorse`.",
			"%s: %s holds no signed statement; one starts with %q", s.Name(), s.Args[0], signed.StatementKind+".")
	}
	a, err := command.Change(s, func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.VendorKeyChange], error) {
		return c.ChangeVendorKeys(ctx, document)
	})
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, changed apiv1.VendorKeyChange) {
		if k := changed.Added; k != nil {
			within := ""
			if k.Limits != nil {
				within = ", within its limits"
			}
			p.Line("The cluster accepts contracts from key %s (%s)%s.", k.ID, command.Clean(k.Name), within)
		}
		if k := changed.Revoked; k != nil {
			p.Line("Every contract that key %s signs is refused.", k.ID)
		}
		for _, line := range noun.DroppedWithKey(changed) {
			p.Line("%s", line)
		}
	})
}

func vendorKeyList(s *command.Session) error {
	a, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.VendorKeyList], error) {
		return c.VendorKeys(s.Ctx(), o...)
	})
	if err != nil {
		return err
	}
	return command.PrintAnswer(s, a, func(p *command.Page, list apiv1.VendorKeyList) {
		var rows [][]string
		ranks := map[string]int{}
		for _, k := range list.VendorKeys {
			ranks[k.Vendor]++
			state, since, by, with := "in force", "founding", "", ""
			if k.Limits != nil {
				state = "in force, with limits"
			}
			if k.Added != nil {
				since, by, with = noun.When(*k.Added), k.AddedBy, k.AddedWith
			}
			if k.Revoked != nil {
				state, since, by, with = "revoked", noun.When(*k.Revoked), k.RevokedBy, k.RevokedWith
			}
			rows = append(rows, []string{noun.Joined(" of ", strconv.Itoa(ranks[k.Vendor]), k.Vendor), k.ID, k.Name, state, since, by, with, command.PemLine(k.Pem)})
		}
		p.Table([]string{"RANK", "ID", "NAME", "STATE", "SINCE", "BY", "SIGNED WITH", "PUBLIC KEY"}, rows)
	})
}
